package kube

import (
	"context"
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
)

// Object is any object of the Kubernetes API.
type Object interface {
	runtime.Object
	metav1.Object
}

// Resource is the objects of one kind, in one namespace or in all.
type Resource[T Object, L runtime.Object] struct {
	client          rest.Interface
	name, namespace string
	object          func() T
	list            func() L
}

func resource[T Object, L runtime.Object](c rest.Interface, name, namespace string, object func() T, list func() L) Resource[T, L] {
	return Resource[T, L]{c, name, namespace, object, list}
}

func (r Resource[T, L]) at(q *rest.Request, name string) *rest.Request {
	q = q.NamespaceIfScoped(r.namespace, r.namespace != "").Resource(r.name)
	q = q.UseProtobufAsDefaultIfPreferred(r.name == "pods" || r.name == "nodes") // as a kubelet does: cheaper
	if name != "" {
		q = q.Name(name)
	}
	return q
}

func (r Resource[T, L]) Get(ctx context.Context, name string) (T, error) {
	out := r.object()
	return out, r.at(r.client.Get(), name).Do(ctx).Into(out)
}

func (r Resource[T, L]) List(ctx context.Context, o metav1.ListOptions) (L, error) {
	out := r.list()
	return out, r.at(r.client.Get(), "").VersionedParams(&o, parameters()).Do(ctx).Into(out)
}

// Watch follows the selected objects from their resource version on.
func (r Resource[T, L]) Watch(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
	o.Watch = true
	return r.at(r.client.Get(), "").VersionedParams(&o, parameters()).Watch(ctx)
}

// Create returns the object as it is stored.
func (r Resource[T, L]) Create(ctx context.Context, o T) (T, error) {
	out := r.object()
	return out, r.at(r.client.Post(), "").Body(o).Do(ctx).Into(out)
}

// Update stores an object without its status.
func (r Resource[T, L]) Update(ctx context.Context, o T) (T, error) { return r.put(ctx, o) }

// UpdateStatus stores only the status.
func (r Resource[T, L]) UpdateStatus(ctx context.Context, o T) (T, error) {
	return r.put(ctx, o, "status")
}

// Approve stores only the decision about a signing request.
func (r Resource[T, L]) Approve(ctx context.Context, o T) (T, error) {
	return r.put(ctx, o, "approval")
}

// Merge changes only the given fields, of the object or of a part of it.
func (r Resource[T, L]) Merge(ctx context.Context, name string, fields map[string]any, part ...string) (T, error) {
	out := r.object()
	body, err := json.Marshal(fields)
	if err != nil {
		return out, err
	}
	return out, r.at(r.client.Patch(types.MergePatchType), name).SubResource(part...).Body(body).Do(ctx).Into(out)
}

func (r Resource[T, L]) put(ctx context.Context, o T, part ...string) (T, error) {
	out := r.object()
	return out, r.at(r.client.Put(), o.GetName()).SubResource(part...).Body(o).Do(ctx).Into(out)
}

func (r Resource[T, L]) Delete(ctx context.Context, name string) error {
	return r.delete(ctx, name, &metav1.DeleteOptions{})
}

// DeleteNow deletes without a grace period.
func (r Resource[T, L]) DeleteNow(ctx context.Context, name string) error {
	none := int64(0)
	return r.delete(ctx, name, &metav1.DeleteOptions{GracePeriodSeconds: &none})
}

func (r Resource[T, L]) delete(ctx context.Context, name string, o *metav1.DeleteOptions) error {
	return r.at(r.client.Delete(), name).Body(o).Do(ctx).Error()
}

func parameters() runtime.ParameterCodec { return runtime.NewParameterCodec(kinds()) }
