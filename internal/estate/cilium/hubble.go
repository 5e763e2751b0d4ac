package cilium

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// Certificate is one that Hubble needs, in a Secret beside Cilium.
type Certificate struct {
	Secret string
	Names  []string // DNS names for which it is valid
}

// hubble lists the certificates of Hubble's programs: where the chart takes them from, their
// names, and the values that ask for them. CLUSTER is the value cluster.name.
var hubble = []struct {
	key, secret, name string
	needs             []string
}{
	{"hubble.tls.server", "hubble-server-certs", "*.CLUSTER.hubble-grpc.cilium.io", nil},
	{"hubble.metrics.tls.server", "hubble-metrics-server-certs", "CLUSTER.hubble-metrics.cilium.io", []string{"hubble.metrics.tls.enabled"}},
	{"hubble.relay.tls.client", "hubble-relay-client-certs", "*.hubble-relay.cilium.io", []string{"hubble.relay.enabled"}},
	{"hubble.relay.tls.server", "hubble-relay-server-certs", "*.hubble-relay.cilium.io", []string{"hubble.relay.enabled", "hubble.relay.tls.server.enabled"}},
	{"hubble.ui.tls.client", "hubble-ui-client-certs", "*.hubble-ui.cilium.io", []string{"hubble.ui.enabled", "hubble.relay.tls.server.enabled"}},
}

// hubbleSettings makes the chart use the certificates of the secrets bundle, because the chart would create new
// ones in each rendering. own are the user's values. If they set hubble.tls, the user manages the certificates.
func hubbleSettings(own map[string]any) []estate.Setting {
	if !on(own, "hubble.enabled") {
		return []estate.Setting{estate.Set("hubble.enabled", false, "set it to true to see the traffic of pods; that costs some memory on each node")}
	}
	if at(own, "hubble.tls") != nil {
		return nil
	}
	out := []estate.Setting{estate.Set("hubble.tls.auto.enabled", false, "the chart's own certificates would be new in each rendering")}
	for _, c := range hubble {
		if allOn(own, c.needs) {
			out = append(out, estate.Set(c.key+".existingSecret", c.secret, "its certificate comes from the secrets bundle"))
		}
	}
	return out
}

func allOn(v map[string]any, needs []string) bool {
	return !slices.ContainsFunc(needs, func(key string) bool { return !on(v, key) })
}

// Certificates lists the certificates that bastide has to create for Hubble.
func Certificates(e *estate.Estate) []Certificate {
	if !e.Addons.Cilium.On() || at(e.OwnValues(estate.CiliumName), "hubble.tls") != nil {
		return nil
	}
	v := values(e)
	cluster, _ := at(v, "cluster.name").(string)
	cluster = strings.ReplaceAll(cmp.Or(cluster, "default"), ".", "-")
	var out []Certificate
	for _, c := range hubble {
		if at(v, c.key+".existingSecret") != c.secret {
			continue
		}
		names := []string{strings.ReplaceAll(c.name, "CLUSTER", cluster)}
		more, _ := at(v, c.key+".extraDnsNames").([]any)
		for _, name := range more {
			names = append(names, fmt.Sprint(name))
		}
		out = append(out, Certificate{c.secret, names})
	}
	return out
}
