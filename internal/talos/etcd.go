package talos

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/quorum"
)

// EtcdNode is what one control plane node itself says of etcd.
type EtcdNode struct {
	Node    string
	Service string // state of its etcd service, and the last thing it said
	Problem string // why it could not be asked, or does not answer

	MemberID uint64
	Leader   bool
	Learner  bool
	DBSize   int64         // bytes
	DBInUse  int64         // bytes
	Quota    int64         // bytes, as its process has it; only read during the alarm NOSPACE
	Errors   []string      // without the alarms
	Alarms   []string      // that its member raised, or that have no member; any of them stops all writes
	Members  []EtcdMember  // the membership in its own eyes
	Rejoin   advice.Advice // how to let it join again, if it does not become a voter by itself

	told     []alarm // of the whole cluster
	empty    bool    // certain: it has never been part of any etcd cluster
	left     bool    // its etcd was stopped, as after it left a cluster
	lost     bool    // it runs and sees no leader
	stale    bool    // its etcd does not run, and its disk has data of one
	stranded bool    // a learner that Talos does not promote any more

	unconfigured bool // it is in maintenance mode
}

// State describes etcd on the node: what is wrong, and the state of its service.
func (n EtcdNode) State() string {
	switch {
	case n.Problem != "" && n.Service != "":
		return n.Problem + ", service " + n.Service
	case n.Problem != "":
		return n.Problem
	case n.Learner:
		return "a learner, service " + n.Service
	}
	return "service " + n.Service
}

// EtcdMember is one entry of a member list.
type EtcdMember struct {
	ID      uint64
	Name    string     // empty until it first started
	Peer    netip.Addr // where the other members reach it
	Learner bool
}

// EtcdHealth is what all control plane nodes say of etcd.
type EtcdHealth struct {
	Nodes   []EtcdNode // in the order of the estate
	Members quorum.Members
	// Split names what the nodes disagree on; empty if there is one cluster.
	Split string
	// Divided describes the clusters if there are several. Members are then those of one of them:
	// do not reckon a quorum from it.
	Divided string

	implied bool // no node was asked, but Kubernetes answers, so there is a cluster
}

// started is less than an API server writes when it first starts, and more than an unused etcd
// holds, in bytes.
const started = 128 << 10

// blank says that no API server has ever written to etcd.
func (h EtcdHealth) blank() bool {
	held := int64(0)
	for _, n := range h.Nodes {
		held = max(held, n.DBInUse)
	}
	return held > 0 && held < started
}

func (h EtcdHealth) Picture() string {
	if h.Divided != "" {
		return h.Divided
	}
	return h.Members.Picture()
}

// votes says whether a node has a healthy voter in the one cluster.
func (h EtcdHealth) votes(node string) bool {
	m, _ := h.Members.On(node)
	return h.Split == "" && m.Voter && m.Healthy
}

// Bootstrapped says whether any node is part of an etcd cluster.
func (h EtcdHealth) Bootstrapped() bool {
	return h.implied ||
		slices.ContainsFunc(h.Nodes, func(n EtcdNode) bool { return n.MemberID != 0 || len(n.Members) > 0 })
}

// Voters are the nodes with a voting member, sorted.
func (h EtcdHealth) Voters() []string {
	var out []string
	for _, m := range h.Members {
		if m.Voter && m.Node != "" {
			out = append(out, m.Node)
		}
	}
	slices.Sort(out)
	return out
}

// unlisted says that etcd runs and that no node could list its members.
func (h EtcdHealth) unlisted() bool { return h.Bootstrapped() && len(h.Members) == 0 }

// Assumed is the membership as the file wants it, with what the nodes say of themselves, for when
// no node lists members.
func (h EtcdHealth) Assumed() quorum.Members {
	var out quorum.Members
	for _, n := range h.Nodes {
		out = append(out, quorum.Member{ID: n.MemberID, Name: n.Node, Node: n.Node, Voter: true, Leader: n.Leader,
			Healthy: n.MemberID != 0 && n.Problem == "" && len(n.Errors) == 0, Note: n.Problem})
	}
	return out
}

// untouched says that etcd certainly never ran on any node. A node that does not answer makes it
// false.
func (h EtcdHealth) untouched() bool {
	return !slices.ContainsFunc(h.Nodes, func(n EtcdNode) bool { return !n.empty })
}

// Describe says, in one line per node, what is wrong with etcd.
func (h EtcdHealth) Describe() string {
	var lines []string
	for _, n := range h.Nodes {
		text := n.Node + ": etcd service " + n.Service
		if n.Problem != "" {
			text = n.Node + ": " + n.Problem
			if n.Service != "" {
				text += "; etcd service " + n.Service
			}
		}
		lines = append(lines, text)
	}
	return strings.Join(lines, "\n")
}

// EtcdHealth asks all control plane nodes except those that are off.
func (c *Cluster) EtcdHealth(ctx context.Context, off ...string) EtcdHealth {
	nodes := c.voters()
	h := EtcdHealth{Nodes: make([]EtcdNode, len(nodes))}
	var wg sync.WaitGroup
	for i, n := range nodes {
		if slices.Contains(off, n.Name) {
			h.Nodes[i] = EtcdNode{Node: n.Name, Problem: machineOff}
			continue
		}
		wg.Go(func() { h.Nodes[i] = c.askEtcd(ctx, n) })
	}
	wg.Wait()
	h.Members, h.Split = membership(h.Nodes, c.at().Nodes)
	h.placeAlarms()
	if h.Divided = divided(h.Nodes); h.Divided != "" {
		h.Split = h.Divided
	}
	if c.quorum != nil && ctx.Err() == nil { // an interrupted question has no answer
		c.quorum(h.reading(time.Now()))
	}
	c.findShutOut(ctx, &h)
	return h
}

func (c *Cluster) askEtcd(ctx context.Context, n estate.Node) EtcdNode {
	out := EtcdNode{Node: n.Name}
	seen, s, err := c.visit(ctx, n)
	switch seen.state {
	case Ours:
	case Maintenance:
		// Its disk may hold an old cluster's data, but nobody can bootstrap a node in
		// maintenance.
		out.Problem, out.unconfigured = "it is in maintenance mode", true
		return out
	case Foreign:
		out.Problem = "it belongs to another cluster, " + seen.fingerprint
		return out
	default:
		out.Problem = "its Talos API does not answer: " + seen.why
		return out
	}
	if err != nil {
		out.Problem = err.Error()
		return out
	}
	defer s.close()
	s.etcd(ctx, &out)
	if slices.ContainsFunc(out.told, func(a alarm) bool { return a.name == quorum.NoSpace }) {
		out.Quota = s.quota(ctx)
	}
	return out
}

func (s *session) etcd(ctx context.Context, out *EtcdNode) {
	v, err := s.service(ctx, "etcd")
	if err != nil {
		out.Problem = "its services could not be read: " + err.Error()
		return
	}
	out.Service = v.String()
	if v.state != "Running" {
		// A stopped etcd does not list members. Whether it ever had some shows on its disk.
		out.Problem, out.left = "etcd does not run", v.state == "Finished"
		if waiting(v.state) || v.state == "Failed" {
			has, err := s.hasData(ctx)
			// Only a clear answer counts. Before Talos prepares etcd, the disk with its data may not be mounted.
			out.empty, out.stale = err == nil && !has && v.state == "Preparing", has
		}
		return
	}
	var status, alarms, members error
	var all sync.WaitGroup
	led, ignored := context.WithCancel(ctx)
	defer ignored()
	all.Go(func() {
		brief, cancel := s.briefly(ctx, v)
		defer cancel()
		if status = s.etcdStatus(brief, out); status != nil || out.lost && !out.Learner {
			ignored() // without a leader etcd lets the other questions wait for long
		}
	})
	var raised []alarm
	all.Go(func() { raised, alarms = s.alarms(led) })
	var listed []EtcdMember
	all.Go(func() { listed, members = s.members(led) })
	all.Wait()
	switch {
	case status != nil:
		out.Problem = "etcd's status could not be read: " + status.Error()
		out.stale, _ = s.hasData(ctx) // it may be between two starts
		return
	case out.lost && !out.Learner:
		out.Problem = strings.Join(out.Errors, "; ")
		return
	case out.Learner: // tells its status but answers no other question
		out.Members = listed
	case alarms != nil:
		out.Problem = "etcd's status could not be read: alarms: " + alarms.Error()
		return
	case members != nil:
		out.Problem = "etcd does not answer: " + members.Error()
		return
	default:
		out.Members, out.told = listed, raised
	}
	if out.stranded = out.Learner && s.restartedSinceJoining(ctx); out.stranded {
		out.Problem = "a learner that Talos does not promote any more, because the node restarted after it joined"
		return
	}
	if len(out.Errors) > 0 {
		out.Problem = strings.Join(out.Errors, "; ")
	}
}

// waiting says that a service has not started its process yet.
func waiting(state string) bool {
	return slices.Contains([]string{"Preparing", "Waiting", "Initialized"}, state)
}

func (s *session) members(ctx context.Context) ([]EtcdMember, error) {
	list, err := read(ctx, s, func(ctx context.Context) (*machine.EtcdMemberListResponse, error) {
		return s.machine.EtcdMemberList(ctx, &machine.EtcdMemberListRequest{QueryLocal: true})
	})
	if err != nil {
		return nil, err
	}
	var out []EtcdMember
	for _, m := range list.GetMessages() {
		for _, e := range m.GetMembers() {
			out = append(out, EtcdMember{ID: e.GetId(), Name: e.GetHostname(), Peer: peer(e.GetPeerUrls()), Learner: e.GetIsLearner()})
		}
	}
	if len(out) == 0 {
		return nil, errors.New("it lists no members")
	}
	return out, nil
}

func (s *session) etcdStatus(ctx context.Context, out *EtcdNode) error {
	st, err := ask(ctx, s, s.machine.EtcdStatus)
	if err != nil {
		return err
	}
	for _, m := range st.GetMessages() {
		v := m.GetMemberStatus()
		out.MemberID, out.Learner = v.GetMemberId(), v.GetIsLearner()
		out.DBSize = v.GetDbSize()
		out.DBInUse = v.GetDbSizeInUse()
		out.Errors, out.told = splitAlarms(v.GetErrors())
		out.Leader = v.GetLeader() == v.GetMemberId() && v.GetLeader() != 0
		if out.lost = v.GetLeader() == 0; out.lost {
			out.Errors = append(out.Errors, "it sees no leader")
		}
	}
	return nil
}
