package rekey

import (
	"context"
	"strings"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/vault"
	"bastide/internal/workload"
	"bastide/internal/workload/spread"
)

// Restartable refuses a rotation that TrustNext could not finish: all programs in kube-system have to restart then.
func (c *Client) Restartable(ctx context.Context) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	const what = "the certificate authorities are not replaced"
	var stuck []string
	var forGood bool
	refuse := func(time.Duration) error {
		if err != nil {
			return outcome.CannotTell(what+": the programs in kube-system could not be read", "",
				"run the command again").Because(err)
		}
		return outcome.Refuse(what+": programs in kube-system would not finish a restart", strings.Join(stuck, "\n"),
			"repair or delete them, then run the command again")
	}
	return c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		stuck, forGood, err = stuckPrograms(ctx, api)
		if err == nil && len(stuck) == 0 {
			return true, nil
		}
		if forGood {
			return false, refuse(0)
		}
		return false, nil
	}, refuse)
}

// stuckPrograms has a line for each DaemonSet and Deployment in kube-system that would not finish a restart.
// forGood is true if waiting does not help one of them.
func stuckPrograms(ctx context.Context, api *kube.Client) (lines []string, forGood bool, err error) {
	for _, kind := range []string{"DaemonSet", "Deployment"} {
		all, err := api.ListAs[map[string]any](ctx, kube.OfKind("apps/v1", kind).In("kube-system"))
		if err != nil {
			return nil, false, err
		}
		for _, item := range all {
			o := &kube.Object{Object: item}
			o.SetAPIVersion("apps/v1") // a list leaves both out
			o.SetKind(kind)
			forGood = forGood || rolloutModeOf(o) != automatic
			why := unrestartable(o)
			restartsOnOneNode := why != "" && rolloutModeOf(o) == automatic && spread.LacksOnlyANode(ctx, api, o)
			if why != "" && !restartsOnOneNode {
				lines = append(lines, kind+" "+o.GetName()+": "+why)
			}
		}
	}
	return lines, forGood, nil
}

// rolloutMode says whether a workload replaces its pods by itself when its template changes.
type rolloutMode int

const (
	automatic rolloutMode = iota
	paused
	onDelete
)

func rolloutModeOf(o *kube.Object) rolloutMode {
	if is, _, _ := unstructured.NestedBool(o.Object, "spec", "paused"); is {
		return paused
	}
	if strategy, _, _ := unstructured.NestedString(o.Object, "spec", "updateStrategy", "type"); strategy == "OnDelete" {
		return onDelete
	}
	return automatic
}

// unrestartable says why a workload would not finish a restart. It is empty if the workload would.
func unrestartable(o *kube.Object) string {
	switch rolloutModeOf(o) {
	case paused:
		return "its rollout is paused"
	case onDelete:
		return "its update strategy is OnDelete"
	case automatic:
	}
	text, err := o.MarshalJSON() // and back, so that whole numbers are no floats
	if err == nil {
		err = o.UnmarshalJSON(text)
	}
	if err != nil {
		return err.Error()
	}
	r, err := status.Compute(o)
	switch {
	case err != nil:
		return err.Error()
	case r.Status != status.CurrentStatus:
		return r.Message
	}
	return ""
}

// RestartAddOns restarts the workloads that chosen accepts. because identifies the new secrets, so that a repeated run
// restarts nothing twice. A workload that would not finish a restart is left to the user. The proxy of a public edge
// restarts while its node is out of DNS.
func (c *Client) RestartAddOns(
	ctx context.Context, chosen func(*kube.Object) bool, because []byte, say func(text string),
) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	var tenants workload.Tenants
	if err := c.retryKubernetes(ctx, "list the namespaces of tenants",
		func(ctx context.Context, api *kube.Client) (err error) {
			tenants, err = c.Drainer.ReadTenants(ctx, api)
			return err
		}); err != nil {
		return err
	}
	if err := c.retryKubernetes(ctx, "retain the volumes of deleted claims", c.retainVolumes); err != nil {
		return err
	}
	for _, kind := range []string{"DaemonSet", "Deployment", "StatefulSet"} {
		var all []map[string]any
		if err := c.retryKubernetes(ctx, "list the "+kind+"s", func(ctx context.Context, api *kube.Client) (err error) {
			all, err = api.ListAs[map[string]any](ctx, kube.OfKind("apps/v1", kind))
			return err
		}); err != nil {
			return err
		}
		for _, item := range all {
			o := &kube.Object{Object: item}
			o.SetAPIVersion("apps/v1") // a list leaves both out
			o.SetKind(kind)
			if !chosen(o) {
				continue
			}
			err := c.restartAddOn(ctx, api, o, tenants, vault.Digest(because)[:16], say)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// retainVolumes keeps the volumes of deleted claims, which would go when their pods restart.
func (c *Client) retainVolumes(ctx context.Context, api *kube.Client) error {
	claims, err := reclaim.RetainTerminating(ctx, api)
	if err != nil {
		return err
	}

	for _, b := range claims {
		c.Tell(b.Warning())
	}
	return nil
}

// restartAddOn restarts one workload, by writing a value into an annotation of its pods.
func (c *Client) restartAddOn(ctx context.Context, api *kube.Client, o *kube.Object, tenants workload.Tenants,
	value string, say func(text string)) error {
	const annotation = "bastide/secrets"
	// This is a warning, because a rotation shows its other messages only while it runs.
	leaveToUser := func(why string) {
		c.Tell("restart the pods of " + o.GetName() + " in " + o.GetNamespace() + " yourself: " + why)
	}
	isEdgeProxy := o.GetNamespace() == estate.EdgeNamespace && o.GetName() == estate.EdgeName
	switch mode := rolloutModeOf(o); {
	case mode == onDelete && isEdgeProxy:
		if err := annotatePods(ctx, api, o, annotation, value); err != nil {
			return err
		}
		return c.Edge.RollProxy(ctx, say)
	case mode != automatic:
		leaveToUser(unrestartable(o))
	case tenants.Limited(o.GetNamespace()): // a tenant can keep it from ever being ready, so nobody waits for it
		if err := annotatePods(ctx, api, o, annotation, value); err != nil {
			leaveToUser(outcome.CauseOf(err))
		}
	default:
		return c.restart(ctx, api, o, annotation, value, say)
	}
	return nil
}
