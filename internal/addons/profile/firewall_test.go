package profile

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
)

// Without such a policy, nothing but Talos's firewall protects a server of Elastic Metal. Cilium
// refuses a rule that names more than one kind of peer, or ports and ICMP at once.
func TestHostPoliciesOfMetalPools(t *testing.T) {
	e, err := estate.Load("../../estate/testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	e.ControlPlane.Count = 1
	e.Pools = []estate.Pool{{Name: "web", Count: 0, Type: "PLAY2-MICRO"}, {Name: "edge", Count: 1, Type: "EM-A116X-SSD", Metal: &estate.Metal{}}}
	e.Edge.Pools = []string{"edge"}
	all, err := Objects(e, estate.HostFirewallName, Facts{Addresses: map[string]netip.Addr{"poc-cp-1": netip.MustParseAddr("203.0.113.1"),
		"poc-edge-1": netip.MustParseAddr("203.0.113.9")}})
	if err != nil || len(all) != 5 || all[0].GetName() != "bastide-edge" {
		t.Fatalf("got %v", all)
	}
	if _, closes, _ := unstructured.NestedSlice(all[0].Object, "spec", "egress"); closes {
		t.Error("the policy shuts what the nodes send")
	}
	rules, _, err := unstructured.NestedSlice(all[0].Object, "spec", "ingress")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range rules {
		rule := r.(map[string]any)
		if len(rule) != 2 {
			t.Errorf("Cilium refuses %v", rule)
		}
		var ports []string
		if _, is := rule["icmps"]; is {
			ports = []string{"ping"}
		}
		to, _, _ := unstructured.NestedSlice(rule, "toPorts")
		for _, p := range to {
			list, _, _ := unstructured.NestedSlice(p.(map[string]any), "ports")
			for _, port := range list {
				ports = append(ports, fmt.Sprint(port.(map[string]any)["port"]))
			}
		}
		for _, from := range []string{"fromCIDR", "fromEntities", "fromEndpoints"} {
			if peers, is := rule[from]; is {
				got = append(got, strings.Join(ports, " ")+" "+fmt.Sprint(peers))
			}
		}
	}
	for _, want := range []string{
		"50000 [198.51.100.0/24 203.0.113.1/32]", "10250 [203.0.113.1/32 203.0.113.9/32]", "443 [all]",
		"ping [198.51.100.0/24 203.0.113.1/32 203.0.113.9/32]", "ping [remote-node kube-apiserver health]",
		"50000 10250 4240 8472 51871 [remote-node kube-apiserver health]", "53 53 10250 [map[]]",
	} {
		if !slices.Contains(got, want) {
			t.Errorf("no rule %q in\n%s", want, strings.Join(got, "\n"))
		}
	}
}
