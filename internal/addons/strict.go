package addons

import (
	"errors"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/json"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
)

// types knows the fields of Kubernetes's own kinds. The API server refuses others too, but only
// when there is one.
var types = json.NewSerializerWithOptions(json.DefaultMetaFactory, scheme.Scheme, scheme.Scheme, json.SerializerOptions{Strict: true})

// misfit says what is wrong with an object of a kind that every cluster has: an unknown field,
// or a value of another type.
func misfit(o *kube.Object) error {
	if !scheme.Scheme.Recognizes(o.GroupVersionKind()) {
		return nil
	}
	text, err := o.MarshalJSON()
	if err != nil {
		return err
	}
	_, _, err = types.Decode(text, nil, nil)
	if strict, is := runtime.AsStrictDecodingError(err); is {
		var all []string
		for _, e := range strict.Errors() {
			all = append(all, e.Error())
		}
		return errors.New(strings.Join(all, "; "))
	}
	if err != nil {
		return inPlainWords(o, err)
	}
	return nil
}
