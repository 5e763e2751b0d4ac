package rekey

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll"
	"bastide/internal/talos/reach"
)

// refreshNote changes on a pod so that its kubelet refreshes its volumes now, and not within the next minute or two.
const refreshNote = "bastide/refreshed"

// delivery observes whether the kubelets give pods a new certificate authority. A kubelet serves kube-root-ca.crt from
// a cache, which lags after a restart of the API server. A program that starts meanwhile never trusts the new one.
type delivery struct {
	authority string
	read      func(ctx context.Context, node, file string) (string, error)
}

// authorityFile returns where a running pod's node has its copy of kube-root-ca.crt; empty if there is none.
func authorityFile(p core.Pod) string {
	i := slices.IndexFunc(p.Spec.Volumes, func(v core.Volume) bool {
		return v.Projected != nil && strings.HasPrefix(v.Name, "kube-api-access-")
	})
	if i < 0 || p.Status.Phase != core.PodRunning || p.DeletionTimestamp != nil {
		return ""
	}
	return path.Join("/var/lib/kubelet/pods", string(p.UID), "volumes/kubernetes.io~projected", p.Spec.Volumes[i].Name,
		"ca.crt")
}

// lagging returns one pod of each node that is seen to have the old authority. A file that cannot be read delays
// nothing, because programs lack the Kubernetes API until they restart.
func (d delivery) lagging(ctx context.Context, pods []core.Pod) (lagging []core.Pod) {
	pods = slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool { return authorityFile(p) == "" })
	slices.SortStableFunc(pods, func(a, b core.Pod) int { return strings.Compare(a.Spec.NodeName, b.Spec.NodeName) })
	pods = slices.CompactFunc(pods, func(a, b core.Pod) bool { return a.Spec.NodeName == b.Spec.NodeName })

	outdated := make([]bool, len(pods))
	reach.Each(len(pods), reach.AtOnce, func(i int) {
		text, err := d.read(ctx, pods[i].Spec.NodeName, authorityFile(pods[i]))
		outdated[i] = err == nil && text != "" && !strings.Contains(text, d.authority)
	})

	for i, p := range pods {
		if outdated[i] {
			lagging = append(lagging, p)
		}
	}
	return lagging
}

// awaitDelivery waits until each kubelet gives the pods of kube-system an authority.
func (c *Client) awaitDelivery(ctx context.Context, api *kube.Client, authority []byte, say func(text string)) error {
	const inSystem = "/api/v1/namespaces/kube-system/pods"
	d := delivery{authority: strings.TrimSpace(string(authority)), read: c.readFile}

	var why string
	return c.Reach.Until(ctx, c.Reach.Limits.Ready, func(ctx context.Context) error {
		pods, err := kube.List[core.Pod](ctx, api, inSystem, nil)
		if err != nil {
			why = err.Error()
			return nil
		}

		lagging := d.lagging(ctx, pods)
		if len(lagging) == 0 {
			return poll.ErrStop
		}

		note := map[string]string{refreshNote: time.Now().UTC().Truncate(5 * time.Second).Format(time.RFC3339)}
		patch := map[string]map[string]map[string]string{"metadata": {"annotations": note}}
		for _, p := range lagging {
			_ = api.Patch(ctx, inSystem+"/"+p.Name, patch) // it only shortens the wait
		}
		why = "the kubelet of " + lagging[0].Spec.NodeName + " still gives pods the old certificate authority"
		say(why)
		return nil
	}, func(after time.Duration) error {
		return outcome.Fail("pods have not got the new certificate authority after "+after.String(), why,
			advice.Sayf("check that node with `%s`, and run the command again", advice.Bastide("status", advice.Env)))
	})
}

// readFile returns nothing for a node that is not in the file, or does not answer.
func (c *Client) readFile(ctx context.Context, node, file string) (string, error) {
	n, inFile := c.Reach.Node(node)
	if !inFile {
		return "", nil
	}

	_, s, err := c.Reach.Visit(ctx, n)
	if s == nil {
		return "", err
	}
	defer s.Close()
	return s.File(ctx, file)
}
