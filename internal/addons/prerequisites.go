package addons

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

// prerequisites finds the kinds and namespaces that an application needs, and for which up would wait in vain.
type prerequisites struct {
	estate *estate.Estate
	api    *kube.Client // nil before the cluster exists
	all    []addOn
}

// warnings names kinds that nothing defines. That is no refusal, because operators register kinds when they run.
func (p prerequisites) warnings(ctx context.Context, a addOn) (lines []string) {
	defined := definedScopes(p.all)
	asked := map[schema.GroupKind]bool{}
	for _, o := range a.everything() {
		kind := object.RefOf(o).GroupKind()
		if _, has := defined[kind]; has || asked[kind] || !object.RefOf(o).Custom() || !p.lacksKind(ctx, o) {
			continue
		}
		asked[kind] = true
		do := "unless an operator registers it, add its CustomResourceDefinition to an add-on"
		if kind.Group == "traefik.io" || kind.Group == "traefik.containo.us" {
			do = "bastide's edge does not support Traefik's own kinds; see docs/https.md"
		}
		lines = append(lines, fmt.Sprintf("the add-on %s: nothing defines the kind of %s; %s", a.name, object.RefOf(o), do))
	}
	if name, by := p.missingNamespace(ctx, a); name != "" && !p.isSure() {
		lines = append(lines, fmt.Sprintf("the add-on %s: no add-on creates the namespace of %s; "+
			"unless another program does, add the Namespace %s", a.name, by, name))
	}
	return lines
}

// registeredKinds are the groups that Talos and Cilium add to a new cluster by themselves.
var registeredKinds = []string{"talos.dev", "cilium.io", "apiextensions.k8s.io", "apiregistration.k8s.io"}

func (p prerequisites) lacksKind(ctx context.Context, o *kube.Object) bool {
	if p.api == nil {
		return p.estate.GitOps == nil && !slices.Contains(registeredKinds, object.RefOf(o).GroupKind().Group)
	}
	_, err := p.api.URI(ctx, o)
	_, unknown := errors.AsType[*kube.NoKindError](err)
	return unknown
}

// isSure is false if a namespace may come from git, or from a manifest of Talos.
func (p prerequisites) isSure() bool { return p.api != nil && p.estate.GitOps == nil }

// missingNamespace returns the first one that neither the cluster nor an add-on has, and an object that is in it.
func (p prerequisites) missingNamespace(ctx context.Context, a addOn) (name string, by object.Ref) {
	known := map[string]bool{"": true}
	for _, other := range p.all {
		if other.missing != nil { // its objects are unknown
			return "", by
		}
		for _, o := range other.everything() {
			known[o.GetName()] = known[o.GetName()] || o.GetKind() == "Namespace"
		}
	}
	for _, o := range a.objects {
		name := o.GetNamespace()
		if known[name] || slices.Contains(builtInNamespaces, name) {
			continue
		}
		known[name] = true
		if p.api == nil {
			return name, object.RefOf(o)
		}
		if have, err := p.api.Find(ctx, object.Namespace(name).Object()); err == nil && have == nil {
			return name, object.RefOf(o)
		}
	}
	return "", by
}

// refusal is the step of an add-on whose namespace is missing, if it is.
func (p prerequisites) refusal(ctx context.Context, a addOn, step plan.Observed) (_ plan.Observed, refused bool) {
	name, by := p.missingNamespace(ctx, a)
	if name == "" || !p.isSure() {
		return step, false
	}
	step.Broken = fmt.Sprintf("the namespace of %s does not exist, and no add-on creates it", by)
	step.Remedy = advice.Sayf("add the Namespace %s to the add-on, or run `%s`", name,
		advice.Kubectl("create", "namespace", name))
	return step, true
}

// refuses adds to out what the missing objects of an application lack, and reports whether that refuses its step.
func (p prerequisites) refuses(
	ctx context.Context, a addOn, sights []seen, has inventory, o plan.Observed, out *plan.Live,
) bool {
	if !a.application || has.withArgoCD() {
		return false
	}
	missing := missingPart(a, sights)
	out.Warnings = append(out.Warnings, p.warnings(ctx, missing)...)
	refusal, refused := p.refusal(ctx, missing, o)
	if refused {
		out.Steps[o.Step] = refusal
	}
	return refused
}
