package wizard

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
)

// choices says why a preset may differ from the shortest file. That a value is safer is no reason: it then has to be
// the default.
var choices = map[string]string{
	"pools":                         "how many workers an estate pays for",
	"controlPlane.count":            "how many control plane nodes an estate pays for",
	"acknowledged":                  "the user has chosen one control plane node",
	"controlPlane.workloads":        "without workers, applications need a place to run",
	"controlPlane.disk.size":        "and room for their images",
	"addons.metricsServer.enabled":  "it takes memory, and only kubectl top and autoscalers need it",
	"addons.cloudController.prefix": "as a default, it would orphan the load balancers of existing estates",
	"maintenance.repair":            "it lets a program reboot and stop servers",
	"addons.storage.enabled":        "in a public estate, it puts a key that is as strong as an admin's on public nodes",
	"backup.volumes":                "without the storage driver, there are no volumes",
}

// shortestLike returns an estate whose file has only the required fields of another, and its network mode.
func shortestLike(t *testing.T, e *estate.Estate) *estate.Estate {
	t.Helper()
	network := "{mode: public}"
	if !e.Public() {
		network = "{cidr: " + e.Network.CIDR.String() + "}"
	}

	text := fmt.Appendf(nil, `{apiVersion: bastide/v1, kind: Estate, name: %s, scaleway: {project: %s, region: %s, zones: [%s]},
secrets: {recipients: [%s]}, talos: {version: %s}, kubernetes: {version: %s}, network: %s,
admin: {cidrs: [%s], sshKeys: [%q]}, controlPlane: {type: %s}}`, e.Name, e.Scaleway.Project, e.Scaleway.Region, e.Home(),
		e.Secrets.Recipients[0], e.Talos.Version, e.Kubernetes.Version, network, e.Admin.CIDRs[0], e.Admin.SSHKeys[0],
		e.ControlPlane.Type)
	shortest, err := estate.Parse(e.File, text)
	if err != nil {
		t.Fatal(err)
	}
	shortest.Dir = e.Dir
	shortest.Admin.PublicKeys = e.Admin.PublicKeys
	return shortest
}

func TestAPresetDiffersFromTheShortestFileOnlyByChoices(t *testing.T) {
	unused := maps.Clone(choices)
	for _, p := range presets {
		e := initialized(t, offline(t, map[string]string{"preset": p.name})).Estate
		shortest := shortestLike(t, e)
		if e.Addons.Storage.On() && !e.TakesPoints() {
			t.Errorf("%s does not back up its volumes", p.name)
		}

		for _, d := range estate.Diff(shortest, e, func(_ []string, text string, _ bool) string { return text }) {
			field, _, _ := strings.Cut(d.Path, "[")
			if choices[field] == "" {
				t.Errorf("%s: %s is %q, and %q in the shortest file; make it the default, or give the reason", p.name, d.Path, d.To, d.From)
			}
			delete(unused, field)
		}
	}
	if len(unused) > 0 {
		t.Errorf("no preset differs in %v", slices.Sorted(maps.Keys(unused)))
	}
}
