package node

import (
	"net/netip"
	"strings"
	"sync"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestCiliumComesBeforeTheFirewall(t *testing.T) {
	const at = "203.0.113.9"
	pod := func(name string, port int32, hostIP string, hostNetwork bool) core.Pod {
		return core.Pod{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name)}, Status: core.PodStatus{Phase: core.PodRunning},
			Spec: core.PodSpec{HostNetwork: hostNetwork,
				Containers: []core.Container{{Ports: []core.ContainerPort{{HostPort: port, HostIP: hostIP, Protocol: core.ProtocolTCP}}}}}}
	}
	pods := []core.Pod{pod("mapped", 80, "", false), pod("earlier", 443, "", false), pod("other", 8080, "", false), pod("bound", 2222, at, false),
		pod("host", 9100, "", true)}
	services := []core.Service{
		{Spec: core.ServiceSpec{ExternalIPs: []string{at}, Ports: []core.ServicePort{{Port: 25, NodePort: 30025, Protocol: core.ProtocolTCP}}}},
	}
	var mapped sync.Map
	for _, name := range []types.UID{"mapped", "other", "bound"} {
		mapped.Store(name, true)
	}
	edge := func(port int) bool { return port == 80 || port == 443 }
	all := func(int) bool { return true }
	cilium := func(addresses string) map[string]string {
		return map[string]string{"kube-proxy-replacement": "true", "nodeport-addresses": addresses}
	}
	for name, c := range map[string]struct {
		path datapath
		want string
	}{
		"Cilium":           {datapath{all, edge, cilium(""), &mapped}, "30025 25 80 443 8080 2222"},
		"its own range":    {datapath{all, edge, cilium("10.0.0.0/8,203.0.113.0/24"), &mapped}, "30025 25 80 443 8080 2222"},
		"another range":    {datapath{all, edge, cilium("10.0.0.0/8"), &mapped}, "25 80 2222"},
		"a security group": {datapath{edge, all, cilium(""), &mapped}, "80 443"},
		"kube-proxy":       {datapath{all, edge, nil, &mapped}, "80"},
	} {
		var got []string
		for _, line := range c.path.reachable(netip.MustParseAddr(at), services, pods) {
			got = append(got, strings.Fields(line)[0])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}
