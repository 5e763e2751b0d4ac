package addons

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/secretref"
)

// manifest has the objects of one file or one kustomization.
type manifest struct {
	name    string // for messages
	path    string
	objects []*kube.Object
}

// builtInClusterWide are the kinds of Kubernetes that have no namespace.
var builtInClusterWide = strings.Fields(`APIService CertificateSigningRequest ClusterRole ClusterRoleBinding
	ClusterTrustBundle CSIDriver CSINode CustomResourceDefinition DeviceClass FlowSchema IngressClass IPAddress
	MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration Namespace Node PersistentVolume
	PriorityClass PriorityLevelConfiguration ResourceSlice RuntimeClass ServiceCIDR StorageClass
	ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration VolumeAttachment
	VolumeAttributesClass`)

// scopesDefinedBy returns the scopes of the CustomResourceDefinitions in some manifests.
func scopesDefinedBy(all []manifest) scopes {
	var together addOn
	for _, m := range all {
		together.objects = append(together.objects, m.objects...)
	}
	return definedScopes([]addOn{together})
}

// place gives the objects a namespace as kubectl apply --namespace does, and refuses one that names another. A custom
// kind that is not in defined gets it too, and loses it again once that kind is known to be cluster-wide.
func (m manifest) place(namespace string, defined scopes) error {
	if namespace == "" {
		return nil
	}

	for _, o := range m.objects {
		r := object.RefOf(o)
		if defined[r.GroupKind()] || (!r.Custom() && slices.Contains(builtInClusterWide, r.Kind)) {
			continue
		}
		if r.Namespace != "" && r.Namespace != namespace {
			return outcome.Refuse(fmt.Sprintf("%s has %s, but the add-on's namespace is %s", m.name, r, namespace),
				"it is not clear which of the two you want",
				"remove the namespace from the object or from addons.manifests, or move the object to another add-on")
		}
		o.SetNamespace(namespace)
	}
	return nil
}

// decodeManifest gives the objects of a manifest. Its errors name the line of the file.
func decodeManifest(e *estate.Estate, file string, text []byte) ([]*kube.Object, error) {
	m, err := kube.Read(text)
	if err != nil && strings.Contains(err.Error(), "this is a kustomization") && !estate.IsAddress(file) {
		return nil, outcome.Refuse(file+" is a kustomization", "files takes only Kubernetes objects",
			"remove it from files, and write kustomization: "+filepath.Dir(file)+" next to that field")
	}
	if err != nil {
		do := input.Hint(err)
		if estate.IsAddress(file) {
			do = "name another version of it, or a copy that you have corrected"
		}
		return nil, outcome.Refuse(file+" is not a Kubernetes manifest", err.Error(), do)
	}
	if err := refuseOversized(file, m.Objects); err != nil {
		return nil, err
	}

	lines := map[object.Ref]int{}
	for i, o := range m.Objects {
		built := strings.HasPrefix(file, secretref.KustomizationName("")) // no file has its lines
		place := fmt.Sprintf("%s:%d", file, m.Lines[i])
		if built {
			place = file
		}
		if first, twice := lines[object.RefOf(o).Key()]; twice {
			return nil, outcome.Refuse(fmt.Sprintf("%s: %s is there twice", place, object.RefOf(o)),
				fmt.Sprintf("the first begins on line %d, and only one can count", first),
				"remove or rename one of the two")
		}
		lines[object.RefOf(o).Key()] = m.Lines[i]

		err := checkObject(e, place, o)
		if refusal, is := errors.AsType[*outcome.Error](err); is && built {
			sources := secretref.PlaceInKustomization(e, file, o.GetKind(), o.GetName())
			refusal.What = strings.Replace(refusal.What, file, sources, 1)
		}
		if err != nil {
			return nil, err
		}
	}
	return m.Objects, nil
}

// checkObject refuses an object of a manifest that Kubernetes would refuse, and removes what only its old cluster knew.
func checkObject(e *estate.Estate, place string, o *kube.Object) error {
	// An object that was saved from a cluster has these. Another cluster would refuse them.
	for _, field := range []string{"uid", "resourceVersion", "managedFields", "generation", "selfLink"} {
		unstructured.RemoveNestedField(o.Object, "metadata", field)
	}
	if why, do := unserved(o, e.Kubernetes.Version); why != "" {
		return outcome.Refuse(fmt.Sprintf("%s: Kubernetes would refuse %s", place, object.RefOf(o)), why, do)
	}
	return check(place, []*kube.Object{o})
}

// unserved says why no cluster of a version of Kubernetes serves the kind of an object, and what to do. Both are
// empty if it does, or if a newer Kubernetes or a CustomResourceDefinition may add the kind.
func unserved(o *kube.Object, kubernetes string) (why, do string) {
	kind := o.GroupVersionKind()
	if kind.Version == "" {
		return "it has no apiVersion",
			"add one, such as apiVersion: " + stable(o.GetKind(), schema.GroupVersion{Version: "v1"}).String()
	}
	if !scheme.Scheme.IsGroupRegistered(kind.Group) {
		return "", ""
	}
	if typed, err := scheme.Scheme.New(kind); err == nil && !removed(typed, kubernetes) {
		return "", ""
	}
	switch right := stable(kind.Kind, kind.GroupVersion()); {
	case right != kind.GroupVersion() && (right.Group != kind.Group || !newer(kind.Version, right.Version)):
		return fmt.Sprintf("%s is in %s, not in %s", kind.Kind, right, kind.GroupVersion()),
			"write apiVersion: " + right.String() + ", with the fields of that version"
	case kind.Kind == "PodSecurityPolicy":
		return "Kubernetes 1.25 removed that kind", "remove the object; labels of its namespace say what pods may do"
	}
	var kinds []string
	for name := range scheme.Scheme.KnownTypes(kind.GroupVersion()) {
		kinds = append(kinds, name)
	}
	slices.Sort(kinds)
	if near := estate.Nearest(kind.Kind, kinds); near != "" && near != kind.Kind {
		return kind.GroupVersion().String() + " has no kind " + kind.Kind, "write kind: " + near
	}
	if kind.GroupVersion().String() == "v1" && !slices.Contains(kinds, kind.Kind) {
		return "v1 has no kind " + kind.Kind, "correct the kind, or write its group into apiVersion"
	}
	return "", ""
}

// stable returns the stable API version that has a kind, and prefers the group of otherwise. If there is none, it
// returns otherwise.
func stable(kind string, otherwise schema.GroupVersion) schema.GroupVersion {
	var found []schema.GroupVersion
	for _, v := range scheme.Scheme.PrioritizedVersionsAllGroups() {
		if len(v.Version) == len("v1") && scheme.Scheme.Recognizes(v.WithKind(kind)) {
			found = append(found, v)
		}
	}
	if len(found) == 0 {
		return otherwise
	}
	own := func(v schema.GroupVersion) string {
		return strconv.FormatBool(v.Group == otherwise.Group) + v.Version + v.Group
	}
	return slices.MaxFunc(found, func(a, b schema.GroupVersion) int { return strings.Compare(own(a), own(b)) })
}

// newer says whether a version such as v2beta1 may come after a stable one.
func newer(version, stable string) bool {
	return len(version) >= len(stable) && version[:len(stable)] > stable
}

// removed says whether a version of Kubernetes has removed the API of a built-in type.
func removed(typed runtime.Object, kubernetes string) bool {
	lifecycle, has := typed.(interface{ APILifecycleRemoved() (major, minor int) })
	release, err := utilversion.ParseGeneric(kubernetes)
	if !has || err != nil {
		return false
	}
	_, since := lifecycle.APILifecycleRemoved()
	return since > 0 && int(release.Minor()) >= since
}
