package restored

import (
	"context"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
)

// DownPods returns a line for the pods that a restored cluster has on its dead workers, if there are any.
func DownPods(ctx context.Context, api *kube.Client, dead []string) []string {
	if len(dead) == 0 {
		return nil
	}
	pods, err := api.List[core.Pod](ctx)
	if err != nil {
		return []string{"could not check which pods are on the dead workers: " + err.Error()}
	}

	var down []string
	for _, p := range pods {
		owner := metav1.GetControllerOf(&p)
		perNode := owner != nil && owner.Kind == "DaemonSet"
		if slices.Contains(dead, p.Spec.NodeName) && !perNode && !kube.Finished(p) {
			down = append(down, p.Namespace+"/"+p.Name)
		}
	}
	if len(down) == 0 {
		return nil
	}
	return []string{"these pods are down until their worker is back, released or replaced: " + strings.Join(down, ", ")}
}

// FencedDatabases returns a line for each fenced database, with its next step. It reports a failure to read only
// if the caller expects one.
func FencedDatabases(ctx context.Context, api *kube.Client, expectsOne bool) (lines []string) {
	fenced, err := cnpg.ListFenced(ctx, api, "")
	if err != nil && expectsOne {
		return []string{"could not check whether a database is fenced: " + err.Error()}
	}

	for _, d := range fenced {
		lines = append(lines, "the database "+d.Title+" is fenced, so its namespace might not be ready; "+d.Next.Text)
	}
	return lines
}
