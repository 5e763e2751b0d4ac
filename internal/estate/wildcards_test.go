package estate

import (
	"fmt"
	"strings"
	"testing"
)

func refusalWithTenants(t *testing.T, changes ...string) string {
	const sandbox = "{name: box, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor], " +
		"taints: [{key: dedicated, value: tenants, effect: NoSchedule}]}"
	changes = append(changes, "pools[1]", sandbox, "tenants", "{pools: [box]}")

	_, err := Parse("estate.yaml", withHosts(t, "private", changes...))
	return fmt.Sprint(err)
}

func TestWildcardsForTenantsNeedATraefikThatKeepsServicesApart(t *testing.T) {
	for version, want := range map[string]string{"v3.7.5": "needs Traefik v3.7.6", "v3.7.6": "<nil>"} {
		got := refusalWithTenants(t, "edge.hosts", "[{name: '*.apps.example.org', issuer: dns, tenants: true}]",
			"edge.traefik", "{version: "+version+"}")
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}

func TestHostsAreCountedForEachGateway(t *testing.T) {
	refusal := func(named, wildcards, forTenants int) string {
		var hosts []string
		add := func(count int, format string) {
			for i := range count {
				hosts = append(hosts, fmt.Sprintf(format, i))
			}
		}
		add(named, "{name: h%d.example.org}")
		add(wildcards, "{name: '*.w%d.example.org', issuer: dns}")
		add(forTenants, "{name: '*.t%d.example.org', issuer: dns, tenants: true}")

		return refusalWithTenants(t, "edge.hosts", "["+strings.Join(hosts, ", ")+"]")
	}

	for want, got := range map[string]string{
		"<nil>":                                  refusal(mostHosts, mostHosts, mostHosts),
		"has 64 hosts that are no wildcards":     refusal(mostHosts+1, 1, 1),
		"has 64 wildcards without tenants: true": refusal(1, mostHosts+1, 1),
		"has 64 wildcards with tenants: true":    refusal(1, 1, mostHosts+1),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
