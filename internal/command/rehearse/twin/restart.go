package twin

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/workload"
)

// obstacles say why a new pod could not start. Each sort has its place, so that an old one does not hide a new one.
type obstacles struct{ admission, placement, reference, start string }

// since lists the obstacles whose sort is new.
func (o obstacles) since(before obstacles) string {
	var all []string
	for _, pair := range [][2]string{
		{before.admission, o.admission}, {before.placement, o.placement}, {before.reference, o.reference},
		{before.start, o.start}} {
		if pair[0] == "" && pair[1] != "" {
			all = append(all, pair[1])
		}
	}
	return strings.Join(all, "; ")
}

// tryRestarts notes why the next pod of a workload could not start. A running pod survives a stricter admission and the
// loss of its Secret, so the harm would only show at some later drain.
func (c *Cluster) tryRestarts(ctx context.Context, s *State) error {
	var all errgroup.Group
	all.SetLimit(8)
	for k, w := range s.workloads {
		next, has := w.nextPod(k)
		if !has {
			continue
		}
		all.Go(func() (err error) {
			pod := newPod(k, next)
			if w.restart.admission, err = c.admit(ctx, pod, w.usesQuota()); err != nil {
				return err
			}
			if w.restart.reference, err = c.missingReference(ctx, pod); err != nil {
				return err
			}
			w.absent, err = c.absentSupplies(ctx, pod, w.controller)
			return err
		})
	}
	return all.Wait()
}

// usesQuota says that the next pod takes the place of one that runs now.
func (w *status) usesQuota() bool {
	if w.ready > 0 {
		return true
	}
	jobs, _, _ := unstructured.NestedSlice(w.controller.Object, "status", "active")
	return len(jobs) > 0
}

// admit asks admission with a dry run, and gives the pod what admission adds.
func (c *Cluster) admit(ctx context.Context, pod *core.Pod, replaces bool) (refusal string, _ error) {
	var admitted core.Pod
	switch err := c.api.Create(ctx, kube.Pods.In(pod.Namespace).Path(), true, pod, &admitted); {
	case err == nil:
		*pod = admitted
	case replaces && quotaIsOnlyFull(kube.Why(err)):
	case kube.Refused(err), strings.Contains(err.Error(), "failed calling webhook"):
		return "admission refuses it: " + withoutPodName(kube.Why(err)), nil
	default:
		return "", err
	}
	return "", nil
}

var (
	forbiddenPod  = regexp.MustCompile(`pods "[^"]*" is forbidden: `)
	exceededQuota = regexp.MustCompile(`exceeded quota: .*, used: (\S+), limited: (\S+)`)
)

// withoutPodName leaves out a name that exists only on the twin.
func withoutPodName(refusal string) string { return forbiddenPod.ReplaceAllString(refusal, "") }

// quotaIsOnlyFull says that a quota refuses one more pod, but has room for those that run.
func quotaIsOnlyFull(refusal string) bool {
	found := exceededQuota.FindStringSubmatch(refusal)
	amount := func(entry string) *resource.Quantity {
		_, text, _ := strings.Cut(entry, "=")
		q, _ := resource.ParseQuantity(text) // the API server has written it
		return &q
	}
	return found != nil && slices.EqualFunc(strings.Split(found[1], ","), strings.Split(found[2], ","),
		func(used, limit string) bool { return amount(used).Cmp(*amount(limit)) <= 0 })
}

// untoleratedTaint names a node for which a DaemonSet would create no new pod, so that the scheduler is never asked.
func (s *State) untoleratedTaint(w *status) string {
	for _, p := range w.pods {
		p.Spec.Affinity = nil // its controller removes the pods of nodes whose labels no longer fit
		if n := s.nodes[p.Spec.NodeName]; n.Ready && p.DeletionTimestamp == nil && !workload.Fits(p, n) {
			return "it does not tolerate a taint of " + n.Name
		}
	}
	return ""
}
