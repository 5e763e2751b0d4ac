package addons

import (
	"context"
	"fmt"
	"path"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// withRemedy adds advice to a refusal whose cause is in the cluster, where correcting the add-on may not help. o is the
// object of the file, and have that of the cluster or nil.
func withRemedy(o, have *kube.Object, err error) error {
	if !final(err) {
		return err
	}
	var remedy advice.Advice
	switch text := kube.Why(err); {
	case have != nil && immutable(err):
		remedy = replaceByHand(o, have)
	case have != nil && losesStoredVersion(o, err):
		remedy = migrateByHand(o, have)
	case apierrors.HasStatusCause(err, core.NamespaceTerminatingCause):
		remedy = advice.Sayf("run the command again when the namespace is gone; `%s` says what its deletion waits for",
			advice.Kubectl("describe", "namespace", o.GetNamespace()))
	case strings.Contains(text, "exceeded quota"):
		remedy = advice.Sayf("ask for less in the add-on, or raise the quota that `%s` shows",
			advice.Kubectl("describe", "--namespace", object.RefOf(o).Key().Namespace, "resourcequota"))
	case denial.MatchString(text):
		remedy = advice.Say("make the object meet that webhook's or policy's rule; " +
			"if the add-on has no setting for it, exempt the object from the rule")
	default:
		return err
	}
	return &advisedRefusal{err, remedy}
}

func losesStoredVersion(o *kube.Object, err error) bool {
	_, is := object.Defines(o)
	return is && apierrors.IsInvalid(err) && strings.Contains(kube.Why(err), "status.storedVersions")
}

// migrateByHand says how to empty a version that a CustomResourceDefinition drops.
func migrateByHand(o, have *kube.Object) advice.Advice {
	_, stored := definedVersions(have)
	if next, _ := definedVersions(o); !next[stored] {
		return advice.Sayf("the cluster stores these objects as %s, which the new definition drops: "+
			"first install a release that still has %s and stores a newer version", stored, stored)
	}
	rewrite := advice.Kubectl("annotate", o.GetName(), "--all", "--all-namespaces", "--overwrite",
		"bastide/stored-as="+stored)
	record := advice.Kubectl("patch", "customresourcedefinition", o.GetName(), "--subresource=status", "--type=merge",
		"--patch", fmt.Sprintf(`{"status":{"storedVersions":[%q]}}`, stored))
	return advice.Sayf("objects may still be stored in a version that the new definition drops: write them again with "+
		"`%s`; only if that succeeds, run `%s`; then run the command again", rewrite, record)
}

// definedVersions returns the versions of a CustomResourceDefinition, and the one in which it stores objects.
func definedVersions(definition *kube.Object) (all map[string]bool, stored string) {
	all = map[string]bool{}
	versions, _, _ := unstructured.NestedSlice(definition.Object, "spec", "versions")
	for _, v := range versions {
		fields, _ := v.(map[string]any)
		name, _ := fields["name"].(string)
		all[name] = true
		if stores, _ := fields["storage"].(bool); stores {
			stored = name
		}
	}
	return all, stored
}

// withClashRemedy adds advice to the refusal of an object that is valid by itself. A Service's port with a new number
// is an example: if another manager owns the old port too, it stays, and two ports have one name.
func withClashRemedy(ctx context.Context, api *kube.Client, o *kube.Object, refusal error) error {
	if !isValidByItself(ctx, api, o, refusal) {
		return refusal
	}

	have, _ := api.Find(ctx, o) // without it, the advice is the general one
	if do := keepClaimSize(o, have); !do.IsZero() {
		return &advisedRefusal{refusal, do}
	}

	r := object.RefOf(o)
	return &advisedRefusal{refusal, advice.Sayf("the new object is valid, but not as a change of the present one: "+
		"write the old value or version back into the file; or, if a field from another tool is in the way, "+
		"change it with `%s`", advice.Kubectl("edit").With(object.Address(r)...).With(r.Name))}
}

// isValidByItself reports whether the API server refuses an object only as a change of the present one.
func isValidByItself(ctx context.Context, api *kube.Client, o *kube.Object, refusal error) bool {
	if !apierrors.IsInvalid(refusal) {
		return false
	}

	uri, err := api.URI(ctx, o)
	if err == nil { // the API server validates an object before it looks for the name
		err = api.Create(ctx, path.Dir(uri), true, o.Object, nil)
	}
	return apierrors.IsAlreadyExists(err)
}
