package node

import (
	"context"
	"crypto/x509"
	"net"
	"time"

	"bastide/internal/sim/kube"
)

// certificateNames are the names and addresses for the kubelet's serving certificate: all that its Node object has,
// also those from the cloud controller. It waits until the node is registered.
func (k *kubelet) certificateNames(ctx context.Context, c *kube.Client) (names x509.CertificateRequest, _ error) {
	for {
		if o, err := c.Nodes().Get(ctx, k.node.hostname()); err == nil {
			for _, a := range o.Status.Addresses {
				if ip := net.ParseIP(a.Address); ip != nil {
					names.IPAddresses = append(names.IPAddresses, ip)
				} else {
					names.DNSNames = append(names.DNSNames, a.Address)
				}
			}
		}
		if len(names.DNSNames)+len(names.IPAddresses) > 0 {
			return names, nil
		}
		if err := k.node.pause(ctx, time.Second); err != nil {
			return names, err
		}
	}
}
