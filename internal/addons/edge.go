package addons

import (
	"fmt"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// addRouteNamespaces adds to the add-on edge a Namespace for each of its routes, unless that namespace is built in
// or another add-on has it.
func addRouteNamespaces(e *estate.Estate, all []addOn) {
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == estate.EdgeName })
	for _, h := range e.Edge.Hosts {
		b, ok := h.Backend()
		has, _ := namespaceIn(all, b.Namespace)
		if ok && i >= 0 && has == nil && !slices.Contains(builtInNamespaces, b.Namespace) {
			all[i].objects = append([]*kube.Object{object.Ref{APIVersion: "v1", Kind: "Namespace", Name: b.Namespace}.Object()},
				all[i].objects...)
		}
	}
}

// edgeLacks says what an object of the edge lacks to be ready, or "" if it is ready. own is false for an object
// without a rule of its own here, which the function lacks then judges.
func edgeLacks(o *kube.Object) (text string, own bool) {
	switch r := object.RefOf(o); {
	case r.GroupKind().Group == "cert-manager.io": // DNS may need hours; the package edge says what they wait for
		return "", r.Namespace == estate.EdgeNamespace ||
			(r.Kind == "ClusterIssuer" && strings.HasPrefix(r.Name, estate.EdgeNamespace))
	// a later step replaces outdated pods
	case r == object.NewRef("apps/v1", "DaemonSet", estate.EdgeNamespace, estate.EdgeName):
		var set apps.DaemonSet
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &set); err != nil {
			return err.Error(), true
		}
		s := set.Status
		switch {
		case s.ObservedGeneration < set.Generation:
			return "its controller has not seen the change", true
		case s.DesiredNumberScheduled == 0:
			return "no node has the label " + estate.EdgeLabel, true
		case s.DesiredNumberScheduled-s.NumberReady > s.CurrentNumberScheduled-s.UpdatedNumberScheduled:
			// a change may be the repair of an old pod
			return fmt.Sprintf("Ready: %d/%d", s.NumberReady, s.DesiredNumberScheduled), true
		}
		return "", true
	}
	return "", false
}

// checkEdge refuses values of cert-manager with which no host would get a certificate.
func checkEdge(e *estate.Estate) error {
	key := estate.CertManagerGatewayKey(e)
	values := estate.Values(estate.CertManagerSettings(e), e.OwnValues(estate.CertManagerName))
	if e.Edge.Serves() && fmt.Sprint(estate.ValueAt(values, key)) != "true" {
		return outcome.Refuse("the values of addons.certManager switch "+key+" off",
			"cert-manager could not answer the challenges of edge.hosts", "remove the value")
	}
	return nil
}
