package talos

import (
	"context"
	"strings"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// Restartable refuses a rotation that TrustNext could not finish: all programs in kube-system have to restart then.
func (c *Cluster) Restartable(ctx context.Context) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	const what = "the certificate authorities are not replaced"
	var stuck []string
	var forGood bool
	refuse := func(time.Duration) error {
		if err != nil {
			return outcome.CannotTell(what+": the programs in kube-system could not be read", "", "run the command again").Because(err)
		}
		return outcome.Refuse(what+": programs in kube-system would not finish a restart", strings.Join(stuck, "\n"),
			"repair or delete them, then run the command again")
	}
	return c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
		stuck, forGood, err = stuckPrograms(ctx, api)
		if err == nil && len(stuck) == 0 {
			return errStop
		}
		if forGood {
			return refuse(0)
		}
		return nil
	}, refuse)
}

// stuckPrograms has a line for each DaemonSet and Deployment in kube-system that would not finish a restart.
// forGood is true if waiting does not help one of them.
func stuckPrograms(ctx context.Context, api *kube.Client) (lines []string, forGood bool, err error) {
	for _, kind := range []string{"DaemonSet", "Deployment"} {
		all, err := kube.List[map[string]any](ctx, api, "/apis/apps/v1/namespaces/kube-system/"+strings.ToLower(kind)+"s", nil)
		if err != nil {
			return nil, false, err
		}
		for _, item := range all {
			o := &kube.Object{Object: item}
			o.SetAPIVersion("apps/v1") // a list leaves both out
			o.SetKind(kind)
			forGood = forGood || rolloutModeOf(o) != automatic
			if why := unrestartable(o); why != "" {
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
