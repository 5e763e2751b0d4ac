package etcd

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
	"bastide/internal/talos/reach"
)

// Node is what one control plane node itself says of etcd.
type Node struct {
	Node    string
	Service string // state of its etcd service, and the last thing it said
	Phase   Phase
	Problem string // why it could not be asked, or does not answer

	MemberID uint64
	Leader   bool
	Learner  bool
	DBSize   int64         // bytes
	DBInUse  int64         // bytes
	Quota    int64         // bytes, as its process has it; only read during the alarm NOSPACE
	Errors   []string      // without the alarms
	Alarms   []string      // that its member raised, or that have no member; any of them stops all writes
	Members  []Member      // the membership in its own eyes
	Rejoin   advice.Advice // how to let it join again, if it does not become a voter by itself

	told     []alarm // of the whole cluster
	Empty    bool    // certain: it has never been part of any etcd cluster
	Left     bool    // its etcd was stopped, as after it left a cluster
	Lost     bool    // it runs and sees no leader
	Stale    bool    // its etcd does not run, and its disk has data of one
	stranded bool    // a learner that Talos does not promote any more

	Unconfigured bool // it is in maintenance mode
	Foreign      bool // its certificate authority is not the one in the secrets bundle
	CallFailed   bool // Talos answers, but a question about etcd has failed
}

// State describes etcd on the node: what is wrong, and the state of its service.
func (n Node) State() string {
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

// Member is one entry of a member list.
type Member struct {
	ID      uint64
	Name    string     // empty until it first started
	Peer    netip.Addr // where the other members reach it
	Learner bool
}

// Health is what all control plane nodes say of etcd.
type Health struct {
	Nodes   []Node // in the order of the estate
	Members quorum.Members
	// Split names what the nodes disagree on; empty if there is one cluster.
	Split string
	// Divided describes the clusters if there are several. Members are then those of one of them:
	// do not reckon a quorum from it.
	Divided string

	Implied bool // no node was asked, but Kubernetes answers, so there is a cluster
	// Unread is why no member could be read, although Kubernetes shows that etcd has a quorum.
	Unread string
}

// started is less than an API server writes when it first starts, and more than an unused etcd
// holds, in bytes.
const started = 128 << 10

// Blank says that no API server has ever written to etcd.
func (h Health) Blank() bool {
	held := int64(0)
	for _, n := range h.Nodes {
		held = max(held, n.DBInUse)
	}
	return held > 0 && held < started
}

func (h Health) Picture() string {
	if h.Divided != "" {
		return h.Divided
	}
	return h.Members.Picture()
}

// Votes says whether a node has a healthy voter in the one cluster.
func (h Health) Votes(node string) bool {
	m, _ := h.Members.On(node)
	return h.Split == "" && m.Voter && m.Healthy
}

// Bootstrapped says whether any node is part of an etcd cluster.
func (h Health) Bootstrapped() bool {
	return h.Implied || h.Unread != "" ||
		slices.ContainsFunc(h.Nodes, func(n Node) bool { return n.MemberID != 0 || len(n.Members) > 0 })
}

// Voters are the nodes with a voting member, sorted.
func (h Health) Voters() []string {
	var out []string
	for _, m := range h.Members {
		if m.Voter && m.Node != "" {
			out = append(out, m.Node)
		}
	}
	slices.Sort(out)
	return out
}

// Unlisted says that etcd runs and that no node could list its members.
func (h Health) Unlisted() bool { return h.Bootstrapped() && len(h.Members) == 0 }

// Assumed is the membership as the file wants it, with what the nodes say of themselves, for when
// no node lists members.
func (h Health) Assumed() quorum.Members {
	var out quorum.Members
	for _, n := range h.Nodes {
		out = append(out, quorum.Member{ID: n.MemberID, Name: n.Node, Node: n.Node, Voter: true, Leader: n.Leader,
			Healthy: n.MemberID != 0 && n.Problem == "" && len(n.Errors) == 0, Note: n.Problem})
	}
	return out
}

// Untouched says that etcd certainly never ran on any node. A node that does not answer makes it
// false.
func (h Health) Untouched() bool {
	return !slices.ContainsFunc(h.Nodes, func(n Node) bool { return !n.Empty })
}

// Describe says, in one line per node, what is wrong with etcd.
func (h Health) Describe() string {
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

// Health asks all control plane nodes except those that are off.
func (c *Client) Health(ctx context.Context, off ...string) Health {
	nodes := c.Reach.Voters()
	h := Health{Nodes: make([]Node, len(nodes))}
	var wg sync.WaitGroup
	for i, n := range nodes {
		if slices.Contains(off, n.Name) {
			h.Nodes[i] = Node{Node: n.Name, Problem: reach.MachineOff}
			continue
		}
		wg.Go(func() { h.Nodes[i] = c.askEtcd(ctx, n) })
	}
	wg.Wait()
	h.Members, h.Split = Membership(h.Nodes, c.Reach.At().Nodes)
	h.placeAlarms()
	if h.Divided = divided(h.Nodes); h.Divided != "" {
		h.Split = h.Divided
	}
	if c.Quorum != nil && ctx.Err() == nil { // an interrupted question has no answer
		c.Quorum(h.reading(time.Now()))
	}
	c.findShutOut(ctx, &h)
	return h
}

func (c *Client) askEtcd(ctx context.Context, n estate.Node) Node {
	out := Node{Node: n.Name}
	seen, s, err := c.Reach.Visit(ctx, n)
	switch seen.State {
	case reach.Ours:
	case reach.Maintenance:
		// Its disk may hold an old cluster's data, but nobody can bootstrap a node in
		// maintenance.
		out.Problem, out.Unconfigured = "it is in maintenance mode", true
		return out
	case reach.Foreign:
		out.Problem = "it belongs to another cluster, " + seen.Fingerprint
		out.Foreign = true
		return out
	default:
		out.Problem = "its Talos API does not answer: " + seen.Why
		out.Foreign = c.Reach.HasRejectedOurAuthority(n)
		return out
	}
	if err != nil {
		out.Problem = err.Error()
		return out
	}
	defer s.Close()
	readNode(ctx, s, &out)
	firstCallFailed := out.CallFailed && out.Service == ""
	out.Foreign = firstCallFailed && c.Reach.MayRejectOurAuthority(ctx, n)
	if slices.ContainsFunc(out.told, func(a alarm) bool { return a.name == quorum.NoSpace }) {
		out.Quota = readQuota(ctx, s)
	}
	return out
}

func readNode(ctx context.Context, s *reach.Session, out *Node) {
	v, err := ReadState(ctx, s)
	if err != nil {
		out.Problem = "its services could not be read: " + err.Error()
		out.CallFailed = true
		return
	}
	out.Service, out.Phase = v.Text, v.Phase
	if v.Phase != Running {
		// A stopped etcd does not list members. Whether it ever had some shows on its disk.
		out.Problem, out.Left = "etcd does not run", v.Phase == Left
		if slices.Contains([]Phase{Waiting, Joining, Decided, Failed}, v.Phase) {
			has, err := HasData(ctx, s)
			// Only a clear answer counts. Before Talos prepares etcd, the disk with its data may not be mounted.
			out.Empty, out.Stale = err == nil && !has && v.Phase == Joining, has
		}
		return
	}
	var status, alarms, members error
	var all sync.WaitGroup
	led, ignored := context.WithCancel(ctx)
	defer ignored()
	all.Go(func() {
		brief, cancel := briefly(ctx, s, v)
		defer cancel()
		if status = etcdStatus(brief, s, out); status != nil || out.Lost && !out.Learner {
			ignored() // without a leader etcd lets the other questions wait for long
		}
	})
	var raised []alarm
	all.Go(func() { raised, alarms = readAlarms(led, s) })
	var listed []Member
	all.Go(func() { listed, members = readMembers(led, s) })
	all.Wait()
	out.CallFailed = errors.Join(status, alarms, members) != nil
	switch {
	case status != nil:
		out.Problem = "etcd's status could not be read: " + status.Error()
		out.Stale, _ = HasData(ctx, s) // it may be between two starts
		return
	case out.Lost && !out.Learner:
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
	if out.stranded = out.Learner && restartedSinceJoining(ctx, s); out.stranded {
		out.Problem = "a learner that Talos does not promote any more, because the node restarted after it joined"
		return
	}
	if len(out.Errors) > 0 {
		out.Problem = strings.Join(out.Errors, "; ")
	}
}

func readMembers(ctx context.Context, s *reach.Session) ([]Member, error) {
	list, err := reach.Read(ctx, s, func(ctx context.Context) (*machine.EtcdMemberListResponse, error) {
		return s.Machine.EtcdMemberList(ctx, &machine.EtcdMemberListRequest{QueryLocal: true})
	})
	if err != nil {
		return nil, err
	}
	var out []Member
	for _, m := range list.GetMessages() {
		for _, e := range m.GetMembers() {
			out = append(out, Member{ID: e.GetId(), Name: e.GetHostname(), Peer: peer(e.GetPeerUrls()),
				Learner: e.GetIsLearner()})
		}
	}
	if len(out) == 0 {
		return nil, errors.New("it lists no members")
	}
	return out, nil
}

func etcdStatus(ctx context.Context, s *reach.Session, out *Node) error {
	st, err := reach.Ask(ctx, s, s.Machine.EtcdStatus)
	if err != nil {
		return err
	}
	for _, m := range st.GetMessages() {
		v := m.GetMemberStatus()
		out.MemberID = v.GetMemberId()
		out.Learner = v.GetIsLearner()
		out.DBSize = v.GetDbSize()
		out.DBInUse = v.GetDbSizeInUse()
		out.Errors, out.told = splitAlarms(v.GetErrors())
		out.Leader = v.GetLeader() == v.GetMemberId() && v.GetLeader() != 0
		if out.Lost = v.GetLeader() == 0; out.Lost {
			out.Errors = append(out.Errors, "it sees no leader")
		}
	}
	return nil
}

// ServiceOf describes etcd on the node of this name.
func ServiceOf(h Health, name string) string {
	for _, n := range h.Nodes {
		if n.Node == name {
			return n.State()
		}
	}
	return "no such node"
}
