//go:build linux && soak

package e2e

import (
	"cmp"
	"crypto/rand"
	_ "embed"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/tier"
)

const (
	onlyNode = "demo-cp-1"

	isolated    = "workloadIsolation: true"
	notIsolated = "workloadIsolation: false"

	promisedMemory    = 1 << 30
	evictionThreshold = 100 << 20
	missingPrograms   = 768 << 20 // an estimate for the real Cilium and the edge, which do not run here

	// slowMetrics are the values that metrics-server needs on an emulated processor.
	slowMetrics = "values: {livenessProbe: {failureThreshold: 100, timeoutSeconds: 20}, readinessProbe: {timeoutSeconds: 20}}"
)

//go:embed testdata/guest-control-plane.yaml
var guestControlPlane []byte

// singleNode is the preset single of init. Its node is a virtual machine with the memory and processors of its type.
type singleNode struct{ guestEstate }

func TestRealDisksOfTheSmallestEstate(t *testing.T) {
	s := withSingleNode(t, "")

	s.step("as shipped", singleNode.runsAsShipped)
}

// The estate begins with the previous Talos, and ends with the safeguards of init's file.
func TestRealDisksOfAControlPlane(t *testing.T) {
	s := withSingleNode(t, "v1.13.5")

	s.step("upgrade", singleNode.upgrades)
	s.step("isolation", func(s singleNode) {
		s.keepsItsObjects(func() {
			s.edit(notIsolated, isolated)
			s.buildSystem()
			s.up()
		})
		s.runsAsShipped()
	})
	s.step("reboot", func(s singleNode) {
		s.keepsItsObjects(func() { s.t.Log(s.bastide(0, "node", "reboot", s.Stage.Env, onlyNode, "--yes")) })
	})
	s.step("restore", singleNode.restores)
}

// withSingleNode brings the estate up. Its Talos is that of init, unless olderTalos names one.
func withSingleNode(t *testing.T, olderTalos string) singleNode {
	s := singleNode{keepGuests(t, 1, func(g guestEstate) {
		chart, _ := tier.Chart(t, "metrics-server")
		dir := g.runInit(g.copyProgram(), "--preset", "single")
		e, err := estate.Load(dir)
		succeeds(t, err)

		e.Talos.Version = cmp.Or(olderTalos, e.Talos.Version)
		g.open(e)
		succeeds(t, g.folder().AddFullNode(onlyNode))

		g.edit("\ntalos:\n", "\ntalos:\n  "+isolated+"\n") // the Talos at hand may be too old to get it by default
		if olderTalos != "" {
			g.edit(isolated, notIsolated)
		}
		succeeds(t, os.WriteFile(filepath.Join(g.Stage.Env, "guest.yaml"), guestControlPlane, 0o600))
		g.edit("\ntalos:\n", "\ntalos:\n  patches: {controlPlane: [guest.yaml]}\n")
		singleNode{g}.offerMetricsServer(chart)
	})}
	if released := tier.Binary(); released != "" {
		s.Further = append(s.Further, "BASTIDE_LINUX_BINARY="+released)
	}

	s.step("up", func(s singleNode) {
		s.buildSystem()
		s.up()
		s.apply(guestPods)
		s.settles()
	})
	return s
}

func (s singleNode) step(name string, play func(singleNode)) {
	s.guestEstate.step(name, func(g guestEstate) { play(singleNode{g}) })
}

// offerMetricsServer gives the region the real chart and program, and undoes what a rehearsal on real nodes switches off.
func (s singleNode) offerMetricsServer(chart string) {
	built := s.output("env", "BASTIDE_TOOLS="+s.toolCache(), "../../tools/build.sh", "metrics-server", s.toolCache())
	succeeds(s.t, metal.OfferImage(s.Stage.Region, "metrics-server", metal.Image{Entry: []string{"/metrics-server"},
		Files: map[string]string{"/metrics-server": built}}))

	s.output("install", "-D", chart, filepath.Join(s.Stage.Region, "charts", filepath.Base(chart)))
	s.edit("metricsServer: {enabled: false", "metricsServer: {"+slowMetrics+", enabled: true")
}

// runsAsShipped fails unless the preset's protections, metrics-server and the maintenance pod work.
func (s singleNode) runsAsShipped() {
	s.isEncryptedAndIsolated(onlyNode)

	s.eventually("kubectl", s.Stage.Env, "top", "node", onlyNode)
	s.t.Log(s.kubectl("top", "pods", "--all-namespaces", "--containers"))

	s.awaitRound()
	s.leavesMemory()
}

// awaitRound waits for a round that the maintenance pod has ended since the node's boot, and without a failure.
func (s singleNode) awaitRound() {
	uptime, _, _ := strings.Cut(s.eventually("kubectl", s.Stage.Env, "exec", "deployment/web", "--", "cat", "/proc/uptime"), " ")
	running, err := time.ParseDuration(uptime + "s")
	succeeds(s.t, err)
	booted := time.Now().Add(-running)

	lastRound := regexp.MustCompile(`"lastRound": ?"([^"]+)"`)
	for ; ; <-time.After(10 * time.Second) {
		found := lastRound.FindStringSubmatch(s.eventually("status", s.Stage.Env, "--output", "json"))
		if found == nil {
			s.t.Fatal("status names no round of the maintenance pod")
		}

		ended, err := time.Parse(time.RFC3339, found[1])
		succeeds(s.t, err)
		if ended.After(booted) {
			return
		}
	}
}

// leavesMemory fails unless the node has the memory for applications that docs/change.md promises. The kubelet evicts
// pods if either the node or the control group of all pods runs short.
func (s singleNode) leavesMemory() {
	type memory struct{ AvailableBytes int64 }
	var summary struct {
		Node struct {
			Memory           memory
			SystemContainers []struct {
				Name   string
				Memory memory
			}
		}
	}
	stats := s.eventually("kubectl", s.Stage.Env, "get", "--raw", "/api/v1/nodes/"+onlyNode+"/proxy/stats/summary")
	succeeds(s.t, json.Unmarshal([]byte(stats), &summary))

	var forPods int64
	for _, group := range summary.Node.SystemContainers {
		if group.Name == "pods" {
			forPods = group.Memory.AvailableBytes
		}
	}
	left := min(summary.Node.Memory.AvailableBytes, forPods) - evictionThreshold

	s.t.Logf("before an eviction, applications can use %d MiB", left>>20)
	if left < promisedMemory+missingPrograms {
		s.t.Errorf("that is less than %d MiB", (promisedMemory+missingPrograms)>>20)
	}
}

// upgrades takes the node to Talos 1.14.
func (s singleNode) upgrades() {
	const version = "v1.14.1"
	_, err := estate.SetVersion(s.Stage.Env, version)
	succeeds(s.t, err)
	s.buildSystem()

	s.keepsItsObjects(func() { s.t.Log(s.bastide(0, "upgrade", s.Stage.Env, "--yes")) })
	_, server, _ := strings.Cut(s.talosctl(onlyNode, "version --short"), "Server:")
	s.says(server, version)
}

// keepsItsObjects fails unless a change reboots the node, and both an object and a file on the node survive that.
func (s singleNode) keepsItsObjects(change func()) {
	boot := s.boots()[onlyNode]
	note := s.writeNote()
	s.shell(s.podOn(onlyNode, "app=inspector"), "echo "+note+" >/data/note; sync")

	change()
	s.settles()

	if s.boots()[onlyNode] == boot {
		s.t.Errorf("Kubernetes still has the boot ID %s", boot)
	}
	s.says(s.readNote(), note)
	s.says(s.shell(s.podOn(onlyNode, "app=inspector"), "cat /data/note"), note)
	s.serves()
}

// restores fails unless the objects of a restore point come back, through Talos's own reset.
func (s singleNode) restores() {
	note := s.writeNote()
	s.t.Log(s.bastide(0, "backup", "create", s.Stage.Env))
	s.writeNote()
	s.shell(s.podOn(onlyNode, "app=inspector"), "touch /data/before-reset; sync")

	s.t.Log(s.bastide(0, "restore", s.Stage.Env, "--point", "latest", "--confirm", "demo"))
	s.settles()

	s.says(s.readNote(), note)
	s.says(s.shell(s.podOn(onlyNode, "app=inspector"), "test -e /data/before-reset || echo wiped"), "wiped")
	s.serves()
}

// writeNote stores a new random text in a Secret, which etcd has encrypted.
func (s singleNode) writeNote() string {
	note := rand.Text()
	s.apply("{apiVersion: v1, kind: Secret, metadata: {name: note}, stringData: {text: " + note + "}}")
	return note
}

func (s singleNode) readNote() string {
	return s.kubectl("get", "secret/note", "--template={{.data.text | base64decode}}")
}

// serves fails unless the application answers under the name of its Service.
func (s singleNode) serves() {
	s.eventually("kubectl", s.Stage.Env, "exec", "deployment/web", "--", "sh", "-c",
		"wget -qO- http://web.default.svc.cluster.local/large | grep -q secret")
}
