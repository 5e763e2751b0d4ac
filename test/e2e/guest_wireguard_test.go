//go:build linux && soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bastide/internal/estate/cilium"
	"bastide/internal/tier"
)

const (
	linkMTU = 1500 // of a private network

	vxlanOverhead, wireGuardOverhead = 50, 60
	unusedOverhead                   = 20 + 15 // Cilium leaves room for IPv6 and for padding
)

// slowCilium are the values that an emulated processor needs. The operator runs on the control plane node.
const slowCilium = `startupProbe: {failureThreshold: 360, periodSeconds: 10}, livenessProbe: {failureThreshold: 100},
    readinessProbe: {failureThreshold: 10}, operator: {replicas: 1, nodeSelector: {node-role.kubernetes.io/control-plane: ""}}`

func TestRealDisksWithWireGuard(t *testing.T) {
	chart, version := tier.Chart(t, "cilium")
	g := withGuests(t, 2, func(g guestEstate) {
		g.output("install", "-D", chart, filepath.Join(g.Stage.Region, "charts", filepath.Base(chart)))
		g.edit("version: "+g.file().Addons.Cilium.Version+"}", "version: "+version+", values: {"+slowCilium+"}}")
		if lack, err := g.Stage.RealCilium(g.file(), os.Getenv); lack != "" || err != nil {
			t.Fatal(lack, err)
		}
	})
	node := g.workers()[1]

	g.step("pods", func(g guestEstate) {
		g.moveDNSToWorkers()
		g.kubectl("scale", "deployment/web", "--replicas=2")
		g.settles()
		g.protectsItself(node)
	})
	g.step("traffic", guestEstate.encrypts)
	g.step("closed port", guestEstate.needsThePort)
	g.step("reboot", func(g guestEstate) {
		g.drains(node, "node", "reboot", g.Stage.Env, node, "--yes")
		g.encrypts()
	})
	g.step("switched off", func(g guestEstate) {
		const on, off = "startupProbe:", "encryption: {enabled: false}, startupProbe:"
		g.edit(on, off)
		defer g.edit(off, on) // for the first step of another attempt
		g.up()
		g.settles()

		if seen := g.talk(vxlanOverhead); seen.clearText == 0 {
			g.t.Errorf("the capture misses the clear text: %+v", seen)
		}
	})
}

// moveDNSToWorkers keeps CoreDNS off the control plane node, which has no WireGuard, so guests cannot reach its pods.
func (g guestEstate) moveDNSToWorkers() {
	g.kubectl("patch", "--namespace=kube-system", "deployment/coredns", "--patch",
		`{"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "`+g.workers()[0]+`"}}}}}`)
}

// talk sends packets of the full MTU from the first worker's pod to the second's, and downloads a file from there,
// directly and through the Service's name. It returns what the link between the two workers has carried.
func (g guestEstate) talk(overhead int) traffic {
	workers := g.workers()
	client := g.podOn(workers[0], "app=web")
	_, server := g.webOn(workers[1])
	secret := "secret of " + workers[1]
	g.answers(client, server)
	capture := openCapture(g.t, g.folder().Capture(workers[0]))

	mtu := g.routeMTU(workers[0])
	const headers = 20 + 8
	g.says(g.shell(client, fmt.Sprintf("ping -c 3 -W 30 -s %d %s", mtu-headers, server)), " 0% packet loss")

	// The Service chooses one of two pods at random.
	for _, host := range []string{server + ":8080", "web.default.svc.cluster.local."} {
		g.shell(client, fmt.Sprintf(`for i in $(seq 30); do wget -qO got http://%s/large || exit
			if test $(grep -cx %q got) = 10000; then exit 0; fi; done; exit 1`, host, secret))
	}

	// CoreDNS is on the other worker, and asks its node.
	g.says(g.shell(g.podOn(workers[1], "app=web"), "nslookup -type=a registry.k8s.io."), "Address: 1.1.1.1")
	// A node calls another's pod, as an API server calls a webhook.
	g.says(g.shell(g.podOn(workers[0], "app=inspector"), "wget -qO- http://"+server+":8080/large | wc -l"), "10000")

	seen := capture.with(g.addressOf(workers[1]), secret)
	g.t.Logf("pods have the MTU %d, and the link has carried %+v", mtu, seen)
	filled := seen.largest >= max(mtu+overhead, linkMTU-unusedOverhead) && seen.largest <= linkMTU
	if !filled || seen.fragments > 0 {
		g.t.Error("the pods' largest packets have to fill those of the link, without fragments")
	}
	return seen
}

// answers waits until a ping comes back. WireGuard needs a handshake first.
func (g guestEstate) answers(pod, address string) {
	g.shell(pod, "for i in $(seq 60); do ping -c 1 -W 5 "+address+" && exit; done; exit 1")
}

// routeMTU returns the MTU that Cilium gives the default route of a node's pods.
func (g guestEstate) routeMTU(node string) int {
	said := g.shell(g.podOn(node, "k8s-app=cilium"), "ip route")
	found := regexp.MustCompile(`cilium_host .* mtu (\d+)`).FindStringSubmatch(said)
	if found == nil {
		g.t.Fatalf("no route has an MTU:\n%s", said)
	}

	mtu, err := strconv.Atoi(found[1])
	succeeds(g.t, err)
	return mtu
}

// wireGuardPort returns the port that bastide opens for it.
func (g guestEstate) wireGuardPort() uint16 {
	all := cilium.Openings(g.file())
	return all[slices.IndexFunc(all, func(o cilium.Opening) bool { return o.Name == "wireguard" })].First
}

// encrypts fails unless pods talk, with nothing but WireGuard as their tunnel.
func (g guestEstate) encrypts() {
	seen := g.talk(vxlanOverhead + wireGuardOverhead)
	if seen.clearText > 0 || seen.udp[g.wireGuardPort()] == 0 || len(seen.udp) != 1 {
		g.t.Errorf("the link has carried more than WireGuard: %+v", seen)
	}
}

// needsThePort gives bastide's rule in one worker's firewall another port, and lets up repair that.
func (g guestEstate) needsThePort() {
	workers := g.workers()
	client := g.podOn(workers[0], "app=web")
	_, server := g.webOn(workers[1])

	g.talosctl(workers[1], fmt.Sprintf(`get machineconfig v1alpha1 -o 'jsonpath={.spec}' | sed 's/- %d$/- 9/' |
		t apply-config --mode no-reboot --file /dev/stdin`, g.wireGuardPort()))
	said := g.shell(client, "for i in $(seq 20); do ping -c 5 -W 20 "+server+" || break; done")
	g.up()

	if !strings.Contains(said, "100% packet loss") {
		g.t.Errorf("pods talk although the port is closed:\n%s", said)
	}
	g.answers(client, server)
}
