package namespace

import (
	"context"
	"encoding/json"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"
	"k8s.io/client-go/util/retry"

	"bastide/internal/kube"
)

// typedObject is a pointer to one of Kubernetes's types.
type typedObject[T any] interface {
	*T
	metav1.Object
	runtime.Object
}

// edit reads an object, changes it and sends the difference, if there is any. It starts again after a conflict.
func edit[T any, P typedObject[T]](ctx context.Context, api *kube.Client, uri string, change func(P)) error {
	return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		have := P(new(T))
		if err := api.Get(ctx, uri, have); err != nil {
			return err
		}

		want, _ := have.DeepCopyObject().(P)
		change(want)
		if equality.Semantic.DeepEqual(have, want) {
			return nil
		}

		have.SetResourceVersion("") // so that the patch has the version as its condition
		before, err := json.Marshal(have)
		if err != nil {
			return err
		}
		after, err := json.Marshal(want)
		if err != nil {
			return err
		}

		patch, err := jsonmergepatch.CreateThreeWayJSONMergePatch(before, after, before)
		if err != nil {
			return err
		}
		return api.PatchAs(ctx, manager, uri, json.RawMessage(patch))
	})
}
