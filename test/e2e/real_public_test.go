//go:build soak

package e2e

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// One Instance has the control plane, behind a security group. One server of Elastic Metal filters by itself.
func TestPublicOnRealNodes(t *testing.T) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		t.Run(version, func(t *testing.T) { publicOnRealNodes(t, version) })
	}
}

func publicOnRealNodes(t *testing.T, version string) {
	needRealNodes(t)
	program.Need(t, metal.Programs(version)[0])
	p, e := performWith(t, changed(t, "testdata/estates/public", func(text []byte) []byte {
		text = bytes.Replace(text, []byte("198.51.100.7/32"), []byte("203.0.113.8/29"), 1) // not the region's default
		text = bytes.ReplaceAll(text, []byte("v1.13.5"), []byte(version))
		return bytes.Replace(text, []byte("name: web, type: PLAY2-MICRO"), []byte("name: edge, type: EM-A116X-SSD, metal: {disk: {position: 1}}"), 1)
	}), "real")
	r := &real{p, t, 2}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.bastide(0, "plan", p.Stage.Env, "--exit-code")
	if console, err := os.ReadFile(filepath.Join(p.Stage.Region, "scene-edge-1.console")); !bytes.Contains(console, []byte("loading embedded config")) {
		t.Errorf("the server did not boot with the image's first configuration (%v)", err)
	}

	for node, ports := range map[string][]uint16{"scene-cp-1": {6443, 50000}, "scene-edge-1": {50000}} {
		address, err := netip.ParseAddr(r.kubectl("get", "node", node, "-o", `jsonpath={.status.addresses[?(@.type=="InternalIP")].address}`))
		if err != nil || !fabric.Routed.Contains(address) {
			t.Fatalf("%s has the address %s (%v)", node, address, err)
		}
		for _, port := range ports {
			r.admits(netip.Addr{}, netip.AddrPortFrom(address, port), true)
			r.admits(fabric.Stranger, netip.AddrPortFrom(address, port), false)
		}
		r.admits(fabric.Stranger, netip.AddrPortFrom(address, 10250), false)

		r.kubectl("run", node, "--image=registry.k8s.io/pause:3.10.1", `--overrides={"spec": {"nodeName": "`+node+`"}}`)
		r.kubectl("wait", "--for=condition=Ready", "pod/"+node, "--timeout=10m")
		r.kubectl("exec", node, "--", "sleep", "0")
	}
	// Nothing listens in the pod. Its refusal has crossed the tunnel between the nodes, and both firewalls.
	said := r.bastide(1, "door", p.Stage.Env, "--", program.Need(t, "kubectl"), "get", "--raw", "/api/v1/namespaces/default/pods/scene-edge-1:80/proxy/")
	if !strings.Contains(said, "connection refused") {
		t.Errorf("the control plane does not reach a pod of the other node:\n%s", said)
	}

	r.bastide(0, wipe(p, e)...)
	if left, err := p.Owned(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("left over: %v (%v)", left, err)
	}
}

// admits fails unless a port is open to a client, or drops its packets. The zero address is the admin's.
func (r *real) admits(from netip.Addr, to netip.AddrPort, open bool) {
	r.t.Helper()
	ctx := r.t.Context()
	if !open { // silence is no event; the kernel answers at once, however busy the node is
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
	}
	c, err := metal.Dial(ctx, r.Access.Network, from, to)
	if err == nil {
		_ = c.Close()
	}
	silent := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
	if (open && err != nil) || (!open && !silent) {
		r.t.Errorf("from %s to %s: %v, want open: %t", from, to, err, open)
	}
}
