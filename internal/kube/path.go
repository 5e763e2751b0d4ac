package kube

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Resource is a collection of the API, such as the pods of the cluster or of one namespace. Only this package spells
// the paths of the API.
type Resource struct{ apiVersion, plural, namespace string }

// NewResource returns a resource in all namespaces. apiVersion is written as in a manifest.
func NewResource(apiVersion, plural string) Resource {
	return Resource{apiVersion: apiVersion, plural: plural}
}

// OfKind returns the resource of one of Kubernetes's own kinds. For others, ask Client.Resource.
func OfKind(apiVersion, kind string) Resource {
	plural, _ := meta.UnsafeGuessKindToResource(schema.FromAPIVersionAndKind(apiVersion, kind))
	return NewResource(apiVersion, plural.Resource)
}

// In returns the part of a resource that is in a namespace. An empty one stands for all.
func (r Resource) In(namespace string) Resource {
	r.namespace = namespace
	return r
}

// Path is where the objects are listed and created.
func (r Resource) Path() string {
	if r.namespace == "" {
		return VersionPath(r.apiVersion) + "/" + r.plural
	}
	return VersionPath(r.apiVersion) + "/namespaces/" + r.namespace + "/" + r.plural
}

// Named returns the path of one object.
func (r Resource) Named(name string) string { return r.Path() + "/" + name }

// GroupsPath is where the API lists its groups.
const GroupsPath = "/apis"

// VersionPath is where the API lists the resources of a version, such as v1 or apps/v1.
func VersionPath(apiVersion string) string {
	if strings.Contains(apiVersion, "/") {
		return GroupsPath + "/" + apiVersion
	}
	return "/api/" + apiVersion
}
