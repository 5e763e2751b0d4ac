//go:build soak

package compat

import (
	"net/http"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/outcome"
)

const oneWorker = "pools: [{name: web, count: 1, type: PLAY2-MICRO}]\n"

func TestFlannelOutlivesItsNodes(t *testing.T) {
	r := flannelCluster(t, oneWorker)
	r.ends(outcome.Done, "node", "replace", r.env, "old-web-1", "--yes")
	r.hasFlannelAlone()

	r.edit("version: v1.13.5", "version: v1.13.6")
	r.ends(outcome.Done, "upgrade", r.env, "--yes")
	r.hasFlannelAlone()
}

func TestFlannelOutlivesDisasters(t *testing.T) {
	r := flannelCluster(t, oneWorker)
	r.ends(outcome.Done, "etcd", "snapshot", r.env)

	// Only the worker's firewall tells.
	r.lose("old-cp-")
	if out, _ := r.ends(outcome.Changes, "plan", r.env, "--exit-code", "--new-cluster"); strings.Contains(out, "cilium") {
		t.Errorf("the plan has Cilium:\n%s", out)
	}
	r.ends(outcome.Done, "restore", r.env, "--yes")
	r.hasFlannelAlone()

	// Only the snapshot tells.
	r.lose("old-")
	r.ends(outcome.Done, "restore", r.env, "--yes")
	r.hasFlannelAlone()
}

// A cluster with flannel and default add-ons is not an old one. If its file loses a line, no add-on is deleted.
func TestFlannelWithDefaultAddOnsIsRefused(t *testing.T) {
	const line = "addons: {cilium: {enabled: false}}\n"
	r := openRegion(t, smallEstate+privateNetwork+oneWorker+line)
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.edit(line, "# no addons\n")
	if _, said := r.ends(outcome.Refused, "up", r.env, "--yes"); !strings.Contains(said, "addons.cilium.enabled: false") {
		t.Errorf("up does not name the line:\n%s", said)
	}
	r.edit("# no addons\n", line)
	r.ends(outcome.Done, "plan", r.env, "--exit-code")

	// In a restore, the add-ons show only once etcd is back.
	r.ends(outcome.Done, "etcd", "snapshot", r.env)
	r.lose("old-cp-")
	r.edit(line, "# no addons\n")
	if _, said := r.ends(outcome.Failed, "restore", r.env, "--yes"); !strings.Contains(said, "addons.cilium.enabled: false") {
		t.Errorf("restore does not name the line:\n%s", said)
	}
	r.edit("# no addons\n", line)
	out, _ := r.ends(outcome.Done, "door", r.env, "--", "kubectl", "get", "deployments", "--all-namespaces")
	if !strings.Contains(out, "cloud-controller") {
		t.Errorf("the restore deleted add-ons:\n%s", out)
	}
	r.ends(outcome.Done, "up", r.env, "--yes")
}

// A node that runs and does not answer is unknown. up buys nothing to find out its plug-in.
func TestSilentNodesStopUp(t *testing.T) {
	r := flannelCluster(t, "")
	answer, err := http.Post(r.Access.URL+"/sim/faults", "application/yaml", strings.NewReader("events: [{node: old-cp-1, event: power-loss}]"))
	check(t, err)
	check(t, answer.Body.Close())
	r.edit("# no addons\n", oneWorker)
	r.ends(outcome.Unknown, "up", r.env, "--yes")
	servers, err := instance.NewAPI(r.cloud()).ListServers(&instance.ListServersRequest{})
	check(t, err)
	if len(servers.Servers) != 1 {
		t.Errorf("there are %d servers, want the one from before", len(servers.Servers))
	}
}

// lose deletes the servers whose names begin with a text, and their disks.
func (r region) lose(name string) {
	r.Helper()
	instances := instance.NewAPI(r.cloud())
	disks := block.NewAPI(r.cloud())
	for _, s := range r.stop(name) {
		check(r.T, instances.DeleteServer(&instance.DeleteServerRequest{ServerID: s.ID}))
		for _, v := range s.Volumes {
			_, err := disks.WaitForVolumeAndReferences(&block.WaitForVolumeAndReferencesRequest{VolumeID: v.ID, RetryInterval: &pollInterval,
				VolumeTerminalStatus: new(block.VolumeStatusAvailable)})
			check(r.T, err)
			check(r.T, disks.DeleteVolume(&block.DeleteVolumeRequest{VolumeID: v.ID}))
		}
	}
}
