package tenant

import (
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

var database = netip.MustParseAddrPort("172.16.0.5:5432")

// load adds lines to a file. Its pool is called a.
func load(t *testing.T, public bool, lines string) *estate.Estate {
	t.Helper()
	text, err := os.ReadFile("../testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file := string(text) + "pools: [{name: a, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor]}]\n" + lines + "\n"
	if !public {
		file = strings.Replace(file, "mode: public", "cidr: 172.16.0.0/22", 1) + "services: {postgres: {type: DB-DEV-S, users: [{name: app}]}}\n"
	}
	e, err := estate.Parse("estate.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

const (
	twoTenants = "tenants: {pools: [a], namespaces: [{name: acme}, {name: beta}]"
	edge       = "\nedge: {pools: [a], hosts: [{name: app.example.org}]}"
)

// A flow is FROM>TO:PORT, in TCP unless it ends with /udp. Each end is an address, one of Cilium's entities, dns, or
// the namespace of a pod. Namespaces that begin with "hand" have the label and are not in the file.
var flowTables = []struct {
	name         string
	public       bool
	lines        string
	open, closed string
}{
	{"defaults", false, twoTenants + "}",
		`acme>acme:80 acme>dns:53 acme>dns:53/udp acme>203.0.113.9:443 acme>8.8.8.8:53/udp acme>203.0.113.9:6443 host>acme:80
		hand>dns:53/udp hand>203.0.113.9:443 host>hand:80 web>web:80 web>172.16.0.5:5432 web>host:10250`,
		`acme>beta:80 acme>hand:80 hand>acme:80 hand>hand2:80 acme>web:80 hand>web:80 web>acme:80 web>hand:80 acme>kube-system:53 acme>dns:9153 acme>dns:52/udp
		acme>host:10250 acme>remote-node:50000 acme>kube-apiserver:6443 hand>kube-apiserver:6443 acme>ingress:80 acme>unmanaged:80 acme>health:4240
		acme>172.16.0.5:5432 hand>172.16.0.5:5432 acme>172.16.0.30:50000 acme>10.1.0.1:80 acme>100.64.0.1:80 acme>192.168.0.1:80 acme>203.0.113.9:50000
		acme>169.254.42.42:80 hand>169.254.42.42:80 acme>fd00:42::42:80 acme>169.254.116.108:53/udp
		remote-node>acme:80 kube-apiserver>acme:80 203.0.113.9>acme:80 172.16.0.30>hand:80 ingress>acme:80 bastide-edge>acme:80 dns>acme:80`},
	{"no listed tenant", false, "tenants: {pools: [a]}", "hand>dns:53 hand>203.0.113.9:80", "hand>web:80 web>hand:80 hand>hand2:80 hand>host:80"},
	{"for one", false, `tenants: {pools: [a], namespaces: [{name: beta}, {name: acme, allowFrom: [watch], allow: [{to: database}, {to: kubernetes},
  {namespace: web, ports: [80, 81, 65535]}, {namespace: beta, ports: [1]}, {namespace: shared}]}]}`,
		`acme>172.16.0.5:5432 acme>kube-apiserver:6443 acme>web:80 acme>web:81 acme>web:65535 acme>beta:1 acme>shared:9/udp watch>acme:9090`,
		`acme>172.16.0.5:5433 acme>172.16.0.5:5432/udp acme>172.16.0.6:5432 acme>kube-apiserver:50000 acme>kube-apiserver:2379 acme>host:6443 acme>remote-node:10250
		acme>web:79 acme>web:82 acme>web:80/udp acme>beta:2 beta>acme:1 web>acme:80 watch>beta:9090 acme>watch:80
		beta>172.16.0.5:5432 beta>kube-apiserver:6443 hand>172.16.0.5:5432 beta>web:80 hand>beta:1`},
	{"for all", false, twoTenants + ", allowFrom: [watch], allow: [{to: database}, {namespace: beta, ports: [80]}]}",
		"hand>172.16.0.5:5432 beta>172.16.0.5:5432 acme>beta:80 hand>beta:80 beta>beta:81 watch>hand:80 watch>acme:80",
		"acme>beta:81 hand>beta:81 web>beta:80 beta>acme:80 hand>acme:80"},
	{"ranges", false,
		twoTenants + `, internet: false, allow: [{cidr: 0.0.0.0/0, ports: [443]}, {cidr: 172.16.0.0/22, ports: [25]}, {cidr: 172.16.1.0/24},
  {cidr: 172.16.1.9/32, ports: [50000]}, {cidr: 203.0.113.0/24, ports: [53], protocol: udp}, {cidr: 169.0.0.0/8}]}`,
		`acme>8.8.8.8:443 acme>203.0.113.9:443 acme>203.0.113.9:53/udp acme>172.16.0.9:25 acme>172.16.1.1:99 acme>172.16.1.9:99 acme>172.16.1.9:50000 acme>169.1.0.1:80 acme>dns:53`,
		`acme>8.8.8.8:80 acme>8.8.8.8:53/udp acme>172.16.0.9:443 acme>10.0.0.1:443 acme>172.16.0.9:26 acme>172.16.4.1:25 acme>172.16.1.1:50000 acme>remote-node:25
		acme>169.254.42.42:443 acme>169.254.42.42:80`},
	{"internet for one", false, "tenants: {pools: [a], internet: false, namespaces: [{name: acme, internet: true}, {name: beta}]}",
		"acme>8.8.8.8:443", "beta>8.8.8.8:443 hand>8.8.8.8:443 beta>203.0.113.9:80"},
	{"a private edge", false, "tenants: {pools: [a], namespaces: [{name: acme, allow: [{to: edge}]}]}" + edge,
		"bastide-edge>acme:80 bastide-edge>hand:80 acme>bastide-edge:443",
		"remote-node>acme:80 ingress>acme:80 acme>bastide-edge:8089 hand>bastide-edge:443"},
	{"Cilium's edge", false, twoTenants + "}\nedge: {proxy: cilium, hosts: [{name: app.example.org}]}", "ingress>acme:80 ingress>hand:80",
		"bastide-edge>acme:80"},
	{"a public edge", true, "tenants: {pools: [a], namespaces: [{name: acme, allow: [{to: edge}]}]}" + edge,
		"remote-node>acme:80 remote-node>hand:80 host>acme:80 acme>remote-node:443 acme>host:80 acme>203.0.113.9:443",
		"hand>remote-node:443 acme>remote-node:10250 acme>kube-apiserver:6443 acme>203.0.113.9:50000 acme>203.0.113.9:6443 203.0.113.9>acme:80"},
}

// end is one side of a flow, as Cilium knows it.
type end struct {
	labels   map[string]string
	entities []string
	address  netip.Addr
}

func endOf(e *estate.Estate, name string) end {
	if at, err := netip.ParseAddr(name); err == nil {
		return end{entities: []string{"world"}, address: at}
	}
	switch name {
	case "host", "remote-node", "ingress", "health", "unmanaged":
		return end{entities: []string{name}}
	case "kube-apiserver":
		return end{entities: []string{name, "remote-node"}}
	case "dns":
		return end{labels: map[string]string{namespaceKey: "kube-system", "k8s:k8s-app": "kube-dns"}}
	}
	pod := end{labels: map[string]string{namespaceKey: name}}
	if strings.HasPrefix(name, "hand") || slices.Contains(e.Tenants.Names(), name) {
		pod.labels[tenantKey] = ""
	}
	return pod
}

func (d end) selectedBy(s selector) bool {
	return d.labels != nil && !slices.ContainsFunc(s.All, func(r metav1.LabelSelectorRequirement) bool {
		value, has := d.labels[r.Key]
		matches := has && (len(r.Values) == 0 || slices.Contains(r.Values, value))
		return matches != (r.Operator == metav1.LabelSelectorOpIn || r.Operator == metav1.LabelSelectorOpExists)
	})
}

func (d end) matches(r egress, p port) bool {
	has := func(r netip.Prefix) bool { return r.Contains(d.address) }
	peer := slices.ContainsFunc(r.Pods, d.selectedBy) ||
		slices.ContainsFunc(r.Entities, func(name string) bool { return slices.Contains(d.entities, name) }) ||
		slices.ContainsFunc(r.Ranges, func(s cidrSet) bool { return has(s.CIDR) && !slices.ContainsFunc(s.Except, has) })
	return peer && r.ICMP == nil && (r.Ports == nil || slices.ContainsFunc(r.Ports, func(some portRule) bool {
		return slices.ContainsFunc(some.Ports, func(x portRange) bool {
			first, _ := strconv.Atoi(x.First)
			return x.Protocol == p.protocol && (first == 0 || (first <= p.number && p.number <= max(first, x.Last)))
		})
	}))
}

// passes is Cilium's verdict: a denial wins, and a pod that a policy selects needs a rule that allows. With
// wide, each tenant has a NetworkPolicy that allows everything.
func passes(all []ciliumPolicy, from, to end, p port, wide bool) bool {
	var confined, allowed [2]bool
	out := func(r egress) bool { return to.matches(r, p) }
	into := func(r ingress) bool { return from.matches(egress{Pods: r.Pods, Entities: r.Entities}, p) }
	for _, policy := range all {
		s := policy.Spec
		if from.selectedBy(s.Subject) {
			if slices.ContainsFunc(s.EgressDeny, out) {
				return false
			}
			confined[0] = true
			allowed[0] = allowed[0] || slices.ContainsFunc(s.Egress, out)
		}
		if to.selectedBy(s.Subject) {
			if slices.ContainsFunc(s.IngressDeny, into) {
				return false
			}
			confined[1] = true
			allowed[1] = allowed[1] || slices.ContainsFunc(s.Ingress, into)
		}
	}
	return wide || confined == allowed
}

func parseFlow(flow string) (from, to string, p port) {
	from, to, _ = strings.Cut(flow, ">")
	colon := strings.LastIndex(to, ":")
	number, isUDP := strings.CutSuffix(to[colon+1:], "/udp")
	p.number, _ = strconv.Atoi(number)
	p.protocol = map[bool]string{false: tcp, true: udp}[isUDP]
	return from, to[:colon], p
}

func TestWhoReachesWhom(t *testing.T) {
	for _, c := range flowTables {
		e := load(t, c.public, c.lines)
		all := networkPolicies(e, database)
		for want, flows := range map[bool]string{true: c.open, false: c.closed} {
			for flow := range strings.FieldsSeq(flows) {
				from, to, p := parseFlow(flow)
				a := endOf(e, from)
				b := endOf(e, to)
				if passes(all, a, b, p, false) != want {
					t.Errorf("%s: %s is open: %t", c.name, flow, !want)
				}
				if to != "hand2" && passes(all, a, b, p, true) != want { // admission keeps such a policy from those two
					t.Errorf("%s: with a NetworkPolicy that allows everything, %s is open: %t", c.name, flow, !want)
				}
				if a.selectedBy(pods(ofTenant)) && b.address.IsValid() && p.protocol == tcp &&
					Reaches(e, from, database, netip.AddrPortFrom(b.address, uint16(p.number))) != want {
					t.Errorf("%s: Reaches is wrong about %s", c.name, flow)
				}
				if to == "web" && from != to && p.protocol == tcp && ReachesNamespace(e, from, to, p.number) != want {
					t.Errorf("%s: ReachesNamespace is wrong about %s", c.name, flow)
				}
			}
		}
	}
}

// A namespace that enters the file leaves one policy and gets another, in two writes.
func TestTheCommonPolicyAloneOpensOnlyDNS(t *testing.T) {
	e := load(t, false, twoTenants+"}")
	for flow := range strings.FieldsSeq(flowTables[0].closed + " acme>203.0.113.9:443") {
		if from, to, p := parseFlow(flow); passes(networkPolicies(e, database)[:1], endOf(e, from), endOf(e, to), p, false) {
			t.Errorf("%s is open", flow)
		}
	}
}

func TestClosed(t *testing.T) {
	e := load(t, false, "tenants: {pools: [a], internet: false, namespaces: [{name: acme, internet: true, allow: [{to: database}, {to: kubernetes}]}]}")
	for _, c := range []struct{ got, want []Way }{
		{Closed(e, "acme"), []Way{Nodes, PrivateNetwork, Metadata, OtherPods, OtherTenants}},
		{Closed(e, "hand"), []Way{Nodes, Kubernetes, PrivateNetwork, Database, Metadata, OtherPods, OtherTenants, Internet}},
		{Closed(load(t, true, "tenants: {pools: [a]}"), "hand"), []Way{Nodes, Kubernetes, Metadata, OtherPods, OtherTenants}},
		{Closed(load(t, true, ""), "hand"), nil},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("got %v, want %v", c.got, c.want)
		}
	}
}
