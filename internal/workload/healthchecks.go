package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubejson "k8s.io/apimachinery/pkg/util/json"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// failedCheck is a health check of the file that does not hold.
type failedCheck struct {
	estate.HealthCheck
	why    string
	unread bool // the API did not answer
}

func (f failedCheck) String() string { return f.HealthCheck.String() + "; " + f.why }

// failedChecks asks all health checks of the file once.
func (dr *Drainer) failedChecks(ctx context.Context, api *kube.Client) []failedCheck {
	var out []failedCheck
	for _, h := range dr.HealthChecks {
		if why, err := dr.whyCheckFails(ctx, api, h); err != nil {
			out = append(out, failedCheck{h, err.Error(), true})
		} else if why != "" {
			out = append(out, failedCheck{h, why, false})
		}
	}
	return out
}

// whyCheckFails says why a check fails, and is empty if it holds. A check that finds no object fails, because it may
// name a wrong one. The objects of tenants count only if the check names their namespace.
func (dr *Drainer) whyCheckFails(ctx context.Context, api *kube.Client, h estate.HealthCheck) (string, error) {
	holds, err := h.Condition()
	if err != nil {
		return "", err
	}
	kind := &kube.Object{}
	kind.SetAPIVersion(h.APIVersion)
	kind.SetKind(h.Kind)
	kind.SetNamespace(h.Namespace)
	resource, err := api.Resource(ctx, kind)
	if _, ok := errors.AsType[*kube.NoKindError](err); ok {
		return err.Error(), nil
	} else if err != nil {
		return "", err
	}
	if h.Namespace == "" { // an object without a namespace is in the default one, but the check means all
		resource = resource.In("")
	}
	var named kube.Filter
	if h.Name != "" {
		named = kube.WithFields("metadata.name=" + h.Name)
	}
	items, err := api.ListAs[json.RawMessage](ctx, resource, named)
	if err != nil {
		return "", err
	}
	tenants, err := dr.ReadTenants(ctx, api)
	if err != nil {
		return "", err
	}
	for _, text := range items {
		var o kube.Object
		if err := kubejson.Unmarshal(text, &o.Object); err != nil { // whole numbers stay whole
			return "", err
		}
		var lasting advice.Advice
		if h.Namespace == "" {
			if tenants.Limited(o.GetNamespace()) {
				continue
			}
			lasting = tenants.timeoutAdvice(o.GetNamespace())
		}
		name := strings.TrimPrefix(o.GetNamespace()+"/"+o.GetName(), "/")
		if ok, err := holds(o.Object); err != nil {
			return outcome.And(name+": "+err.Error(), lasting.Text), nil
		} else if !ok {
			return outcome.And(outcome.And("it is false for "+name, statusOf(o, string(h.Expr))), lasting.Text), nil
		}
	}
	if len(items) == 0 {
		return "the cluster has no such object", nil
	}
	return "", nil
}

var statusField = regexp.MustCompile(`\bstatus(\.\w+)+`)

// statusOf shows the fields of the status that an expression reads, and the conditions that are not met. Other
// fields can be secret.
func statusOf(o kube.Object, expr string) (text string) {
	for _, field := range slices.Compact(slices.Sorted(slices.Values(statusField.FindAllString(expr, -1)))) {
		switch value, _, _ := unstructured.NestedFieldNoCopy(o.Object, strings.Split(field, ".")...); value.(type) {
		case string, bool, int64, float64:
			text = outcome.And(text, fmt.Sprintf("%s is %v", field, value))
		}
	}
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	for _, item := range conditions {
		c, _ := item.(map[string]any)
		if name, _ := c["type"].(string); name != "" && strings.Contains(expr, name) {
			condition := fmt.Sprintf("%s is %v", name, c["status"])
			if message, _ := c["message"].(string); message != "" {
				condition += ": " + message
			}
			text = outcome.And(text, condition)
		}
	}
	return text
}

func linesOf(failed []failedCheck) string {
	var lines []string
	for _, f := range failed {
		lines = append(lines, f.String())
	}
	return strings.Join(lines, "\n")
}

// healthAdvice is the advice for a failed health check. again says how to repeat the command.
func healthAdvice(again advice.Advice) advice.Advice {
	return advice.Sayf("when it holds, %s; to go on without it, remove it from healthChecks in the file", again)
}

// awaitHealth waits until all health checks hold at the same time. Each has its own limit.
func (dr *Drainer) awaitHealth(ctx context.Context, api *kube.Client, node string, say func(text string)) error {
	if len(dr.HealthChecks) == 0 {
		return nil
	}
	var failed []failedCheck
	var longest time.Duration
	for _, h := range dr.HealthChecks {
		longest = max(longest, h.Limit())
	}
	begun := time.Now()
	expired := func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s is not drained: a health check of the file fails after %s", node, after),
			linesOf(failed), healthAdvice(dr.again()))
	}
	return dr.Limits.Until(ctx, longest, func(ctx context.Context) (bool, error) {
		now := dr.failedChecks(ctx, api)
		if ctx.Err() != nil {
			return false, nil
		}
		failed = now
		if len(failed) == 0 {
			return true, nil
		}
		say("waiting for a health check: " + failed[0].String())
		if slices.ContainsFunc(failed, func(f failedCheck) bool { return time.Since(begun) > f.Limit() }) {
			return false, expired(time.Since(begun).Round(time.Second))
		}
		return false, nil
	}, expired)
}

// AsksHealthFirst says whether the health checks have to hold before the first change of a plan.
func AsksHealthFirst(p plan.Plan, nodes []kube.Node) bool {
	return !mayRepair(p) && slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return AsksHealth(a, nodes) })
}

// Healthy asks the health checks once, and refuses if one fails. what says what does not happen then.
func (dr *Drainer) Healthy(ctx context.Context, what string) error {
	if len(dr.HealthChecks) == 0 {
		return nil
	}
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	do := healthAdvice(advice.Say("run the command again"))
	switch failed := dr.failedChecks(ctx, api); {
	case len(failed) == 0:
		return nil
	case slices.ContainsFunc(failed, func(f failedCheck) bool { return !f.unread }):
		return outcome.Refuse(what+": a health check of the file fails", linesOf(failed), do)
	default:
		return outcome.CannotTell(what+": a health check of the file got no answer", linesOf(failed), do)
	}
}

// AsksHealth says whether an action upgrades Kubernetes, or drains a node that serves.
func AsksHealth(a plan.Action, nodes []kube.Node) bool {
	return (a.Step.Kind == blueprint.KindKubernetes && a.Op == plan.Update) ||
		(a.Drains() && slices.ContainsFunc(nodes, func(k kube.Node) bool { return k.Name == a.Step.Node && Serves(k) }))
}

// mayRepair says whether a plan brings what a check may need: a node, an add-on, or the end of a cordon or
// an alarm. Then the checks are asked only before each drain.
func mayRepair(p plan.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		switch a.Step.Kind {
		case blueprint.KindMachine, blueprint.KindPower:
			return a.Op == plan.Create || a.Op == plan.Wait
		case blueprint.KindAddOn, blueprint.KindKubernetesNodes, blueprint.KindEtcdAlarm:
			return a.Op == plan.Create || a.Op == plan.Update
		}
		return false
	})
}

// HealthLines name the health checks for a plan.
func (dr *Drainer) HealthLines() (out []string) {
	for _, h := range dr.HealthChecks {
		out = append(out, "only if this health check holds: "+h.String())
	}
	return out
}
