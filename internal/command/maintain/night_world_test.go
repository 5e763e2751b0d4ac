package maintain

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
)

// memory is a folder or the bucket.
type memory struct {
	texts  sync.Map
	frozen atomic.Bool // the process was killed, so its writes do not happen
}

func (m *memory) AlertRecord(_ context.Context, name string) ([]byte, error) {
	stored, _ := m.texts.Load(name)
	text, _ := stored.([]byte)
	return text, nil
}

func (m *memory) KeepAlertRecord(_ context.Context, name string, text []byte) error {
	if !m.frozen.Load() {
		m.texts.Store(name, text)
	}
	return nil
}

type readOnly struct{ *memory }

func (readOnly) KeepAlertRecord(context.Context, string, []byte) error {
	return errors.New("access denied")
}

// content stands for what a step wants, or has.
type content struct {
	kind  blueprint.Kind
	value string
}

func (c content) Kind() blueprint.Kind { return c.kind }

func (c content) Attributes() []blueprint.Attribute {
	return []blueprint.Attribute{{Name: "content", Value: c.value, Mutable: blueprint.InPlace}}
}

// site is examples/private, and what is wrong with it.
type site struct {
	estate  *estate.Estate
	graph   *blueprint.Graph
	healthy map[string]plan.Observed
	workers []string

	now        time.Time
	off, deaf  map[string]bool // by worker; only the Talos API of a deaf one fails
	policyLost bool
	keyExpires bool // only an admin can read that
	keyUnread  bool // Secret Manager fails
	outage     bool // Scaleway's API fails
	fileBroken bool
	lock       *store.Lock // nil if it is free
}

func newSite(t *testing.T) site {
	e, err := estate.Load("../../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	g, err := session.Draft(e)
	if err != nil {
		t.Fatal(err)
	}
	s := site{estate: e, graph: g, healthy: map[string]plan.Observed{}, now: saturday}
	for i, step := range g.Steps {
		if slices.ContainsFunc(step.Spec.Attributes(), func(a blueprint.Attribute) bool { return a.Unknown != "" }) {
			g.Steps[i].Spec = content{kind: step.Kind}
		}
		s.healthy[step.ID] = plan.Observed{Step: step.ID, Spec: g.Steps[i].Spec, Status: "running", Settled: true, CloudID: step.ID}
	}
	for _, n := range e.Nodes() {
		if n.Role == estate.RoleWorker {
			s.workers = append(s.workers, n.Name)
		}
	}
	return s
}

const lostPolicy = "ValidatingAdmissionPolicyBinding bastide-tenants-pods: does not exist"

// status is what a role reads.
func (s *site) status(role alert.Role) *status.Status {
	v := &session.Survey{Estate: s.estate, Graph: s.graph, Live: plan.Live{Steps: maps.Clone(s.healthy)},
		Inventory: &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindVPC, Settled: true}}}}
	st := &status.Status{Survey: v, Endpoint: "https://172.16.0.3:6443"}
	for _, n := range s.estate.Nodes() {
		node := talos.NodeStatus{Name: n.Name, Role: n.Role, State: reach.Ours, Stage: "running", Version: s.estate.Talos.Version}
		if s.off[n.Name] || (s.deaf[n.Name] && role == alert.Admin) {
			node.State = reach.Unreachable
			node.Stage = ""
			node.Version = ""
		}
		if s.off[n.Name] {
			st.Off = append(st.Off, n.Name)
		}
		st.Nodes = append(st.Nodes, node)
		st.Kubernetes = append(st.Kubernetes, kube.Node{Name: n.Name, Ready: !s.off[n.Name], Schedulable: true})
		if n.Role == estate.RoleControlPlane {
			st.ControlPlane.Nodes = append(st.ControlPlane.Nodes, diagnosis.Node{Name: n.Name, Condition: diagnosis.Voting})
		}
	}
	if s.policyLost {
		id := blueprint.ID(blueprint.KindAddOn, estate.TenantsName)
		v.Live.Steps[id] = plan.Observed{Step: id, Spec: content{blueprint.KindAddOn, "less"}, Settled: true, Detail: plan.Notes(lostPolicy)}
	}
	switch {
	case role != alert.Admin:
	case s.keyUnread:
		st.Gaps.DoubtCauses(problem.Expired)
	case s.keyExpires:
		st.AddExpiries(status.Expiry{What: "API key of storage", At: time.Now().Add(time.Hour), Early: 24 * time.Hour})
	}
	return st
}

// read stands for the calls of a reading. The verdict is that of the real code.
func (s *site) read(role alert.Role) func(context.Context, *round.Round) error {
	return func(_ context.Context, r *round.Round) error {
		r.Origins.Role = role
		r.Rights = 0
		if role == alert.Admin {
			r.Rights = round.AllRights
		}
		r.Now = time.Now()
		if s.outage {
			return errors.New("503")
		}
		var lock lockReading
		if s.lock != nil {
			lock.held = &store.State{Lock: *s.lock}
			lock.held.Life = "2m"
			lock.held.Expires = s.now.Add(2 * time.Minute)
		}
		judge(r, s.status(role), lock, func() lockReading { return lock })
		return nil
	}
}

// problems has the severity, name and subject of each alert that is true, and says whether a role can see it now.
func (s *site) problems(role alert.Role) map[string]bool {
	all := map[string]bool{}
	add := func(exists bool, name string, visible bool) {
		if exists {
			all["warning "+name] = visible
		}
	}
	reads := !s.outage && !s.fileBroken
	add(s.fileBroken, "file-broken the file", true)
	add(s.outage, "status-unread reading the status", !s.fileBroken)
	add(s.policyLost, "differs-from-file add-on/tenants", reads)
	add(s.keyExpires, "expires-soon API key of storage", reads && role == alert.Admin && !s.keyUnread)
	add(s.lock != nil && s.now.Sub(s.lock.Acquired) >= 2*time.Hour, "lock-held the lock", reads)
	for _, w := range s.workers {
		excused := s.lock != nil && s.now.Sub(s.lock.Changing.Nodes[w]) < time.Hour
		add(s.off[w] || s.deaf[w], "node-down "+w, reads && !excused && (s.off[w] || role == alert.Admin))
	}
	return all
}
