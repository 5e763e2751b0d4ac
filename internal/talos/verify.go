package talos

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// Check is one comparison of a running node with the file.
type Check struct {
	Node string        `json:"node"`
	Name string        `json:"name"`
	OK   bool          `json:"ok"`
	Want string        `json:"want"`
	Have string        `json:"have"`
	Fix  advice.Advice `json:"fix,omitzero"` // what to do when it is not OK

	// Pending is for what the user has to complete, because up does not. It is no failure.
	Pending bool `json:"pending,omitempty"`

	About  Topic `json:"-"`
	Port   int   `json:"-"` // the port of the node, if the check is about BalancerPort
	Unread bool  `json:"-"` // the node could not be read, so Have is the reason and not a value

	passing   bool // it is not OK and may come right by itself, as while a node restarts
	elsewhere bool
}

// Topic says what a check compares, for the code that treats some checks in their own way.
type Topic int

const (
	OtherTopic        Topic = iota
	TalosVersion            // the version that the node runs
	Schematic               // the extensions in the node's image
	KubernetesVersion       // the version of the node's kubelet
	Balancer                // the load balancer of the control plane as a whole
	BalancerPort            // the load balancer's way to one port of one node
)

// Own says that only the checks show this. plan and status show the others in their own way.
func (c Check) Own() bool { return !c.elsewhere }

// Verify checks the running nodes: it does not trust that applying was enough. gateway is the
// gateway's public address. A node that cannot be read fails a check. What a restart could
// explain is checked again for a while. Nodes that are off are named in off.
// Kubernetes takes about 40 seconds to notice a dead node, so its word can still pass within that time.
func (c *Cluster) Verify(ctx context.Context, gateway netip.Addr, off ...string) []Check {
	var checks []Check
	_ = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		seen := c.verify(ctx, gateway, off, nil)
		if ctx.Err() != nil && checks != nil {
			return false, nil
		}
		checks = seen
		if slices.ContainsFunc(checks, func(k Check) bool { return k.passing && !k.OK }) {
			return false, nil
		}
		return true, nil
	}, func(time.Duration) error { return nil })
	return checks
}

// verify checks once. It asks nodes, etcd and Kubernetes unless their answers are given.
func (c *Cluster) verify(ctx context.Context, gateway netip.Addr, off []string, seen *Seen) []Check {
	verifiers := make([]*verifier, len(c.nodes))
	var kube []kube.Node
	var kubeErr error
	var health etcd.Health
	var others sync.WaitGroup
	if seen != nil {
		kube, health = seen.known, seen.health
	} else {
		others.Go(func() { kube, kubeErr = c.Reach.KubernetesNodes(ctx) })
		others.Go(func() { health = c.Etcd().Health(ctx, off...) })
	}
	reach.Each(len(c.nodes), reach.AtOnce, func(i int) {
		verifiers[i] = &verifier{c: c, node: c.nodes[i], gateway: gateway, unchanged: seen != nil}
		var before *sight
		if seen != nil {
			before = &seen.sights[i]
		}
		if !c.Dead.Has(c.nodes[i].Name) {
			verifiers[i].all(ctx, slices.Contains(off, c.nodes[i].Name), before)
		}
	})
	others.Wait()
	var checks []Check
	for _, v := range verifiers {
		if c.Dead.Has(v.node.Name) { // Behind names it
			continue
		}
		v.kubernetes(kube, kubeErr)
		if v.node.Role == estate.RoleControlPlane {
			v.etcd(health)
		}
		for i, k := range v.checks {
			v.checks[i].Pending = k.Pending || v.node.Frozen && !k.OK
			v.checks[i].passing = k.passing && !v.node.Frozen
		}
		checks = append(checks, v.checks...)
	}
	return checks
}

// Failed are the failed checks that up should have corrected.
func Failed(checks []Check) []Check {
	var out []Check
	for _, c := range checks {
		if !c.OK && !c.Pending {
			out = append(out, c)
		}
	}
	return out
}

type verifier struct {
	c         *Cluster
	node      estate.Node
	gateway   netip.Addr
	unchanged bool // since Observe
	checks    []Check
}

func (v *verifier) add(name string, ok bool, want, have string, fix advice.Advice) *Check {
	if ok {
		fix = advice.Advice{}
	}
	v.checks = append(v.checks, Check{Node: v.node.Name, Name: name, OK: ok, Want: want, Have: have, Fix: fix,
		About: topicOfCheck[name]})
	return &v.checks[len(v.checks)-1]
}

func (v *verifier) unread(name, want string, err error) *Check {
	c := v.add(name, false, want, "could not be read: "+err.Error(), advice.Say("repair the node, then check again"))
	c.Unread = true
	c.passing = true
	return c
}

// all checks a node. It asks the node, unless an earlier look has all answers.
func (v *verifier) all(ctx context.Context, off bool, before *sight) {
	if off {
		v.add("cluster", false, v.c.Reach.User().Fingerprint(), reach.MachineOff,
			advice.Sayf("switch it on with `%s`", advice.Up())).elsewhere = true
		return
	}
	if before != nil && before.checked != nil {
		if v.identity(before.contact) {
			v.judge(before.checked)
		}
		return
	}
	seen, s, err := v.c.Reach.Visit(ctx, v.node)
	if !v.identity(seen) {
		return
	}
	if err != nil {
		v.unread("Talos API", "answers", err)
		return
	}
	defer s.Close()
	v.judge(readChecked(ctx, s))
	v.userVolumes(ctx, s)
}

// identity checks a node's certificate, and says whether the node is ours.
func (v *verifier) identity(seen reach.Contact) bool {
	same := v.add("cluster", seen.State == reach.Ours, v.c.Reach.User().Fingerprint(), identity(seen),
		advice.Say("use the secrets bundle of this cluster"))
	same.elsewhere, same.passing = true, seen.State != reach.Foreign
	if !same.OK {
		return false
	}
	if !v.c.estate.Public() {
		named := seen.Leaf.VerifyHostname(v.gateway.String())
		// A worker serves its old certificate until a control plane node has signed the next.
		v.add("certificate holds the gateway's address", named == nil, v.gateway.String(), certificateNames(seen),
			v.unsigned()).passing = true
	}
	return true
}

func (v *verifier) judge(got *checked) {
	for _, check := range []func(*checked){v.version, v.schematic, v.configuration, v.ephemeral, v.nodeIP, v.discovery} {
		check(got)
	}
}

// unsigned is what to do about a certificate without the gateway's address.
func (v *verifier) unsigned() advice.Advice {
	return advice.Sayf("run `%s`, which adds the address to machine.certSANs; if it finds nothing to change, the "+
		"node got no new certificate: `%s` says why (a worker needs a control plane node on port 50001), "+
		"and `%s` makes it ask again",
		advice.Up(), v.c.Reach.Talosctl(v.node.Name, "logs", "controller-runtime"),
		advice.Bastide("node", "reboot", advice.Env, v.node.Name))
}

func identity(seen reach.Contact) string {
	if seen.Fingerprint != "" {
		return seen.Fingerprint
	}
	return strings.TrimSpace(string(seen.State) + " " + seen.Why)
}

func certificateNames(seen reach.Contact) string {
	var out []string
	for _, ip := range seen.Leaf.IPAddresses {
		out = append(out, ip.String())
	}
	return strings.Join(append(out, seen.Leaf.DNSNames...), " ")
}

func (v *verifier) kubernetes(nodes []kube.Node, err error) {
	version := "v" + v.c.estate.Kubernetes.Version
	address := v.c.Reach.At().Nodes[v.node.Name].String()
	if err != nil {
		v.unread("Kubernetes node", "Ready", err).elsewhere = true
		return
	}
	i := slices.IndexFunc(nodes, func(n kube.Node) bool { return n.Name == v.node.Name })
	if i < 0 {
		joined := v.add("Kubernetes node", false, "Ready", "it has not joined",
			advice.Sayf("look at its kubelet with `%s`", v.c.Reach.Talosctl(v.node.Name, "logs", "kubelet")))
		joined.passing, joined.elsewhere = true, true
		return
	}
	n := nodes[i]
	have := "Ready"
	if !n.Ready {
		have = "not Ready " + n.Why
	}
	ready := v.add("Kubernetes node", n.Ready, "Ready", have,
		advice.Sayf("look at it with `%s`", advice.Kubectl("describe", "node", n.Name)))
	ready.passing, ready.elsewhere = true, true
	// A kubelet reports its version some seconds after it started.
	fix := advice.Sayf("look at its kubelet with `%s`", v.c.Reach.Talosctl(v.node.Name, "service", "kubelet"))
	if config.EarlierMinor(n.KubeletVersion, version) {
		fix = advice.Sayf("run `%s`", advice.Bastide("upgrade", advice.Env))
	}
	runs := v.add(kubernetesCheck, n.KubeletVersion == version, version, n.KubeletVersion, fix)
	runs.passing, runs.elsewhere = true, config.EarlierMinor(n.KubeletVersion, version) // its configuration shows that too
	v.add("Kubernetes address", slices.Equal(n.InternalIPs, []string{address}), address, strings.Join(n.InternalIPs, " "),
		advice.Sayf("run `%s`: machine.kubelet.nodeIP.validSubnets binds the kubelet", advice.Up()))
	// Kubernetes never changes the ID. Without one, the cloud controller finds the server by its name.
	wantID := v.c.Reach.At().Instances[n.Name]
	haveID := n.Object.Spec.ProviderID
	if v.c.estate.Addons.CloudController.On() && wantID != "" && haveID != "" {
		id := v.add("Kubernetes provider ID", haveID == wantID, wantID, haveID,
			advice.Sayf("run `%s`, then `%s`: the cloud controller takes the node for another server, and may "+
				"delete it", advice.Kubectl("delete", "node", n.Name),
				v.c.Reach.Talosctl(n.Name, "service", "kubelet", "restart")))
		if v.c.registrar.stale(n) {
			id.Fix = advice.Run(advice.Up(), "registers the node's new server")
		}
	}
	if v.node.Role == estate.RoleWorker {
		have := "as in the file"
		differs := v.c.relabelling(n).patch() != nil
		if differs {
			have = "not as in the file"
		}
		same := v.add("labels and taints", !differs, "as in the file", have,
			advice.Sayf("run `%s`", advice.Up()))
		same.passing, same.elsewhere = true, true // Talos writes them too, and may be a moment behind
	}
}

func (v *verifier) etcd(h etcd.Health) {
	have := etcd.ServiceOf(h, v.node.Name)
	if h.Split != "" {
		have = h.Split
	}
	votes := v.add("etcd voter", h.Votes(v.node.Name), "a healthy voter", have,
		advice.Sayf("look at it with `%s`", v.c.Reach.Talosctl(v.node.Name, "logs", "etcd")))
	votes.passing, votes.elsewhere = true, true
}
