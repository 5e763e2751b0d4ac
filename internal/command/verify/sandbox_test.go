//go:build cluster || soak

package verify

import (
	"fmt"
	"slices"
	"testing"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
)

// offerKata gives the pool w both sandboxes. With kvm, it and its node have the label that Kata needs.
func (b *fixture) offerKata(kvm bool) {
	b.estate.Addons.Sandbox.Enabled = new(true)
	b.estate.Pools[0].Extensions = []string{estate.GVisorExtension, estate.KataExtension}
	if kvm {
		n := core.Node{Name: "test-w-1", Labels: map[string]string{estate.KVMLabel: "yes"}}
		n.Status.NodeInfo.KernelVersion = nodeKernel
		b.estate.Pools[0].Labels = n.Labels
		b.put("/api/v1/nodes/"+n.Name, n)
	}
}

func TestEachSandboxGetsAPod(t *testing.T) {
	const gVisor, kata = "^passed sandbox: .*class gvisor", "^passed sandbox kata: .*class kata"
	for name, c := range map[string]struct {
		change func(*fixture)
		pods   string // the class of each, and whether it is a tenant's
		want   []string
	}{
		"both": {func(b *fixture) { b.offerKata(true) }, "[gvisor true kata true]", []string{gVisor, kata}},
		"no tenants": {func(b *fixture) {
			b.offerKata(true)
			b.estate.Tenants = nil
		}, "[gvisor false kata false]", []string{gVisor, kata}},
		"Kata by default": {func(b *fixture) {
			b.offerKata(true)
			b.estate.Tenants.Runtime = estate.RuntimeKata
		}, "[gvisor true kata true]", []string{"^passed sandbox: .*class kata", "^passed sandbox gvisor: "}},
		"not for tenants": {func(b *fixture) {
			b.offerKata(true)
			b.estate.Pools = append(b.estate.Pools, estate.Pool{Name: "box", Count: 1})
			b.estate.Tenants.Pools = []string{"box"}
		}, "[gvisor true kata false]", []string{gVisor, kata}},
		"no label": {func(b *fixture) { b.offerKata(false) }, "[gvisor true]",
			[]string{gVisor, "^unable sandbox kata: .*bastide/kvm"}},
		"an accepted warning": {func(b *fixture) {
			b.offerKata(false)
			b.estate.Acknowledged = []string{"pools.labels=kata"}
		}, "[gvisor true]", []string{gVisor, "!kata"}},
		"a pool that is scaled to zero": {func(b *fixture) {
			b.estate.Addons.Sandbox.Enabled = new(true)
			b.estate.Pools = append(b.estate.Pools, estate.Pool{Name: "vm", MaxCount: 1,
				Extensions: []string{estate.KataExtension}, Labels: map[string]string{estate.KVMLabel: "yes"}})
		}, "[gvisor true]", []string{gVisor, "^unable sandbox kata: .*vm has no node"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			c.change(b)
			b.wants(b.verdict(b.newRun("sandbox")), c.want...)
			var pods []string
			for _, p := range b.created {
				pods = append(pods, fmt.Sprint(*p.Spec.RuntimeClassName, " ", isTenant(p.Namespace)))
			}
			slices.Sort(pods)
			if fmt.Sprint(pods) != c.pods {
				t.Errorf("got the pods %v, want %s", pods, c.pods)
			}
		})
	}
}

func TestKataThatDoesNotStartFails(t *testing.T) {
	b := newFixture(t)
	b.offerKata(true)
	b.fakeStatus = func(p *core.Pod) bool {
		p.Status = core.PodStatus{Phase: core.PodPending}
		return true
	}
	r := b.newRun("sandbox")
	r.Wait = time.Second
	b.wants(b.verdict(r), "^failed sandbox kata: after 1s, .*/dev/kvm", "!^failed sandbox: .*/dev/kvm")
}
