package cilium

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// policyFlags are the agent's flags that decide whether policies are enforced, and for which pods.
var policyFlags = []string{"enable-policy", "policy-audit-mode", "policy-cidr-match-mode",
	"enable-cilium-clusterwide-network-policy",
	"enable-source-ip-verification", "enable-k8s-networkpolicy", "label-prefix-file", "labels",
	"enable-endpoint-lockdown-on-policy-overflow"}

// lockdown is the value that cuts a pod off when its policy map overflows. Without it, the pod could lose denials
// and keep what they limit: a denial takes one entry for each identity, but a wide allowance only one in all.
const lockdown = "endpointLockdownOnMapOverflow"

func tenantSettings(e *estate.Estate) []estate.Setting {
	if e.Tenants == nil {
		return nil
	}
	return []estate.Setting{
		estate.Set(lockdown, true, "otherwise a tenant's pod with too many rules loses some of its denials"),
	}
}

// tenantRules are the values with which the policies for tenants would not hold.
func tenantRules(e *estate.Estate) []rule {
	if e.Tenants == nil {
		return nil
	}
	const open = "Cilium would enforce no policy, so tenants would reach everything"
	out := []rule{
		{"policyEnforcementMode", func(c chart) bool {
			return strings.EqualFold(fmt.Sprint(at(c.values, "policyEnforcementMode")), "never")
		}, open, remove},
		{"policyAuditMode", func(c chart) bool { return !c.is("policyAuditMode", "<nil>", "false") }, open, remove},
		{"policyCIDRMatchMode", func(c chart) bool { return !c.is("policyCIDRMatchMode", "<nil>", "", "[]") },
			"the ranges in the policies for tenants would also match nodes or pods", remove},
		{lockdown, func(c chart) bool {
			return !c.on(lockdown)
		}, "a tenant could fill its pods' table of rules, and lose its denials", remove},
		{"k8sNetworkPolicy.enabled", func(c chart) bool { return c.is("k8sNetworkPolicy.enabled", "false") },
			"the pods of a tenant that the file does not list need a NetworkPolicy to reach each other", ""},
		{"labels", func(c chart) bool { return dropsNamespace(fmt.Sprint(at(c.values, "labels"))) },
			"Cilium would not know which pods are a tenant's", "remove the pattern that matches the labels of namespaces"},
	}
	const byHand = "it decides whether the policies for tenants hold, and bastide does not check this form"
	for _, flag := range policyFlags {
		key := "extraConfig." + flag
		variable := "CILIUM_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
		named := regexp.MustCompile(`(--` + flag + `|\b` + variable + `)([= \]]|$)`)
		out = append(out, rule{key, func(c chart) bool { return at(c.values, key) != nil }, byHand, remove})
		for _, list := range []string{"extraArgs", "extraEnv"} {
			out = append(out, rule{list, func(c chart) bool {
				return named.MatchString(fmt.Sprint(at(c.values, list)))
			}, byHand, "remove " + flag + " from it"})
		}
	}
	return out
}

// dropsNamespace says whether patterns of the value labels take a pod's namespace or its label out of the pod's
// identity. Cilium keeps both by a prefix, unless a pattern with ! matches as many characters.
func dropsNamespace(patterns string) bool {
	const name, labels = "io.kubernetes.pod.namespace", "io.cilium.k8s.namespace.labels"
	return slices.ContainsFunc(strings.Fields(strings.ReplaceAll(patterns, ",", " ")), func(pattern string) bool {
		_, pattern, drops := strings.Cut(pattern, "!")
		form, err := regexp.Compile("^(?:" + pattern + ")")
		return drops && err == nil &&
			(len(form.FindString(name)) >= len(name) || len(form.FindString(labels+"."+estate.TenantLabel)) >= len(labels))
	})
}
