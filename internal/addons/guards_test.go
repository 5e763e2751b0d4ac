//go:build cluster || soak

package addons

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// guardsSeen returns what an admin or a reader finds changed in the guards, or could not compare.
func (c tenancy) guardsSeen(reader bool) string {
	api := must(kube.New(c.address, c.transport, time.Hour))(c.t)
	if reader {
		api.AsReader()
	}
	var lines []string
	for _, a := range must(read(c.estate, profile.Facts{}))(c.t) {
		a.objects = slices.DeleteFunc(slices.Clone(a.objects), func(o *kube.Object) bool { return !isGuard(o) })
		o, _ := describe(a, must(lookAll(c.t.Context(), api, a, inventory{objects: object.RefsOf(a.objects)}))(c.t))
		lines = slices.Concat(lines, o.Detail.Having(plan.Guards).Texts(), o.Uncompared)
	}
	return strings.Join(lines, "\n")
}

// weakening is a change of a guard by a manager, and a part of the line that shows it.
type weakening struct{ manager, uri, patch, shows string }

const (
	admissionURI = "/apis/admissionregistration.k8s.io/v1/"
	exemption    = `"spec":{"matchResources":{"namespaceSelector":{"matchLabels":{"no":"where"}}}}`
)

// restores checks that admins and readers see each change, and that up undoes it.
func (c tenancy) restores(all ...weakening) {
	untouched := func() {
		if text := c.guardsSeen(false) + c.guardsSeen(true); text != "" {
			c.t.Errorf("the guards are as in the file, but:\n%s", text)
		}
	}
	untouched()
	before := map[string]string{}
	var shown []string
	for _, w := range all {
		before[w.uri] = text(kube.Content(c.find(w.uri)))
		c.edit(w.manager, w.uri, w.patch)
		c.edit("kubectl-label", w.uri, `{"metadata":{"labels":{"theirs":"stays"}}}`)
		shown = append(shown, w.shows)
	}
	admin := c.guardsSeen(false)
	reader := c.guardsSeen(true)
	c.says(admin, shown...)
	c.says(reader, append(shown, "!theirs", "!matchPolicy:")...)
	c.up()
	for uri, want := range before {
		if o := c.find(uri); text(kube.Content(o)) != want || o.GetLabels()["theirs"] != "stays" {
			c.t.Errorf("after up, %s is %s", uri, text(o.Object))
		}
	}
	untouched()
}

func (c tenancy) restoresTenantGuards() {
	const name = "/bastide-tenants-pods"
	c.restores(
		weakening{"kubectl-patch", admissionURI + "validatingadmissionpolicybindings" + name, "{" + exemption + "}",
			"ValidatingAdmissionPolicyBinding bastide-tenants-pods spec.matchResources"},
		weakening{"kubectl-patch", admissionURI + "mutatingadmissionpolicybindings" + name, `{"metadata":{"managedFields":[{}]},` + exemption + "}",
			"MutatingAdmissionPolicyBinding bastide-tenants-pods spec.matchResources"},
		weakening{"a-controller", admissionURI + "validatingadmissionpolicies" + name,
			`{"spec":{"matchConstraints":{"objectSelector":{"matchLabels":{"no":"pod"}}}}}`, "spec.matchConstraints.objectSelector"},
		weakening{"kubectl-edit", admissionURI + "mutatingadmissionpolicies" + name,
			`{"spec":{"matchConditions":[{"name":"never","expression":"false"}]}}`, "spec.matchConditions"},
		weakening{"kubectl-edit", "/apis/cilium.io/v2/ciliumclusterwidenetworkpolicies/bastide-tenant.acme",
			`{"specs":[{"endpointSelector":{},"egress":[{"toEntities":["all"]}]}]}`, "bastide-tenant.acme specs"},
	)
	c.settle()
}

func (c tenancy) restoresOperatorGuards() {
	c.restores(
		weakening{"kubectl-edit", admissionURI + "validatingadmissionpolicies/bastide-operator-restart",
			`{"spec":{"matchConditions":[{"name":"never","expression":"false"}]}}`, "spec.matchConditions[never]"},
		weakening{"kubectl-edit", "/apis/rbac.authorization.k8s.io/v1/clusterroles/bastide:operator",
			`{"aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"more":"rights"}}]}}`, "bastide:operator aggregationRule"},
	)
}
