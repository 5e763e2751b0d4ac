package cilium

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestGatewaysOfAPublicEdge(t *testing.T) {
	e := estateWith("1.20.5", nil)
	e.Network.Mode = estate.ModePublic
	e.Addons.Gateway.Enabled = new(true)
	if warnings, err := Check(e, false); err != nil || !strings.Contains(fmt.Sprint(warnings), "write edge.hosts and edge.proxy: cilium") {
		t.Errorf("without hosts: %v, %v", warnings, err)
	}
	e.Edge = estate.Edge{Proxy: estate.ProxyCilium, Hosts: []estate.EdgeHost{{Name: "app.example.org"}}}
	if warnings, err := Check(e, false); err != nil || len(warnings) > 0 {
		t.Errorf("after the advice: %v, %v", warnings, err)
	}
	got := fmt.Sprint(Value(e, "gatewayAPI.hostNetwork"), Value(e, "envoy.securityContext.capabilities"))
	if got !=
		"map[enabled:true nodes:map[matchLabels:map[bastide/edge:true]]] map[envoy:[NET_ADMIN SYS_ADMIN NET_BIND_SERVICE] keepCapNetBindService:true]" {
		t.Errorf("the values are %s", got)
	}
	e.Addons.Cilium.Values = m{"gatewayAPI": m{"hostNetwork": m{"enabled": false}}}
	if _, err := Check(e, false); !strings.Contains(fmt.Sprint(err), "gatewayAPI.hostNetwork.enabled is false") {
		t.Errorf("a value that undoes it: %v", err)
	}
}

func TestPortsOfMetrics(t *testing.T) {
	for want, values := range map[string]m{
		"":                    {"hubble": m{"enabled": true}},
		"9962-9964":           {"prometheus": m{"enabled": true}},
		"9962-9964 9090-9090": {"prometheus": m{"enabled": true, "port": 9090}},
		"9963-9963":           {"operator": m{"prometheus": m{"enabled": true}}},
		"9964-9964":           {"envoy": m{"prometheus": m{"serviceMonitor": m{"enabled": true}}}},
		"9965-9965":           {"hubble": m{"metrics": m{"enabled": []any{"drop"}}}},
	} {
		var open []string
		for _, o := range Openings(estateWith("1.20.5", values)) {
			if strings.HasSuffix(o.Name, "metrics") && o.Pods {
				open = append(open, fmt.Sprintf("%d-%d", o.First, o.Last))
			}
		}
		if got := strings.Join(open, " "); got != want {
			t.Errorf("%v opens %q, want %q", values, got, want)
		}
	}
}
