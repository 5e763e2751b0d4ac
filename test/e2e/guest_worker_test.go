//go:build linux && soak

package e2e

import (
	"crypto/rand"
	_ "embed"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/sim/program"
)

//go:embed testdata/guest-pods.yaml
var guestPods string

// Cilium is the region's stand-in here, so this test needs no chart.
func TestRealDisksOfAWorker(t *testing.T) {
	g := withGuests(t, 1, func(guestEstate) {})
	node := g.workers()[0]

	g.step("pod", func(g guestEstate) { g.protectsItself(node) })
	g.step("reboot", func(g guestEstate) { g.drains(node, "node", "reboot", g.Stage.Env, node, "--yes") })
	g.step("upgrade", func(g guestEstate) {
		const plain, extended = "- name: web\n", "- name: web\n    extensions: [siderolabs/util-linux-tools]\n"
		if len(g.file().Pools[0].Extensions) == 0 {
			g.edit(plain, extended)
		} else { // after an earlier attempt
			g.edit(extended, plain)
		}
		schematic := g.buildSystem()

		g.drains(node, "upgrade", g.Stage.Env, "--yes")
		g.says(g.field("node/"+node, "{.metadata.annotations.extensions\\.talos\\.dev/schematic}"), schematic)
		g.protectsItself(node)
	})
}

// podOn returns the running pod with a label on a node, as NAMESPACE/NAME.
func (g guestEstate) podOn(node, label string) string {
	g.t.Helper()
	return g.field("pods", "{.items[0].metadata.namespace}/{.items[0].metadata.name}", "--all-namespaces", "--selector", label,
		"--field-selector", "status.phase=Running,spec.nodeName="+node)
}

// talosctl runs a line of the shell that begins with the arguments of talosctl. It can call that again as t.
func (g guestEstate) talosctl(node, line string) string {
	g.t.Helper()
	script := `program=$0 node=$1; t() { "$program" --nodes "$node" "$@"; }; t ` + line
	return play(g.t, g.Play, 0, "door", g.Stage.Env, "--", "bash", "-o", "pipefail", "-c", script, program.Need(g.t, "talosctl"), node)
}

// isEncryptedAndIsolated fails unless a pod sees the effects of disk encryption and workload isolation.
func (g guestEstate) isEncryptedAndIsolated(node string) {
	g.t.Log(g.field("node/"+node, "{.status.nodeInfo['osImage','kernelVersion','containerRuntimeVersion','kubeletVersion']}"))
	inspector := g.podOn(node, "app=inspector")

	g.says(g.shell(inspector, `cat /sys/dev/block/$(awk '$5 == "/data" {print $3}' /proc/self/mountinfo)/dm/uuid`), "CRYPT-LUKS2-")

	processes := g.shell(inspector, "ps -o comm")
	g.says(processes, "kubelet")
	if regexp.MustCompile(`apid|udevd|kthreadd`).MatchString(processes) {
		g.t.Errorf("a pod with hostPID sees the processes of Talos:\n%s", processes)
	}
}

// protectsItself also fails unless pods see the effects of the firewall.
func (g guestEstate) protectsItself(node string) {
	g.isEncryptedAndIsolated(node)

	inspector := g.podOn(node, "app=inspector")
	visit := "wget -qO- http://" + g.addressOf(node).String() + ":8080/; echo ended with $?"
	g.says(g.shell(inspector, visit), "page of the node")
	web := g.podOn(node, "app=web")
	g.says(g.shell(web, "timeout 20 "+visit), "ended with 143")
	g.says(g.shell(web, "timeout 20 "+strings.Replace(visit, ":8080", ":10250", 1)), "400 Bad Request") // the kubelet's is open
}

// drains runs a command that has to drain a node, reboot it with its data, and uncordon it.
func (g guestEstate) drains(node string, command ...string) {
	boot := g.boots()[node]
	pod := strings.TrimPrefix(g.podOn(node, "app=web"), "default/")
	note := rand.Text()
	g.shell(g.podOn(node, "app=inspector"), "echo "+note+" >/data/note")

	g.t.Log(g.bastide(0, command...))
	g.says(g.field("pods", "ready: {.items[*].status.containerStatuses[0].ready}", "--namespace=kube-system",
		"--selector=k8s-app=cilium", "--field-selector=status.phase=Running,spec.nodeName="+node), "ready: true")

	next := g.boots()[node]
	if next == boot {
		g.t.Errorf("Kubernetes still has the boot ID %s", boot)
	}
	g.says(g.talosctl(node, "read /proc/sys/kernel/random/boot_id"), next)
	if g.field("node/"+node, "{.spec.unschedulable}") != "" {
		g.t.Fatal("the node is still cordoned")
	}
	// Without a drain, the pod would stay: restarted, or ended by the kubelet's shutdown.
	if left := g.kubectl("get", "pods"); strings.Contains(left, pod) {
		g.t.Errorf("%s was not evicted:\n%s", pod, left)
	}

	g.settles()
	g.says(g.shell(g.podOn(node, "app=inspector"), "cat /data/note"), note)
}
