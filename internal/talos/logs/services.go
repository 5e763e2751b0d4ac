package logs

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/talos/config"
)

// ShutService is a Service with node ports that the nodes' firewall drops.
type ShutService struct {
	Name  string // namespace/name
	Type  string // NodePort or LoadBalancer
	Ports []string
}

// ShutServices lists the Services whose node ports no node's firewall opens. gateway is the
// gateway's public address. If the firewall does not decide, all node ports count.
func (c *Collector) ShutServices(ctx context.Context, gateway netip.Addr, firewallDecides bool) ([]ShutService, error) {
	addresses := c.Reach.At()
	addresses.Gateway = gateway
	configs, err := c.Reach.Renderer.All(addresses)
	if err != nil {
		return nil, err
	}
	k, err := c.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer k.Close()
	items, err := k.List[core.Service](ctx)
	if err != nil {
		return nil, err
	}
	var out []ShutService
	for _, item := range items {
		s := ShutService{Name: item.Namespace + "/" + item.Name, Type: string(item.Spec.Type)}
		for _, p := range item.Spec.Ports {
			protocol := strings.ToLower(string(p.Protocol))
			if opened := firewallDecides && config.Opened(configs, protocol, int(p.NodePort)); p.NodePort != 0 && !opened {
				s.Ports = append(s.Ports, fmt.Sprintf("%d/%s", p.NodePort, protocol))
			}
		}
		if len(s.Ports) > 0 {
			out = append(out, s)
		}
	}
	return out, nil
}
