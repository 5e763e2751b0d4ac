package addons

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/edge"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func isIngress(o *kube.Object) bool {
	return o.GetKind() == "Ingress" && o.GroupVersionKind().Group == "networking.k8s.io"
}

// reviewIngresses notes the Ingresses of add-ons that nothing will serve. With edge.ingress, one without a class gets
// that of the edge, also if it exists already, and one that the edge refuses gets the label that lets it be applied.
func reviewIngresses(e *estate.Estate, all []addOn) {
	judge := edgeingress.NewJudge(e)
	otherClass := slices.ContainsFunc(all, func(a addOn) bool {
		return a.name != estate.EdgeName &&
			slices.ContainsFunc(a.objects, func(o *kube.Object) bool { return o.GetKind() == "IngressClass" })
	})
	if otherClass {
		dropDefaultClass(all)
	}
	other := otherClass || e.GitOps != nil
	for i := range all {
		a := &all[i]
		for j, o := range a.objects {
			if !isIngress(o) {
				continue
			}
			why := ""
			if class := edgeingress.ClassOf(o); e.Edge.ServesIngresses() && (class == "" || class == edgeingress.Class) {
				why = judge.Refusal(o, e.Tenants != nil && slices.Contains(e.Tenants.Names(), o.GetNamespace()))
				a.objects = slices.Clone(a.objects) // renderings are shared
				a.objects[j] = forEdge(o, why == "", other)
				a.notes = slices.Concat(a.notes, dialectNotes(a.objects[j]))
			} else if !other {
				why = "no add-on has a controller for it; unless the cluster has one, " + edge.IngressAdvice(e)
			}
			if why != "" {
				a.notes = append(slices.Clip(a.notes), object.RefOf(o).String()+" is not served by the edge: "+why)
			}
		}
	}
}

// dialectNotes name what the edge serves otherwise than the author of an Ingress meant.
func dialectNotes(o *kube.Object) (notes []string) {
	if edgeingress.Hidden(o) {
		return nil
	}
	for _, warning := range edgeingress.Warnings(o) {
		notes = append(notes, object.RefOf(o).String()+" may not work as it was meant: "+warning)
	}
	return notes
}

// dropDefaultClass keeps the edge from taking the new Ingresses of another controller.
func dropDefaultClass(all []addOn) {
	for _, a := range all {
		for _, o := range a.objects {
			if o.GetKind() == "IngressClass" && o.GetName() == edgeingress.Class {
				o.SetAnnotations(nil)
			}
		}
	}
}

// forEdge leaves the class alone if another controller may have the Ingress: that one may be for private use.
func forEdge(o *kube.Object, allowed, otherController bool) *kube.Object {
	o = o.DeepCopy()
	if !allowed {
		labels := map[string]string{edgeingress.Unserved: "true"}
		maps.Copy(labels, o.GetLabels())
		o.SetLabels(labels)
	} else if edgeingress.ClassOf(o) == "" && !otherController {
		_ = unstructured.SetNestedField(o.Object, edgeingress.Class, "spec", "ingressClassName") // it has rules
	}
	return o
}

// observeIngresses adds to the edge's step the Ingresses whose label does not fit the file.
func observeIngresses(all []edge.Ingress, unread error, out *plan.Live) {
	id := blueprint.ID(blueprint.KindAddOn, estate.EdgeName)
	o := out.Steps[id]
	spec, exists := o.Spec.(blueprint.AddOn)
	if !exists {
		return
	}
	if unread != nil {
		delete(out.Steps, id)
		out.Unreachable[id] = unread.Error()
		return
	}
	for _, i := range all {
		line := plan.Line{Object: object.RefOf(i.Object).Planned(), Text: i.String() + " is served from now on"}
		if i.Refusal != "" {
			line.Text = i.String() + " is no longer served: " + i.Refusal
			line.Effects = plan.Guards | plan.Harms
		}
		spec.Differ++
		o.Detail.Add(line)
	}
	o.Spec = spec
	out.Steps[id] = o
}

// mislabelled lists the Ingresses of the edge that are visible and refused, or hidden and allowed. Tenants remove the
// label themselves, or they could keep every plan from being empty.
func mislabelled(ctx context.Context, api *kube.Client, e *estate.Estate) ([]edge.Ingress, error) {
	if !e.Edge.ServesIngresses() {
		return nil, nil
	}
	all, err := edge.ListIngresses(ctx, api, e)
	return slices.DeleteFunc(all, func(i edge.Ingress) bool {
		hidden := edgeingress.Hidden(i.Object)
		return edgeingress.ClassOf(i.Object) != edgeingress.Class || hidden == (i.Refusal != "") || (hidden && i.OfTenant)
	}), err
}

// guardIngresses comes before the proxy changes: admission checks only new objects, so older ones need the label.
func (r *rollout) guardIngresses(ctx context.Context) error {
	if r.name != estate.EdgeName {
		return nil
	}
	policy := slices.DeleteFunc(slices.Clone(r.objects), func(o *kube.Object) bool {
		return o.GetName() != edgeingress.Policy
	})
	if err := object.Each(ctx, policy, r.put); err != nil {
		return err
	}
	if err := r.labelIngresses(ctx, false); err != nil {
		return err
	}
	return r.refuseTenantsSettings(ctx)
}

// refuseTenantsSettings finds a Service with Traefik's annotations that is older than the tenants' policy against them.
func (r *rollout) refuseTenantsSettings(ctx context.Context) error {
	if r.Estate.Tenants == nil || !r.Estate.Edge.ServesIngresses() {
		return nil
	}
	services, err := r.api.ListAs[metav1.PartialObjectMetadata](ctx, kube.Services)
	if err != nil {
		return err
	}
	tenants, err := edge.Tenants(ctx, r.api, r.Estate)
	for _, s := range services {
		for key := range s.Annotations {
			if strings.HasPrefix(key, edgeingress.TraefikPrefix) && slices.Contains(tenants, s.Namespace) {
				return outcome.Fail("the edge is not changed: a tenant's Service has an annotation of Traefik",
					"with it, an Ingress could lead the proxy to any address", advice.Sayf("run `%s`, then `%s`",
						advice.Kubectl("annotate", "service", "--namespace", s.Namespace, s.Name, key+"-"), advice.Up()))
			}
		}
	}
	return err
}

// labelIngresses hides those that are refused. With show, it also removes the label from the others, which is safe once
// the proxy has the address lists.
func (r *rollout) labelIngresses(ctx context.Context, show bool) error {
	if r.name != estate.EdgeName {
		return nil
	}
	class := object.Ref{APIVersion: "networking.k8s.io/v1", Kind: "IngressClass", Name: edgeingress.Class}.Object()
	return r.Insist(ctx, class, "has Ingresses that were not labelled", forAnswer, func(ctx context.Context) error {
		all, err := mislabelled(ctx, r.api, r.Estate)
		for _, i := range all {
			value := `"true"`
			if i.Refusal == "" {
				value = "null"
			}
			if i.Refusal == "" && !show {
				continue
			}
			change := json.RawMessage(fmt.Sprintf(`{"metadata": {"labels": {%q: %s}}}`, edgeingress.Unserved, value))
			if err := r.api.Patch(ctx, i.URI(), change); err != nil && !apierrors.IsNotFound(err) {
				return fmt.Errorf("%s: %s", i, kube.Why(err)) // an API server may still have the old policy, so try again
			}
		}
		return err
	})
}

// awaitsEdge is true for an Ingress that the edge may get.
func (r *rollout) awaitsEdge(o *kube.Object) bool {
	return r.Estate.Edge.ServesIngresses() && isIngress(o) &&
		cmp.Or(edgeingress.ClassOf(o), edgeingress.Class) == edgeingress.Class
}

// putAfterEdge applies Ingresses when the run has finished the add-on edge. Before that, its policy would refuse a new
// host, or its proxy would serve that host without the address list.
func (r *rollout) putAfterEdge(ctx context.Context, ingresses []*kube.Object) error {
	if len(ingresses) == 0 {
		return nil
	}
	if err := r.awaitEdge(ctx); err != nil {
		return err
	}
	return object.Each(ctx, ingresses, func(ctx context.Context, o *kube.Object) error {
		return r.ApplyWithRetries(ctx, o, "was not applied", func(ctx context.Context) error {
			err := r.PutOnce(ctx, o)
			if refusedByEdge(err) { // an API server still has the old policy, so try again
				return errors.New(kube.Why(err))
			}
			return err
		})
	})
}

// awaitEdge waits until the run has finished the add-on edge.
func (r *rollout) awaitEdge(ctx context.Context) error {
	for end := time.Now().Add(r.forStart()); r.steps != nil; {
		if err := r.awaitProviders(ctx, []string{estate.EdgeName}); err != nil {
			return err
		}
		if !slices.ContainsFunc(r.all, func(a addOn) bool { return a.name == estate.EdgeName && !r.finished(a) }) {
			break
		}
		if time.Now().After(end) {
			return fmt.Errorf("its Ingresses need the add-on %s: %w", estate.EdgeName, plan.ErrNotBegun)
		}
	}
	return nil
}

func refusedByEdge(err error) bool {
	return err != nil && strings.Contains(err.Error(), "'"+edgeingress.Policy+"'")
}

// excuseBeforeNewHosts excuses a dry run that the edge's policy has refused. reviewIngresses has judged the Ingress by
// the file, so that policy is an older one.
func excuseBeforeNewHosts(sights [][]seen) {
	for _, all := range sights {
		for i := range all {
			if refusedByEdge(all[i].refused) {
				all[i].refused = nil
				all[i].changes = uncompared("after the edge has its new hosts")
			}
		}
	}
}
