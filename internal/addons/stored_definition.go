package addons

import (
	"encoding/json"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	v1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1beta1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
)

// asServed returns an object of an etcd snapshot as the API shows it. Kubernetes still stores a
// CustomResourceDefinition as v1beta1, which has other fields.
func asServed(o *kube.Object) (*kube.Object, error) {
	if o.GroupVersionKind() != v1beta1.SchemeGroupVersion.WithKind("CustomResourceDefinition") {
		return o, nil
	}

	var old v1beta1.CustomResourceDefinition
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &old); err != nil {
		return nil, err
	}

	var hub apiextensions.CustomResourceDefinition
	err := v1beta1.Convert_v1beta1_CustomResourceDefinition_To_apiextensions_CustomResourceDefinition(&old, &hub, nil)
	if err != nil {
		return nil, err
	}

	var served v1.CustomResourceDefinition
	err = v1.Convert_apiextensions_CustomResourceDefinition_To_v1_CustomResourceDefinition(&hub, &served, nil)
	if err != nil {
		return nil, err
	}

	served.SetGroupVersionKind(v1.SchemeGroupVersion.WithKind(o.GetKind()))
	text, err := json.Marshal(&served) // unlike ToUnstructured, this makes an integer of a whole minimum
	if err != nil {
		return nil, err
	}

	out := &kube.Object{}
	return out, out.UnmarshalJSON(text)
}
