// Package talostest has what the tests of the cluster layer and of its configurations
// share: an estate and the secrets of two clusters.
package talostest

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"

	"bastide/internal/estate"
	"bastide/internal/tier"
	"bastide/internal/vault"
)

// QuickKeys lets all later bundles sign service accounts with ECDSA, which saves a second for each. The soak
// tier and the real binary keep Talos's RSA key.
func QuickKeys() {
	if !tier.Soak {
		vault.BundleOptions = []secrets.Option{secrets.WithECDSAServiceAccountKey()}
	}
}

// testBundle is made once: generating keys is most of the time of a test.
var testBundle = sync.OnceValues(func() (*vault.Bundle, error) { return vault.Generate("v1.13.5", time.Now()) })

// OtherBundle is another cluster's.
var OtherBundle = sync.OnceValues(func() (*vault.Bundle, error) {
	return vault.Generate("v1.13.5", time.Date(2026, 9, 1, 12, 0, 0, 0, time.UTC))
})

// Bundle holds the secrets of the estate.
func Bundle(t testing.TB) *vault.Bundle {
	t.Helper()
	b, err := testBundle()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Prefix reads a range of addresses.
func Prefix(s string) estate.Prefix { return estate.Prefix{Prefix: netip.MustParsePrefix(s)} }

// Estate has three control plane nodes and a pool of two workers.
func Estate(t testing.TB) *estate.Estate {
	t.Helper()
	return &estate.Estate{
		APIVersion: estate.APIVersion, Kind: estate.Kind, Name: "staging", Dir: t.TempDir(),
		Scaleway: estate.Scaleway{Project: "11111111-1111-4111-8111-111111111111", Region: "fr-par",
			Zones: []string{"fr-par-1"}},
		Talos: estate.Talos{Version: "v1.13.5", Extensions: []string{"siderolabs/gvisor", "siderolabs/kata-containers"},
			DiskEncryption: new(false), WorkloadIsolation: new(false), FirstBootFirewall: new(false)},
		Kubernetes: estate.Kubernetes{Version: "1.36.3"},
		Network: estate.Network{Mode: "private", CIDR: Prefix("172.16.0.0/22"), Pods: Prefix("10.244.0.0/16"),
			Services: Prefix("10.96.0.0/12"), PreferPrivateRoute: new(false)},
		API:          estate.API{LoadBalancer: "LB-S", Names: []string{"k8s.staging.example.org"}},
		ControlPlane: estate.ControlPlane{Count: 3, Type: "PLAY2-NANO", Disk: estate.Disk{Size: 20e9, IOPS: 5000}},
		Pools: []estate.Pool{{Name: "system", Count: 2, Type: "PLAY2-MICRO", Disk: estate.Disk{Size: 40e9, IOPS: 5000},
			Labels: map[string]string{"role": "system"}, Taints: []estate.Taint{{Key: "dedicated", Value: "system", Effect: "NoSchedule"},
				{Key: "slow", Effect: "NoExecute"}}}},
	}
}

// Node is one of the estate.
func Node(e *estate.Estate, name string) estate.Node {
	nodes := e.Nodes()
	return nodes[slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == name })]
}

// Write writes a file next to estate.yaml and returns its name.
func Write(t testing.TB, e *estate.Estate, name, text string) string {
	t.Helper()
	if err := os.WriteFile(filepath.Join(e.Dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}
