package kube

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// maxPages bounds a listing.
const maxPages = 20

// Filter narrows a listing. The zero value lets everything pass.
type Filter struct{ namespace, parameter, selector string }

// In lists one namespace. An empty one stands for all.
func In(namespace string) Filter { return Filter{namespace: namespace} }

// WithLabels takes a selector like that of kubectl's --selector.
func WithLabels(selector string) Filter {
	return Filter{parameter: "labelSelector", selector: selector}
}

// WithFields takes a selector like that of kubectl's --field-selector.
func WithFields(selector string) Filter {
	return Filter{parameter: "fieldSelector", selector: selector}
}

// List reads all objects of a type that pass the filters.
func (c *Client) List[T Listed](ctx context.Context, filters ...Filter) ([]T, error) {
	return c.ListAs[T](ctx, resourceOf[T](), filters...)
}

// ListAs is List for any resource. T may have only some fields of its objects.
func (c *Client) ListAs[T any](ctx context.Context, r Resource, filters ...Filter) ([]T, error) {
	asked := url.Values{"limit": {"500"}}
	for _, f := range filters {
		r.namespace = cmp.Or(f.namespace, r.namespace)
		if f.parameter != "" {
			asked.Set(f.parameter, f.selector)
		}
	}

	var out []T
	for range maxPages {
		var page struct {
			metav1.ListMeta `json:"metadata"`
			Items           []T `json:"items"`
		}
		if err := c.Get(ctx, r.Path()+"?"+asked.Encode(), &page); err != nil {
			return nil, err
		}
		out = append(out, page.Items...)
		if page.Continue == "" {
			return out, nil
		}
		asked.Set("continue", page.Continue)
	}
	return nil, fmt.Errorf("the Kubernetes API's list at %s does not end after %d pages", r.Path(), maxPages)
}
