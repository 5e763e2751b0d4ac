package ports

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

const edge = "203.0.113.9"

func example(t *testing.T) (Metal, []Claim) {
	t.Helper()
	e, err := estate.Load("../../../examples/public")
	if err != nil {
		t.Fatal(err)
	}
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "a", Name: name} }
	service := func(name string, port core.ServicePort, addresses ...string) core.Service {
		return core.Service{ObjectMeta: named(name), Spec: core.ServiceSpec{Ports: []core.ServicePort{port}, ExternalIPs: addresses}}
	}
	pod := func(name, node string, hostNetwork bool, ports ...core.ContainerPort) core.Pod {
		return core.Pod{ObjectMeta: named(name), Spec: core.PodSpec{NodeName: node, HostNetwork: hostNetwork, Containers: []core.Container{{Ports: ports}}}}
	}
	balanced := service("balanced", core.ServicePort{Port: 25})
	balanced.Status.LoadBalancer.Ingress = []core.LoadBalancerIngress{{IP: edge}, {Hostname: "example.org"}}
	return Metal{e, map[string]netip.Addr{"poc-edge-1": netip.MustParseAddr(edge)}}, claimsOf([]core.Service{
		service("inside", core.ServicePort{Port: 80}), service("db", core.ServicePort{Port: 5432, NodePort: 30432}),
		service("web", core.ServicePort{Port: 443}, edge), service("quic", core.ServicePort{Port: 443, Protocol: core.ProtocolUDP}, edge, "10.0.0.1"),
		service("elsewhere", core.ServicePort{Port: 22}, "203.0.113.77"), balanced,
	}, []core.Pod{
		pod("proxy", "poc-edge-1", false, core.ContainerPort{HostPort: 80}, core.ContainerPort{HostPort: 8080}, core.ContainerPort{ContainerPort: 9000}),
		pod("exporter", "poc-edge-1", true, core.ContainerPort{HostPort: 9100}),
		pod("instance", "poc-cp-1", false, core.ContainerPort{HostPort: 8081}),
		pod("bound", "poc-edge-1", false, core.ContainerPort{HostPort: 2222, HostIP: edge}, core.ContainerPort{HostPort: 2223, HostIP: "127.0.0.1"}),
	})
}

func TestWhatIsExposed(t *testing.T) {
	m, claims := example(t)
	const named = "Service a/quic (443/udp) is open to the internet\nService a/balanced (25/tcp) is open to the internet\n" +
		"Pod a/bound (2222/tcp) is open to the internet\n"
	for name, c := range map[string]struct {
		config map[string]string
		want   string
	}{
		"no addresses": {map[string]string{"kube-proxy-replacement": "true"},
			"node ports and host ports of poc-edge-1 are open to the internet: Service a/db (30432/tcp), Pod a/proxy (8080/tcp)\n" + named},
		"other addresses": {map[string]string{"kube-proxy-replacement": "true", "nodeport-addresses": "192.0.2.0/32"}, named},
		"kube-proxy":      {map[string]string{"kube-proxy-replacement": "false"}, ""},
	} {
		got := ""
		for _, e := range m.Exposed(AgentsOf(m.Estate, c.config), claims) {
			got += e.What + "\n"
		}
		if got != c.want {
			t.Errorf("%s:\n%swant\n%s", name, got, c.want)
		}
	}
	if fix := m.named(claims)[0].Advice.Text; !strings.HasSuffix(fix, `patch service quic --patch '{"spec":{"externalIPs":["10.0.0.1"]}}'`) {
		t.Errorf("the advice is %s", fix)
	}
}

func TestAPlanNamesWhatCloses(t *testing.T) {
	m, claims := example(t)
	for mode, want := range map[string]string{
		estate.ModePublic:  "[db proxy instance quic balanced bound]",
		estate.ModePrivate: "[db proxy web quic balanced bound]", // it has no edge
	} {
		m.Estate.Network.Mode = mode
		if mode == estate.ModePrivate {
			m.Estate.Network.CIDR.Prefix = netip.MustParsePrefix("172.16.0.0/22")
		}
		var got []string
		for _, line := range m.Closing(claims) {
			got = append(got, strings.TrimPrefix(strings.Fields(line)[1], "a/"))
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: %v, want %s", mode, got, want)
		}
	}
}

func TestAnAddressThatMayBeFlexibleGetsAWarning(t *testing.T) {
	m := Metal{Public: map[string]netip.Addr{"edge-1": netip.MustParseAddr("203.0.113.1")}}
	for address, want := range map[string]int{"203.0.113.2": 1, "203.0.113.1": 0, "172.16.0.9": 0} {
		claims := []Claim{{}, {field: externalIP, address: netip.MustParseAddr(address)}}
		if got := m.Doubts(Agents{Serve: true}, claims); len(got) != want {
			t.Errorf("%s: %q", address, got)
		}
	}
}
