package addons

import (
	"context"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// notCreated is why an object stays that bastide has neither created nor adopted.
const notCreated = "bastide did not create it"

// helmNamespace is the annotation with the namespace of an object's release.
const helmNamespace = "meta.helm.sh/release-namespace"

// adopts reports whether an existing object becomes bastide's to delete when it joins an add-on. That needs the whole
// object in the file, and no other program that relies on it. An object that has joined earlier is never adopted,
// because no plan has announced that.
func (a addOn) adopts(o, have *kube.Object, has inventory) bool {
	joinedEarlier := overrides(have) || object.KeysOf(has.objects)[object.RefOf(o).Key()]
	if !a.application || joinedEarlier || has.withArgoCD() || object.HoldsData(object.RefOf(o)) {
		return false
	}

	ofProgram := len(have.GetOwnerReferences()) > 0 || argo.MayHaveApplied(have) ||
		have.GetLabels()["helm.toolkit.fluxcd.io/name"] != "" ||
		slices.ContainsFunc(have.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
			applies := e.Operation == metav1.ManagedFieldsOperationApply && e.Subresource == ""
			return !kube.ByHand(e) && (applies || e.Manager == "talos" || e.Manager == "machined")
		})
	ofThisRelease := hooks.OfRelease(have, a.name) && have.GetAnnotations()[helmNamespace] == a.namespace
	ofKubectl := createdByKubectl(have) && !replacesData(o, have) // the cluster may have the only copy of a password
	return !ofProgram && !isPartOf(o, have) && (ofThisRelease || ofKubectl)
}

// replacesData reports whether the file has another value for a key of an object's data.
func replacesData(o, have *kube.Object) bool {
	for _, field := range []string{"data", "binaryData"} {
		live, _, _ := unstructured.NestedStringMap(have.Object, field) // other kinds have no such map
		inFile, _, _ := unstructured.NestedStringMap(o.Object, field)
		for key, value := range inFile {
			if old, has := live[key]; has && old != value {
				return true
			}
		}
	}
	return false
}

// createdByKubectl reports whether kubectl has applied or created an object that is in no Helm release. kube-system
// does not count, because people patch the objects of Talos there with kubectl apply.
func createdByKubectl(have *kube.Object) bool {
	if have.GetNamespace() == metav1.NamespaceSystem || have.GetAnnotations()[hooks.ReleaseAnnotation] != "" {
		return false
	}

	return slices.ContainsFunc(have.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == "kubectl-client-side-apply" || e.Manager == "kubectl-create" ||
			(e.Manager == "kubectl" && e.Operation == metav1.ManagedFieldsOperationApply)
	})
}

// isPartOf reports whether the file lacks a key of an object's data, or its pod template.
func isPartOf(o, have *kube.Object) bool {
	for _, field := range []string{"data", "binaryData"} {
		live, _ := have.Object[field].(map[string]any)
		inFile, _ := o.Object[field].(map[string]any)
		for key := range live {
			if _, has := inFile[key]; !has {
				return true
			}
		}
	}

	_, hasPods := podOf(have)
	pod, _ := podOf(o)
	return hasPods && len(pod.Spec.Containers) == 0
}

// adopt marks the objects that the add-on adopts. It has to come before the inventory lists them, so that an
// interrupted run still knows that they are new.
func (r *rollout) adopt(ctx context.Context) error {
	before := r.known[r.name]
	listed := object.KeysOf(before.objects)
	joining := slices.DeleteFunc(slices.Clone(r.objects), func(o *kube.Object) bool {
		return !r.application || listed[object.RefOf(o).Key()] || object.HoldsData(object.RefOf(o))
	})

	r.api.Expect(ctx, joining)
	defer r.api.Expect(ctx, nil) // all later steps need fresh readings
	return object.Each(ctx, joining, func(ctx context.Context, o *kube.Object) error {
		return r.ApplyWithRetries(ctx, o, "was not applied", func(ctx context.Context) error {
			have, err := r.api.Find(ctx, o)
			switch {
			case object.NoWebhook(err): // this run may be the one that repairs it
				return nil
			case err != nil || have == nil || !r.adopts(o, have, before):
				return err
			}
			return withoutSecrets(r.annotate(ctx, have, object.Managed, `"yes"`), o, have)
		})
	})
}

// consentAdvice says how to let bastide delete objects that it has not created, with a line for each namespace.
func consentAdvice(spared []object.Ref) (lines []string) {
	names := map[string][]string{}
	for _, r := range spared {
		namespace := r.Key().Namespace
		names[namespace] = append(names[namespace], r.Resource()+"/"+r.Name)
	}

	for _, namespace := range slices.Sorted(maps.Keys(names)) {
		mark := advice.Kubectl("annotate", "--overwrite", "--namespace", namespace).
			With(names[namespace]...).With(object.Managed + "=yes")
		lines = append(lines, advice.Sayf("to let up delete what it did not create, run `%s` before up; "+
			"afterwards, delete it with kubectl", mark).Text)
	}
	return lines
}

// unclaimedLine is the line of a plan for fields that have the file's values already.
func unclaimedLine(r object.Ref, fields []kube.Kept) string {
	names := []string{strings.TrimPrefix(fields[0].Field, ".")}
	if len(fields) > 1 {
		names = append(names, "and more")
	}
	return r.String() + ": the file takes over " + strings.Join(names, " ") + " from " + fields[0].Manager
}
