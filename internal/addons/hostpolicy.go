package addons

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/estate/firewall"
	"bastide/internal/outcome"
)

// hostPolicy is a part of a CiliumClusterwideNetworkPolicy that is about nodes.
type hostPolicy struct {
	NodeSelector      *metav1.LabelSelector
	Ingress           []ingress
	EnableDefaultDeny struct{ Ingress *bool }
}

type ingress struct {
	FromEntities             []string
	FromCIDR                 []string
	FromCIDRSet              []struct{ CIDR string }
	FromEndpoints, FromNodes []any
	ToPorts                  []struct {
		Ports []struct {
			Port, Protocol string
			EndPort        int
		}
	}
}

func hostPolicies(all []addOn) ([]hostPolicy, error) {
	var out []hostPolicy
	for _, a := range all {
		for _, o := range a.objects {
			if o.GetKind() != "CiliumClusterwideNetworkPolicy" {
				continue
			}
			var policy struct {
				Spec  hostPolicy
				Specs []hostPolicy
			}
			text, err := json.Marshal(o.Object)
			if err == nil { // k8s: says that a label comes from Kubernetes, as all of a node do
				err = json.Unmarshal([]byte(strings.ReplaceAll(string(text), `"k8s:`, `"`)), &policy)
			}
			if err != nil {
				return nil, outcome.Refuse("Cilium would refuse "+object.RefOf(o).String(), err.Error(),
					"correct the add-on "+a.name)
			}
			for _, p := range append(policy.Specs, policy.Spec) {
				if p.NodeSelector != nil {
					out = append(out, p)
				}
			}
		}
	}
	return out, nil
}

// checkHostPolicies refuses policies that would cut a node off. The first one for a node shuts all
// ports that none names.
func checkHostPolicies(e *estate.Estate, policies []hostPolicy) error {
	at, known := map[string]netip.Addr{}, labels.Set{constants.LabelNodeRoleControlPlane: "", cilium.PoolLabel: ""}
	for _, n := range e.Nodes() {
		at[n.Name] = e.NodeRange().Addr() // any address: the table leaves out nodes without one
		known = labels.Merge(known, n.Labels)
	}
	done := map[string]bool{}
	for _, n := range e.Nodes() {
		if done[n.Pool] {
			continue
		}
		done[n.Pool] = true
		var open []ingress
		shut := false
		for _, p := range policies {
			if p.selects(n, known) {
				open = append(open, p.Ingress...)
				shut = shut || len(p.Ingress) > 0 && (p.EnableDefaultDeny.Ingress == nil || *p.EnableDefaultDeny.Ingress)
			}
		}
		if missing := closed(e, firewall.Rules(e, n.Pool, at), open); shut && len(missing) > 0 {
			return outcome.Refuse("your CiliumClusterwideNetworkPolicies would cut off nodes of the pool "+n.Pool,
				"they do not let in "+strings.Join(missing, ", "),
				"add these ports to their ingress: other nodes are `fromEntities: [remote-node]`, pods `fromEntities: [cluster]`, "+
					"and admins and nodes that are still joining `fromCIDR`")
		}
	}
	return nil
}

// selects says whether a policy is for a node. Programs in the cluster add labels that the file
// does not know, so the node may have any of those.
func (p hostPolicy) selects(n estate.Node, known labels.Set) bool {
	selector, err := metav1.LabelSelectorAsSelector(p.NodeSelector)
	if err != nil {
		return true
	}
	own := labels.Merge(n.Labels, nil)
	if n.Role == estate.RoleControlPlane {
		own[constants.LabelNodeRoleControlPlane] = ""
	}
	if n.Metal != nil {
		own[cilium.PoolLabel] = n.Pool
	}
	requirements, _ := selector.Requirements()
	return !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return known.Has(r.Key()) && !r.Matches(own) })
}

// closed lists what a node needs and no rule lets in.
func closed(e *estate.Estate, needs []firewall.Rule, open []ingress) []string {
	var out []string
	for _, need := range needs {
		if slices.Contains([]string{"http", "https", "node-ports", "ping"}, need.Name) {
			continue // for users of the cluster
		}
		from := []string{otherNodes}
		if need.Pods {
			from = append(from, clusterPods)
		}
		if need.Name != "kubelet" && !strings.HasPrefix(need.Name, "cilium-") {
			from = append(from, outsideCluster) // as Cilium sees admins, and nodes that are joining
		}
		for port := need.First; port <= need.Last; port++ {
			lacks := slices.DeleteFunc(slices.Clone(from), func(who string) bool {
				return slices.ContainsFunc(open, func(r ingress) bool { return r.opens(need.Protocol, port) && r.admits(e, who) })
			})
			if len(lacks) > 0 {
				out = append(out, fmt.Sprintf("%s %d (%s) from %s", strings.ToUpper(need.Protocol), port, need.Name, strings.Join(lacks, " and ")))
			}
		}
	}
	return out
}

func (r ingress) opens(protocol string, port int) bool {
	for _, to := range r.ToPorts {
		for _, p := range to.Ports {
			first, _ := strconv.Atoi(p.Port)
			if (p.Protocol == "" || p.Protocol == "ANY" || strings.EqualFold(p.Protocol, protocol)) &&
				(p.Port == "0" || first <= port && port <= max(first, p.EndPort)) {
				return true
			}
		}
	}
	return len(r.ToPorts) == 0
}

// Who comes in, in the words of a message.
const (
	otherNodes     = "other nodes"
	clusterPods    = "pods"
	outsideCluster = "outside the cluster"
)

// entities are Cilium's words for who comes in.
var entities = map[string][]string{
	otherNodes:     {"all", "cluster", "remote-node", "kube-apiserver"},
	clusterPods:    {"all", "cluster"},
	outsideCluster: {"all", "world", "world-ipv4"},
}

func (r ingress) admits(e *estate.Estate, who string) bool {
	ranges := slices.Clone(r.FromCIDR)
	for _, set := range r.FromCIDRSet {
		ranges = append(ranges, set.CIDR)
	}
	if len(r.FromEntities)+len(ranges)+len(r.FromEndpoints)+len(r.FromNodes) == 0 {
		return len(r.ToPorts) > 0 // an empty rule lets nobody in
	}
	if slices.ContainsFunc(r.FromEntities, func(name string) bool { return slices.Contains(entities[who], name) }) {
		return true
	}
	switch who {
	case otherNodes:
		return len(r.FromNodes) > 0
	case clusterPods:
		return len(r.FromEndpoints) > 0
	}
	return slices.ContainsFunc(ranges, func(text string) bool {
		from, err := netip.ParsePrefix(text)
		return err == nil && from.Overlaps(e.NodeRange())
	})
}
