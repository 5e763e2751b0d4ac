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
	refuse := func(time.Duration) error {
		if err != nil {
			return outcome.CannotTell(what+": the programs in kube-system could not be read", "", "run the command again").Because(err)
		}
		return outcome.Refuse(what+": programs in kube-system would not finish a restart", strings.Join(stuck, "\n"),
			"repair or delete them, then run the command again")
	}
	return c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
		if stuck, err = stuckPrograms(ctx, api); err == nil && len(stuck) == 0 {
			return errStop
		}
		if all := strings.Join(stuck, "\n"); strings.Contains(all, isPaused) || strings.Contains(all, onDelete) {
			return refuse(0)
		}
		return nil
	}, refuse)
}

// Waiting does not help against these.
const (
	isPaused = "its rollout is paused"
	onDelete = "its update strategy is OnDelete"
)

func stuckPrograms(ctx context.Context, api *kube.Client) (lines []string, err error) {
	for _, kind := range []string{"DaemonSet", "Deployment"} {
		all, err := kube.List[map[string]any](ctx, api, "/apis/apps/v1/namespaces/kube-system/"+strings.ToLower(kind)+"s", nil)
		if err != nil {
			return nil, err
		}
		for _, item := range all {
			o := &kube.Object{Object: item}
			o.SetAPIVersion("apps/v1") // a list leaves both out
			o.SetKind(kind)
			if why := unrestartable(o); why != "" {
				lines = append(lines, kind+" "+o.GetName()+": "+why)
			}
		}
	}
	return lines, nil
}

func unrestartable(o *kube.Object) string {
	paused, _, _ := unstructured.NestedBool(o.Object, "spec", "paused")
	strategy, _, _ := unstructured.NestedString(o.Object, "spec", "updateStrategy", "type")
	switch {
	case paused:
		return isPaused
	case strategy == "OnDelete":
		return onDelete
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
