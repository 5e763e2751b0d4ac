package kube

import (
	"cmp"
	"context"
	"net/url"
	"path"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"bastide/internal/poll/once"
)

// place is where an object is. An object of the whole cluster counts as one of the default namespace.
type place struct{ apiVersion, kind, namespace, name string }

func placeOf(o *Object) place {
	return place{o.GetAPIVersion(), o.GetKind(), cmp.Or(o.GetNamespace(), metav1.NamespaceDefault), o.GetName()}
}

// listing is what a list had of the wanted objects, by their URIs.
type listing struct {
	found map[string]*Object
	whole bool // the list is complete, so an object that it lacks does not exist
}

// worthListing reports whether a list is cheaper than a call for each of some objects of one kind. A cluster has few
// admission policies of others, so fewer are enough for that.
func worthListing(objects []*Object) bool {
	if strings.HasPrefix(objects[0].GetKind(), "ValidatingAdmissionPolicy") {
		return len(objects) >= 8
	}
	return len(objects) >= 32
}

// Expect says which objects Find will be asked for, so that it can list a kind of which it needs many. Find
// then gives these as they were at that time. The lists end with ctx. No other call may run meanwhile.
func (c *Client) Expect(ctx context.Context, wanted []*Object) {
	byNamespace := map[place][]*Object{}
	c.definitions = nil
	for _, o := range wanted {
		if o.GetKind() == definition && c.definitions == nil {
			c.definitions = once.Value(func() map[string]string { return c.definitionVersions(ctx) })
		}
		// Two kinds are never listed: bastide must not read the Secrets of others, and definitions have megabytes.
		if p := placeOf(o); p.kind != "Secret" && p.kind != definition {
			p.name = ""
			byNamespace[p] = append(byNamespace[p], o)
		}
	}
	c.lists = map[place]func() listing{}
	add := func(objects []*Object, everywhere bool) {
		list := once.Value(func() listing { return c.listOf(ctx, objects, everywhere) })
		for _, o := range objects {
			c.lists[placeOf(o)] = list
		}
	}
	byKind := map[place][]*Object{}
	for p, objects := range byNamespace {
		if worthListing(objects) {
			add(objects, false)
			continue
		}
		p.namespace = ""
		byKind[p] = append(byKind[p], objects...)
	}
	for _, objects := range byKind {
		if worthListing(objects) {
			add(objects, true)
		}
	}
}

// listed looks for an object in the list that Expect has prepared. known is false if there is no such list, or if the
// list is incomplete and lacks the object.
func (c *Client) listed(o *Object, uri string) (found *Object, known bool) {
	list, has := c.lists[placeOf(o)]
	if !has {
		return nil, false
	}
	l := list()
	return l.found[uri], l.found[uri] != nil || l.whole
}

// listOf lists objects of one kind. It reads at most twice as many as are wanted, however many the cluster
// has. If it fails, each object's own call tells why.
func (c *Client) listOf(ctx context.Context, objects []*Object, everywhere bool) listing {
	uris := map[place]string{}
	var collection string
	for _, o := range objects {
		uri, err := c.URI(ctx, o)
		if err != nil {
			return listing{}
		}
		p := placeOf(o)
		root, resource, namespaced := strings.Cut(path.Dir(uri), "/namespaces/"+p.namespace+"/")
		collection = path.Dir(uri)
		if namespaced && everywhere {
			collection = path.Join(root, resource)
		} else if !namespaced {
			p.namespace = metav1.NamespaceDefault
		}
		uris[p] = uri
	}
	out := listing{found: map[string]*Object{}}
	query := url.Values{}
	left := 2 * len(objects)
	for pages := 0; left > 0 && len(out.found) < len(uris) && !out.whole && pages < maxPages; pages++ {
		query.Set("limit", strconv.Itoa(min(left, 1000)))
		var page content
		if err := c.Get(ctx, collection+"?"+query.Encode(), &page); err != nil {
			return out
		}
		items, isList := page["items"].([]any)
		for _, item := range items {
			fields, _ := item.(map[string]any)
			o := &Object{Object: fields}
			o.SetGroupVersionKind(objects[0].GroupVersionKind()) // only the list has it
			if uri, wanted := uris[placeOf(o)]; wanted {
				out.found[uri] = o
			}
		}
		next, _, _ := unstructured.NestedString(page, "metadata", "continue")
		query.Set("continue", next)
		left -= max(len(items), 1)
		out.whole = isList && next == ""
	}
	return out
}

// content is an answer with whole numbers as int64, as an Object has them.
type content map[string]any

func (c *content) UnmarshalJSON(text []byte) error {
	return utiljson.Unmarshal(text, (*map[string]any)(c))
}
