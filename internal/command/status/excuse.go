package status

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
)

const (
	// LongestChange is how long the change of one node excuses its problems.
	LongestChange = time.Hour
	// LongestRun is how long a lock may be held before that is a problem itself.
	LongestRun = 2 * time.Hour
)

// Excuse is what another run is changing now. The zero value excuses nothing.
type Excuse struct {
	Nodes      []string
	Kubernetes bool     // its programs restart, on one node after another
	Steps      []string // the steps in the run's plans
}

// ExcuseOf returns the changes that the locks announce, except overdue ones. A nil lock is not held.
func ExcuseOf(locks ...*store.State) (e Excuse) {
	for _, lock := range locks {
		if lock == nil {
			continue
		}

		changing := lock.Changing
		progress := !changing.Kubernetes.IsZero() && lock.Since(changing.Kubernetes) < LongestChange
		e.Kubernetes = e.Kubernetes || progress
		for node, since := range changing.Nodes {
			if lock.Since(since) < LongestChange {
				e.Nodes = append(e.Nodes, node)
				progress = true
			}
		}

		if progress || lock.Since(lock.Acquired) < LongestRun {
			e.Steps = append(e.Steps, changing.Steps...)
		}
	}

	slices.Sort(e.Nodes)
	e.Nodes = slices.Compact(e.Nodes)
	return e
}

// Any reports whether the excuse can cover any problem.
func (e Excuse) Any() bool { return len(e.Nodes) > 0 || e.Kubernetes || len(e.Steps) > 0 }

func (e Excuse) String() string {
	what := slices.Clone(e.Nodes)
	if e.Kubernetes {
		what = append(what, "the programs of Kubernetes")
	}
	return strings.Join(append(what, "the steps of its plan"), ", ")
}

// Upgrades reports whether the run's plans change the version of Talos or Kubernetes.
func (e Excuse) Upgrades() bool {
	return e.plans(blueprint.KindTalos, blueprint.KindKubernetes, blueprint.KindForm, blueprint.KindManifests)
}

// plans reports whether the run's plans include a step of one of the kinds.
func (e Excuse) plans(kinds ...blueprint.Kind) bool {
	return slices.ContainsFunc(e.Steps, func(id string) bool {
		kind, _, _ := strings.Cut(id, "/")
		return slices.Contains(kinds, blueprint.Kind(kind))
	})
}

// changes reports whether the run is changing all of the nodes. It returns false for an empty list.
func (e Excuse) changes(nodes ...string) bool {
	for _, node := range nodes {
		if !slices.Contains(e.Nodes, node) {
			return false
		}
	}
	return len(nodes) > 0
}

// Covers reports whether the run explains a problem of a status.
func (e Excuse) Covers(st *Status, p problem.Problem) bool {
	// A single control plane node takes the cluster with it when it reboots.
	controlPlane := st.nodesWith(estate.RoleControlPlane)
	single := len(controlPlane) == 1

	switch p.Cause {
	case problem.NodeGone, problem.NodeOff, problem.NodeSilent, problem.NodeUnfinished:
		return e.changes(p.Nodes...)
	case problem.NodeNotReady:
		return e.changes(p.Nodes...) || (e.Kubernetes && st.alive(p.Subject))
	case problem.NoWorker:
		return slices.ContainsFunc(st.applicationNodes(), func(node string) bool {
			return e.changes(node) || (e.Kubernetes && st.alive(node))
		})
	case problem.DNSDown: // its pods may wait for a node that is away
		return len(e.Nodes) > 0 && st.dnsOutage != nil && !st.dnsOutage.removed()
	case problem.WorkloadUnplaced:
		return len(e.Nodes) > 0
	case problem.HostUnserved:
		return e.coversOutage(st, p)
	case problem.MemberDown, problem.MemberBroken:
		return e.changes(append(st.notVoting(), p.Nodes...)...)
	case problem.NodesDown, problem.NodesSilent, problem.NoLeader:
		return single && e.changes(controlPlane...)
	case problem.APIDown:
		return single && (e.Kubernetes || e.changes(controlPlane...))
	case problem.StepRefused, problem.ResourceMissing, problem.DiffersFromFile:
		if len(p.Nodes) > 0 { // such a node is down
			return e.changes(p.Nodes...)
		}
		return slices.Contains(e.Steps, p.Subject) || e.changesStep(st, p.Subject)
	case problem.StepUnread, problem.StepWaiting: // pods wait for a node that is away
		return slices.Contains(e.Steps, p.Subject) || len(e.Nodes) > 0 || e.Kubernetes
	case problem.GitOpsStopped, problem.ApplicationStuck, problem.ApplicationDegraded, problem.ApplicationsUnread:
		return len(e.Nodes) > 0 || e.Kubernetes // Argo CD's own pods move too
	case problem.CheckFailed:
		i := slices.IndexFunc(st.Checks, func(c talos.Check) bool { return subjectOfCheck(c) == p.Subject })
		return i >= 0 && e.coversCheck(st.Checks[i])
	case problem.Leftover, problem.ReadingsDiffer, problem.PodLate, problem.ReadingFailed:
		return e.Any()
	}
	return false
}

// changesStep reports whether a step differs because the run is changing a node: the step belongs to that node, or
// lists nodes.
func (e Excuse) changesStep(st *Status, id string) bool {
	step, _ := st.Survey.Graph.Step(id)
	listsNodes := []blueprint.Kind{blueprint.KindKubernetesNodes, blueprint.KindEtcdMembers, blueprint.KindLBBackend,
		blueprint.KindDNSRecord}
	return e.changes(step.Node) || (len(e.Nodes) > 0 && slices.Contains(listsNodes, step.Kind))
}

// coversCheck reports whether the run explains a failed check. That includes a node that has not had its turn, because
// its versions and settings are still the old ones.
func (e Excuse) coversCheck(c talos.Check) bool {
	planned := slices.Contains(e.Steps, blueprint.ID(blueprint.KindTalos, c.Node)) ||
		slices.Contains(e.Steps, blueprint.ID(blueprint.KindMachine, c.Node))
	return e.changes(c.Node) || e.plans(blueprint.KindKubernetes) || planned
}

func subjectOfCheck(c talos.Check) string { return c.Node + ": " + c.Name }

// alive reports whether a node answers on the Talos API, or is Ready in Kubernetes.
func (st *Status) alive(node string) bool {
	answers := slices.ContainsFunc(st.Nodes, func(n talos.NodeStatus) bool {
		return n.Name == node && n.State == reach.Ours
	})
	return answers || slices.ContainsFunc(st.Kubernetes, func(n kube.Node) bool { return n.Name == node && n.Ready })
}

func (st *Status) nodesWith(role estate.Role) (nodes []string) {
	for _, n := range st.Nodes {
		if n.Role == role {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

func (st *Status) notVoting() (nodes []string) {
	for _, n := range st.ControlPlane.Nodes {
		if n.Condition != diagnosis.Voting {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// failedChecks returns the subjects of all failed checks, including those that the verdict omits while there are other
// problems.
func (st *Status) failedChecks() (subjects []string) {
	for _, c := range talos.Failed(st.Checks) {
		subjects = append(subjects, subjectOfCheck(c))
	}
	return subjects
}
