package addons

import (
	"context"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/kube"
	"bastide/internal/poll/once"
)

// classKind is a kind of which one object can be the default.
type classKind struct {
	builtIn    string // the name of bastide's default
	annotation string
	resource   kube.Resource
}

var classKinds = map[string]classKind{
	"StorageClass": {"scw-bssd", "storageclass.kubernetes.io/is-default-class", kube.StorageClasses},
	"IngressClass": {edgeingress.Class, "ingressclass.kubernetes.io/is-default-class", kube.IngressClasses},
}

func (k classKind) isDefault(o *kube.Object) bool { return o.GetAnnotations()[k.annotation] == "true" }

// builtInDefault returns the kind of an object that is bastide's own class, and claims to be the default.
func builtInDefault(o *kube.Object) (classKind, bool) {
	kind, isClass := classKinds[o.GetKind()]
	return kind, isClass && o.GetName() == kind.builtIn && kind.isDefault(o)
}

// expectClasses returns a context for comparing some objects. The lists of classes that this needs begin now, so that
// they do not wait for the objects. wait returns when they have ended.
func expectClasses(ctx context.Context, api *kube.Client, objects []*kube.Object) (_ context.Context, wait func()) {
	comparing := ctx
	var listing sync.WaitGroup
	for _, o := range objects {
		if kind, needsList := builtInDefault(o); needsList {
			await := once.Values(func() ([]*kube.Object, error) { return kind.list(ctx, api) })
			listing.Go(func() { _, _ = await() })
			comparing = context.WithValue(comparing, kind, await)
		}
	}
	return comparing, listing.Wait
}

// list returns the metadata of the cluster's classes.
func (k classKind) list(ctx context.Context, api *kube.Client) ([]*kube.Object, error) {
	if await, expected := ctx.Value(k).(func() ([]*kube.Object, error)); expected {
		return await()
	}

	items, err := api.ListAs[metav1.PartialObjectMetadata](ctx, k.resource)
	if err != nil {
		return nil, err
	}

	var all []*kube.Object
	for _, item := range items {
		class := &kube.Object{}
		class.SetName(item.Name)
		class.SetAnnotations(item.Annotations)
		class.SetManagedFields(item.ManagedFields)
		all = append(all, class)
	}
	return all, nil
}

// yieldToDefaultOfFile keeps the built-in StorageClass from being a second default.
func yieldToDefaultOfFile(all []addOn) {
	kind := classKinds["StorageClass"]
	chosen := slices.ContainsFunc(all, func(a addOn) bool {
		return a.application && slices.ContainsFunc(a.objects, kind.isDefault)
	})

	for _, o := range findAddOn(all, estate.StorageName).objects {
		if chosen && o.GetKind() == "StorageClass" && o.GetName() == kind.builtIn {
			o.SetAnnotations(nil)
		}
	}
}

// withClassesOfCluster adapts a class or a claim to the default class that the cluster has.
func withClassesOfCluster(ctx context.Context, api *kube.Client, o, have *kube.Object) (*kube.Object, error) {
	if o.GetKind() == "PersistentVolumeClaim" {
		return withAcceptedClass(ctx, api, o, have)
	}
	return yieldToDefaultOfCluster(ctx, api, o)
}

// yieldToDefaultOfCluster returns a built-in class without its claim to be the default, if the user has switched that
// off in the cluster, or has made another class the default there.
func yieldToDefaultOfCluster(ctx context.Context, api *kube.Client, o *kube.Object) (*kube.Object, error) {
	kind, claimsDefault := builtInDefault(o)
	if !claimsDefault {
		return o, nil
	}

	classes, err := kind.list(ctx, api)
	if err != nil {
		return nil, err
	}

	chosen := slices.ContainsFunc(classes, func(c *kube.Object) bool {
		value, set := c.GetAnnotations()[kind.annotation]
		return set && !kube.AppliedAnnotation(c, kind.annotation) && (value == "true") != (c.GetName() == kind.builtIn)
	})
	if chosen {
		o = o.DeepCopy()
		unstructured.RemoveNestedField(o.Object, "metadata", "annotations", kind.annotation)
	}
	return o, nil
}

// withLiveClass returns a claim whose class the file leaves open with the class that it has. Kubernetes fills in the
// default, and then refuses an apply that would remove it again.
func withLiveClass(o, have *kube.Object) *kube.Object {
	if have == nil || object.RefOf(o).GroupKind().String() != "PersistentVolumeClaim" {
		return o
	}

	wanted, named, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "storageClassName")
	live, hasClass, _ := unstructured.NestedString(have.Object, "spec", "storageClassName")
	if wanted != nil || !hasClass || (!named && !kube.AppliedSpec(have, "storageClassName")) {
		return o
	}

	o = o.DeepCopy()
	_ = unstructured.SetNestedField(o.Object, live, "spec", "storageClassName") // the API server names a wrong spec
	return o
}

// withAcceptedClass is withLiveClass, except for a claim that waits for a volume of another class than the default. The
// refusal of that claim says how to replace it.
func withAcceptedClass(ctx context.Context, api *kube.Client, o, have *kube.Object) (*kube.Object, error) {
	filled := withLiveClass(o, have)
	if filled == o || object.Text(have, "spec", "volumeName") != "" {
		return filled, nil
	}

	kind := classKinds["StorageClass"]
	classes, err := kind.list(ctx, api)
	if err != nil {
		return nil, err
	}

	if slices.ContainsFunc(classes, func(c *kube.Object) bool {
		return kind.isDefault(c) && c.GetName() == object.Text(have, "spec", "storageClassName")
	}) {
		return filled, nil
	}
	return o, nil
}
