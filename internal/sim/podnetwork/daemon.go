// Package podnetwork connects the pods of real nodes instead of flannel, whose modules are
// not all available. Between nodes of one private network routes are enough; public nodes use VXLAN. Talos's
// manifests stay unchanged; only the programs in the image are these.
package podnetwork

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"bastide/internal/sim/kube"
)

// subnetFile is the file in which flannel tells its plug-in the node's pod addresses.
const subnetFile = "/run/flannel/subnet.env"

// Daemon is flannel. It keeps a route to the pods of every other node until the context ends.
func Daemon(ctx context.Context, log io.Writer) error {
	return follow(ctx, log, flannelPort, func(pods string) error {
		return os.WriteFile(subnetFile, []byte(pods+"\n"), 0o644)
	})
}

// follow keeps the routes, and passes on the range of the node's own pods.
func follow(ctx context.Context, log io.Writer, port int, own func(pods string) error) error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	config, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	client, err := kube.New(config)
	if err != nil {
		return err
	}
	routes := &routing{port: port, tunnels: map[string]string{}}
	for last := ""; ; {
		if err := once(ctx, client, name, routes, own); err != nil && err.Error() != last {
			last = err.Error()
			fmt.Fprintln(log, last)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(5 * time.Second):
		}
	}
}

func once(ctx context.Context, client *kube.Client, name string, w *routing, own func(string) error) error {
	nodes, err := client.Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	var self member
	var others []member
	for _, n := range nodes.Items {
		address, badAddress := netip.ParseAddr(internal(n))
		pods, badPods := netip.ParsePrefix(n.Spec.PodCIDR)
		m := member{n.Name, address, pods}
		switch {
		case badAddress != nil || badPods != nil: // it has not got them yet
		case n.Name == name:
			self = m
		default:
			others = append(others, m)
		}
	}
	if self.name == "" {
		return nil
	}
	err = errors.Join(w.masquerade(ctx, self, others), own(self.pods.String()))
	for _, m := range others {
		if failed := w.route(ctx, self, m); failed != nil {
			err = errors.Join(err, fmt.Errorf("the route to the pods of %s: %w", m.name, failed))
		}
	}
	return err
}

func internal(n core.Node) string {
	for _, a := range n.Status.Addresses {
		if a.Type == core.NodeInternalIP {
			return a.Address
		}
	}
	return ""
}
