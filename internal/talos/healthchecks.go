package talos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubejson "k8s.io/apimachinery/pkg/util/json"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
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
func (c *Cluster) failedChecks(ctx context.Context, api *kube.Client) []failedCheck {
	var out []failedCheck
	for _, h := range c.estate.HealthChecks {
		if why, err := c.against(ctx, api, h); err != nil {
			out = append(out, failedCheck{h, err.Error(), true})
		} else if why != "" {
			out = append(out, failedCheck{h, why, false})
		}
	}
	return out
}

// against says why a check does not hold. One that finds no object does not: it may name a wrong one. The objects
// of tenants count only if the check names their namespace.
func (c *Cluster) against(ctx context.Context, api *kube.Client, h estate.HealthCheck) (string, error) {
	holds, err := h.Condition()
	if err != nil {
		return "", err
	}
	kind := &kube.Object{}
	kind.SetAPIVersion(h.APIVersion)
	kind.SetKind(h.Kind)
	kind.SetNamespace(h.Namespace)
	uri, err := api.URI(ctx, kind)
	if none := (*kube.NoKindError)(nil); errors.As(err, &none) {
		return err.Error(), nil
	} else if err != nil {
		return "", err
	}
	query := url.Values{}
	if h.Namespace == "" {
		uri = strings.Replace(uri, "/namespaces/default/", "/", 1)
	}
	if h.Name != "" {
		query.Set("fieldSelector", "metadata.name="+h.Name)
	}
	items, err := kube.List[json.RawMessage](ctx, api, uri, query)
	if err != nil {
		return "", err
	}
	tenants, err := c.readTenants(ctx, api)
	if err != nil {
		return "", err
	}
	for _, text := range items {
		var o kube.Object
		if err := kubejson.Unmarshal(text, &o.Object); err != nil { // whole numbers stay whole
			return "", err
		}
		advice := ""
		if h.Namespace == "" {
			if tenants.limited(o.GetNamespace()) {
				continue
			}
			advice = tenants.advice(o.GetNamespace())
		}
		name := strings.TrimPrefix(o.GetNamespace()+"/"+o.GetName(), "/")
		if ok, err := holds(o.Object); err != nil {
			return and(name+": "+err.Error(), advice), nil
		} else if !ok {
			return and(and("it is false for "+name, statusOf(o, string(h.Expr))), advice), nil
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
			text = and(text, fmt.Sprintf("%s is %v", field, value))
		}
	}
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	for _, item := range conditions {
		c, _ := item.(map[string]any)
		if name, _ := c["type"].(string); name != "" && strings.Contains(expr, name) {
			message, _ := c["message"].(string)
			text = and(text, strings.TrimSuffix(fmt.Sprintf("%s is %v: %s", name, c["status"], message), ": "))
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

func afterHealth(again string) string {
	return "when it holds, " + again + "; to go on without it, remove it from healthChecks in the file"
}

// awaitHealth waits until all health checks hold at the same time. Each has its own limit.
func (c *Cluster) awaitHealth(ctx context.Context, api *kube.Client, node string, say func(text string)) error {
	if len(c.estate.HealthChecks) == 0 {
		return nil
	}
	var failed []failedCheck
	var longest time.Duration
	for _, h := range c.estate.HealthChecks {
		longest = max(longest, h.Limit())
	}
	begun := time.Now()
	expired := func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s is not drained: a health check of the file fails after %s", node, after), linesOf(failed), afterHealth(c.again()))
	}
	return c.until(ctx, longest, func(ctx context.Context) error {
		now := c.failedChecks(ctx, api)
		if ctx.Err() != nil {
			return nil
		}
		if failed = now; len(failed) == 0 {
			return errStop
		}
		say("waiting for a health check: " + failed[0].String())
		if slices.ContainsFunc(failed, func(f failedCheck) bool { return time.Since(begun) > f.Limit() }) {
			return expired(time.Since(begun).Round(time.Second))
		}
		return nil
	}, expired)
}

// Healthy refuses, before the first change, a plan that a health check of the file would stop.
func (c *Cluster) Healthy(ctx context.Context, p plan.Plan) error {
	if c.recovery != nil || mayRepair(p) || !slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return asksHealth(a, c.observed.known) }) {
		return nil
	}
	return c.healthy(ctx, c.estate.Name+" is not changed")
}

func (c *Cluster) healthy(ctx context.Context, what string) error {
	if len(c.estate.HealthChecks) == 0 {
		return nil
	}
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	switch failed := c.failedChecks(ctx, api); {
	case len(failed) == 0:
		return nil
	case slices.ContainsFunc(failed, func(f failedCheck) bool { return !f.unread }):
		return outcome.Refuse(what+": a health check of the file fails", linesOf(failed), afterHealth("run the command again"))
	default:
		return outcome.CannotTell(what+": a health check of the file got no answer", linesOf(failed), afterHealth("run the command again"))
	}
}

// asksHealth says whether an action upgrades Kubernetes, or drains a node that serves.
func asksHealth(a plan.Action, nodes []KubernetesNode) bool {
	return a.Step.Kind == blueprint.KindKubernetes && a.Op == plan.Update ||
		a.Drains() && slices.ContainsFunc(nodes, func(k KubernetesNode) bool { return k.Name == a.Step.Node && k.serves() })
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

// healthLines name the health checks for a plan.
func (c *Cluster) healthLines() (out []string) {
	for _, h := range c.estate.HealthChecks {
		out = append(out, "only if this health check holds: "+h.String())
	}
	return out
}
