package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// verdictOfCilium reads the tables by which Cilium's datapath would judge a pod's TCP packet. It sends none.
func (r *run) verdictOfCilium(ctx context.Context, name string, p *core.Pod, to netip.AddrPort) result {
	ctx, cancel := context.WithTimeout(ctx, r.Wait)
	defer cancel()
	t, err := r.readTables(ctx, p, to)
	switch {
	case err != nil:
		return notRun(name, fmt.Errorf("the agent of Cilium on %s: %s", p.Spec.NodeName, kube.Why(err)))
	case t.audits:
		return fail(problem.VerifyTenants, name, "open: Cilium on %s only audits its policies", p.Spec.NodeName).
			withAdvice(advice.Say("remove policyAuditMode from addons.cilium.values"))
	case t.allows():
		return fail(problem.VerifyTenants, name, "open: Cilium on %s would pass a packet to %s", p.Spec.NodeName, to).
			withAdvice(restorePolicies)
	}
	return pass(name, "closed: Cilium on %s would drop a packet to %s; none was sent", p.Spec.NodeName, to)
}

// tables are what the datapath knows of a pod.
type tables struct {
	audits   bool
	identity uint32 // of the packet's destination
	port     uint16
	entries  []entry
}

// entry is a line of `cilium-dbg bpf policy get -o json`.
type entry struct {
	Flags      uint8
	Precedence uint32
	Key        struct {
		Prefixlen, Identity       uint32
		TrafficDirection, Nexthdr uint8
		DestPortNetwork           uint16 // in the network's byte order, on a little-endian node
	}
}

// The numbers of Cilium's bpf/lib/policy.h and identity.h.
const (
	egress         = 1
	tcp            = 6
	keyBits        = 40 // of a prefix, before protocol and port
	protocolBits   = 8
	portBits       = 16
	anyIdentity    = 0
	aggregateWorld = 13
	scopeOfRanges  = 1 // the first byte of the identity of an address range
)

var identityIn = regexp.MustCompile(`^\S+ maps to identity identity=(\d+) `)

func (r *run) readTables(ctx context.Context, p *core.Pod, to netip.AddrPort) (t tables, _ error) {
	t.port = to.Port()
	agents, err := r.api.List[core.Pod](ctx, kube.In("kube-system"), kube.WithLabels("k8s-app=cilium"),
		kube.WithFields("spec.nodeName="+p.Spec.NodeName))
	if err != nil {
		return t, err
	}
	i := slices.IndexFunc(agents, reason.Ready)
	if i < 0 {
		return t, errors.New("it is not ready")
	}
	debug := func(args ...string) ([]byte, error) {
		return r.api.Output(ctx, kube.Container{Namespace: "kube-system", Pod: agents[i].Name, Name: "cilium-agent"},
			append([]string{"cilium-dbg"}, args...)...)
	}
	text, err := debug("endpoint", "get", "cep-name:"+p.Namespace+"/"+p.Name, "-o", "json")
	if err != nil {
		return t, err
	}
	var endpoints []struct {
		ID     int
		Status struct {
			Policy struct {
				Realized struct {
					Enabled string `json:"policy-enabled"`
				}
			}
		}
	}
	if json.Unmarshal(text, &endpoints) != nil || len(endpoints) != 1 ||
		endpoints[0].Status.Policy.Realized.Enabled == "" {
		return t, unknownForm("endpoint get")
	}
	t.audits = strings.HasPrefix(endpoints[0].Status.Policy.Realized.Enabled, "audit")
	if text, err = debug("bpf", "ipcache", "get", to.Addr().String()); err != nil {
		return t, err
	}
	found := identityIn.FindSubmatch(text)
	if found == nil {
		return t, unknownForm("bpf ipcache get")
	}
	identity, err := strconv.ParseUint(string(found[1]), 10, 32)
	t.identity = uint32(identity)
	if err != nil {
		return t, err
	}
	if text, err = debug("bpf", "policy", "get", strconv.Itoa(endpoints[0].ID), "-o", "json"); err != nil {
		return t, err
	}
	// A table that was not understood would look like one that allows nothing. Each pod may send something.
	if json.Unmarshal(text, &t.entries) != nil ||
		!slices.ContainsFunc(t.entries, func(e entry) bool { return e.Key.TrafficDirection == egress }) ||
		slices.ContainsFunc(t.entries, func(e entry) bool {
			return e.Key.Prefixlen < keyBits || e.Key.Prefixlen > keyBits+protocolBits+portBits
		}) {
		return t, unknownForm("bpf policy get")
	}
	return t, nil
}

func unknownForm(command string) error {
	return errors.New("bastide does not understand what `cilium-dbg " + command + "` prints in this version")
}

// allows says whether any version of the datapath passes the packet. Older ones always look at the entries for any
// identity. Newer ones look at those for all ranges instead, unless they find nothing.
func (t tables) allows() bool {
	own := t.longest(t.identity)
	general := t.longest(anyIdentity)
	if passes(own, general) {
		return true
	}
	return t.identity>>24 == scopeOfRanges && passes(own, t.longest(aggregateWorld))
}

// passes lets the entry with the higher precedence decide. At the same one, a denial wins.
func passes(a, b *entry) bool {
	allows := func(e, other *entry) bool {
		return e != nil && !e.denies() && (other == nil || !other.denies() || e.Precedence > other.Precedence)
	}
	return allows(a, b) || allows(b, a)
}

func (e entry) denies() bool { return e.Flags&1 != 0 }

// longest is the most specific entry of an identity that matches the packet, or nil.
func (t tables) longest(identity uint32) (best *entry) {
	packet := tcp<<portBits | uint32(t.port)
	for i, e := range t.entries {
		k := e.Key
		differs := (uint32(k.Nexthdr)<<portBits | uint32(bits.ReverseBytes16(k.DestPortNetwork))) ^ packet
		if k.TrafficDirection == egress && k.Identity == identity &&
			differs>>(keyBits+protocolBits+portBits-k.Prefixlen) == 0 &&
			(best == nil || k.Prefixlen > best.Key.Prefixlen) {
			best = &t.entries[i]
		}
	}
	return best
}
