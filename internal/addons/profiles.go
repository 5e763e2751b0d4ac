package addons

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
)

// charted is a profile that has a chart.
type charted struct {
	estate.Chart
	settings []estate.Setting // that bastide makes
}

func chartedProfiles(e *estate.Estate) []charted {
	var out []charted
	if e.Addons.Cilium.On() {
		out = append(out, charted{cilium.Chart(e), cilium.Settings(e)})
	}
	for _, c := range estate.ChartAddons {
		if c.Section(e).On() {
			out = append(out, charted{c.Chart(e), c.Settings(e)})
		}
	}
	return out
}

// charts lists the charts of the estate: those of its profiles, then its own.
func charts(e *estate.Estate) []estate.Chart {
	var out []estate.Chart
	for _, p := range chartedProfiles(e) {
		out = append(out, p.Chart)
	}
	out = append(out, e.Addons.Charts...)
	if e.GitOps != nil {
		out = append(out, argoCDChart(e).Chart) // the last one, because it may need what others bring
	}
	return out
}

// checkProfiles refuses values of profiles that would break the cluster, and notes others.
func checkProfiles(e *estate.Estate, all []addOn) error {
	if !e.Addons.Cilium.On() {
		return nil
	}
	policies, err := hostPolicies(all)
	if err != nil {
		return err
	}
	warnings, err := cilium.Check(e, len(policies) > 0)
	if err == nil && cilium.On(e, "hostFirewall.enabled") {
		err = checkHostPolicies(e, policies)
	}
	for i := range all {
		if all[i].name != estate.CiliumName {
			continue
		}
		all[i].notes = append(all[i].notes, warnings...)
		if why := halts(all[i]); err == nil && why != "" {
			err = outcome.Refuse("addons.cilium.values leave nodes without a network", why, "remove the values that cause it")
		}
	}
	return err
}

// halts says which program of Cilium would not run where nodes need it.
func halts(a addOn) string {
	for _, need := range []object.Ref{object.NewRef("apps/v1", "DaemonSet", "kube-system", "cilium"),
		object.NewRef("apps/v1", "Deployment", "kube-system", "cilium-operator")} {
		i := slices.IndexFunc(a.objects, func(o *kube.Object) bool { return object.RefOf(o) == need })
		if i < 0 {
			if a.missing == nil {
				return "the chart gives no " + need.String()
			}
			continue
		}
		selector, _, _ := unstructured.NestedStringMap(a.objects[i].Object, "spec", "template", "spec", "nodeSelector")
		delete(selector, core.LabelOSStable)
		if need.Kind == "DaemonSet" && len(selector) > 0 {
			return need.String() + " has a nodeSelector, so it does not run on every node"
		}
	}
	return ""
}

// judgeVersion refuses a step between versions of Cilium that its developers do not support, or back.
func (l *Layer) judgeVersion(o *plan.Observed, all []seen) {
	for _, s := range all {
		if _, tag, agent := strings.Cut(s.image, "/cilium/cilium:"); agent {
			tag, _, _ = strings.Cut(tag, "@")
			if why, do := cilium.Change(tag, l.Estate.Addons.Cilium.Version, s.backTo); why != "" {
				o.Broken = why
				o.Remedy = do
			}
		}
	}
}

// explain says for each value that bastide gives to the chart of a profile why it does so. An
// empty name means all of them.
func explain(e *estate.Estate, name string) ([]Rendered, error) {
	var out []Rendered
	all := chartedProfiles(e)
	if e.GitOps != nil {
		all = append(all, argoCDChart(e))
	}
	for _, p := range all {
		if name != "" && name != p.Name || len(p.settings) == 0 {
			continue
		}
		var text strings.Builder
		for _, s := range p.settings {
			value, err := json.Marshal(estate.ValueAt(p.Values, s.Key))
			if err != nil {
				return nil, err
			}
			why := s.Why
			if own, _ := json.Marshal(s.Value); string(own) != string(value) {
				why = fmt.Sprintf("from your file; bastide sets %s, because %s", own, why)
			}
			fmt.Fprintf(&text, "%s: %s # %s\n", s.Key, value, why)
		}
		out = append(out, Rendered{p.Name, []byte(text.String())})
	}
	if len(out) == 0 {
		return nil, outcome.Refuse("there is nothing to explain", "bastide sets no values for the add-ons that you asked for",
			"name a profile that is on, such as cilium")
	}
	return out, nil
}
