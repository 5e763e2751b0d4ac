package addons

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	autoscaling "k8s.io/api/autoscaling/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
)

// Kubernetes notes who has set each field, by the name of the program. bastide puts back what people and
// their tools have changed. It leaves a field to a controller, which would only change it again.
var (
	tool = regexp.MustCompile(
		`(?i)^(kubectl|k9s|helm|kustomize|argocd-(controller|server)|terraform|hashicorp|opentofu|pulumi|headlamp|dashboard|` +
			`mozilla|node-fetch|curl|python|openapi-generator|go-http-client|unknown|before-first-apply)`)
	controller = regexp.MustCompile(`(?i)controller|operator|manager|injector`)
	// filledIn are fields that programs of any name fill in.
	filledIn = regexp.MustCompile(`\.caBundle$|^\.spec\.conversion\b`)
)

// horizontalScaler sets the replicas for each HorizontalPodAutoscaler, also for those of KEDA.
const horizontalScaler = "kube-controller-manager"

// putBack is the annotation that lists the fields which bastide has taken back from programs that it does not
// know. A program that changes such a field again is a controller.
const putBack = "bastide/put-back"

// toApply returns the object o of the file as bastide applies it over have, the object in the cluster. Fields that
// controllers have taken over are left out. left has a warning for each such field whose value in the file would
// matter.
func toApply(ctx context.Context, api *kube.Client, o, have *kube.Object) (_ *kube.Object, left []string, _ error) {
	o, err := withClassesOfCluster(ctx, api, o, have)
	if err != nil {
		return nil, nil, err
	}

	o = marked(argocd.KeepingPause(o, have), have)
	if have == nil || isGuard(o) {
		return o, nil, nil
	}
	if o, err = withScaledReplicas(ctx, api, o, have); err != nil {
		return nil, nil, err
	}
	taken, err := kube.TakenFields(have, o)
	if err != nil {
		return nil, nil, err
	}
	var leftOut []kube.Taken
	reverted := slices.Collect(strings.Lines(have.GetAnnotations()[putBack]))
	for _, t := range taken {
		program := !tool.MatchString(t.Manager)
		entry := t.Manager + " " + t.Field + "\n"
		scaled, err := isScaledField(ctx, api, have, t)
		if err != nil {
			return nil, nil, err
		}
		switch {
		case scaled, program && (t.Blank || filledIn.MatchString(t.Field)):
		case t.Blank && ((o.GetKind() == "Secret" && strings.HasPrefix(t.Field, ".data")) || filledIn.MatchString(t.Field)):
			// hooks run kubectl too
			left = append(left, fmt.Sprintf("%s has filled in %s of %s, which the file leaves empty, so that value stays",
				t.Manager, strings.TrimPrefix(t.Field, "."), object.RefOf(o)))
		case t.Subresource == "scale" && t.Manager == horizontalScaler: // its autoscaler is gone
			continue
		case program && appliedBefore(have) &&
			(controller.MatchString(t.Manager) || t.Subresource == "scale" || o.GetKind() == "Secret" ||
				isWebhook(o.GetKind()) || slices.Contains(reverted, entry)):
			left = append(left, fmt.Sprintf("the controller %s has changed %s of %s, so the file's value is not applied",
				t.Manager, strings.TrimPrefix(t.Field, "."), object.RefOf(o)))
		default:
			if program && appliedBefore(have) {
				reverted = append(reverted, entry)
			}
			continue
		}
		leftOut = append(leftOut, t)
	}
	if len(leftOut)+len(reverted) > 0 {
		o = kube.Without(o, leftOut)
	}
	if len(reverted) > 0 {
		err = unstructured.SetNestedField(o.Object, strings.Join(reverted, ""), "metadata", "annotations", putBack)
	}
	return o, left, err
}

// autoscaled says whether a HorizontalPodAutoscaler sets the replicas of an object.
func autoscaled(ctx context.Context, api *kube.Client, have *kube.Object) (bool, error) {
	if have.GetNamespace() == "" {
		return false, nil
	}
	all, err := api.ListAs[autoscaling.HorizontalPodAutoscaler](ctx, kube.HorizontalPodAutoscalers.In(have.GetNamespace()))
	return slices.ContainsFunc(all, func(h autoscaling.HorizontalPodAutoscaler) bool {
		return h.Spec.ScaleTargetRef.Kind == have.GetKind() && h.Spec.ScaleTargetRef.Name == have.GetName()
	}), err
}

// takenFieldWarnings returns the warnings about the fields of an add-on that bastide leaves to controllers.
func takenFieldWarnings(a addOn, all []seen) []string {
	var out []string
	for _, s := range all {
		a.notes = s.left
		out = append(out, warnings([]addOn{a})...)
	}
	return out
}
