package restore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/restored"
	"bastide/internal/backup/source"
	"bastide/internal/command/up"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
)

// model lets the phases of up and restore run in a world. It is their user too, and agrees to everything.
type model struct {
	world
	bad              map[int]string // why a snapshot is bad, by its index
	bucketFails      bool
	badDump, badUndo bool
	unreadAddOn      string // its manifest has a mistake
	parts            []store.PartRestore
	result           Restored
	unsaved          bool // restore gets --no-last-snapshot

	kills       []world // what a kill would leave, after each change
	asked, said []string
	meanwhile   func() // happens while the user is asked
	shown       int
	rewritten   bool            // the run has written the new volumes into its snapshot
	holds       []restored.Hold // and these
}

func (m *model) changed() {
	w := m.world
	w.settle()
	m.kills = append(m.kills, w)
}

// run runs a command of the advice. up and restore are the real ones. The others do what their help says.
func (m *model) run(command string) error {
	defer m.settle()
	c := &operation.Converger{Target: m, User: m, Resume: m.Command, Permit: func(plan.Plan) error { return nil }}
	words := strings.Fields(strings.ReplaceAll(command, ";", ""))
	switch verb := strings.Join(words[:min(3, len(words))], " "); {
	case verb == "bastide up ENV":
		return up.Converge(context.Background(), c, up.Options{NewCluster: slices.Contains(words, "--new-cluster")})
	case verb == "bastide restore ENV":
		o := Options{Unsaved: m.unsaved, Restored: func(r Restored) { m.result = r }, CameBack: func() {}}
		o.Confirmed = slices.Contains(words, "--confirm")
		o.Continue = slices.Contains(words, "--continue")
		if i := slices.Index(words, "--snapshot"); i > 0 {
			o.ID = words[i+1]
		}
		if i := slices.Index(words, "--lost"); i > 0 {
			o.Lost = strings.Split(words[i+1], ",")
		}
		if slices.Contains(words, "--point") {
			o.Point = words[slices.Index(words, "--point")+1]
			o.NoTrial = slices.Contains(words, "--no-trial")
		}
		if slices.Contains(words, "--hold-add-ons") {
			o.HoldAddOns = new(true)
		}
		if slices.Contains(words, "--hold-add-ons=false") {
			o.HoldAddOns = new(false)
		}
		o.normalise()
		return runPhases(context.Background(), c, m, o)
	case verb == "logs" || verb == "tag":
	case verb == "bastide etcd defrag":
		m.alarm = ""
	case words[0] == "restart":
		m.each(words, func(n *machine) {
			if n.server == "hung" {
				n.server = "running"
			}
		})
	case !m.quorum():
		return errors.New(command + " needs the quorum")
	case verb == "bastide node replace" || verb == "bastide node reset":
		m.each(words, func(n *machine) { *n = newMachine("empty", 0) })
		m.changed()
	default:
		panic("the model does not know " + command)
	}
	return nil
}

func (m *model) each(nodes []string, change func(*machine)) {
	for i := range m.size {
		if slices.Contains(nodes, names[i]) {
			change(&m.nodes[i])
		}
	}
}

var (
	modelEstate = &estate.Estate{Name: "e"}
	bootstrapID = blueprint.ID(blueprint.KindEtcdBootstrap, "e")
)

// Look plans as the cluster layer does. It waits for nodes that boot.
func (m *model) Look(_ context.Context, r session.Request) (*operation.Survey, error) {
	had := m.quorum()
	m.each(names, func(n *machine) { n.booting = false })
	m.settle()
	w := m.world
	for _, node := range r.Replace {
		w.nodes[slices.Index(names, node)] = machine{}
	}
	s := w.seen()
	s.Returned = !had && m.quorum()
	v := &operation.Survey{Survey: &session.Survey{Estate: modelEstate, Request: r, Inventory: &scaleway.Inventory{}, Etcd: s},
		Planned: plan.Plan{Estate: "e", Actions: make([]plan.Action, 0, 12)}}
	add := func(kind blueprint.Kind, node string, op plan.Op, needs ...string) *plan.Action {
		v.Planned.Actions = append(v.Planned.Actions, plan.Action{Op: op,
			Step: blueprint.Step{ID: string(kind) + node, Kind: kind, Node: node, Needs: needs, Turns: blueprint.Turns{Role: estate.RoleControlPlane}}})
		return &v.Planned.Actions[len(v.Planned.Actions)-1]
	}
	for _, n := range s.Nodes {
		volume, missing := map[diagnosis.Condition]plan.Op{
			diagnosis.Gone: plan.Create, diagnosis.DiskLeft: plan.Keep, diagnosis.DiskLocked: plan.Refuse,
		}[n.Condition]
		switch {
		case missing:
			add(blueprint.KindPower, n.Name, plan.Create, add(blueprint.KindVolume, n.Name, volume).Step.ID)
		case n.Condition == diagnosis.Off:
			add(blueprint.KindPower, n.Name, plan.Update)
		case n.Condition == diagnosis.Silent:
			add(blueprint.KindMachine, n.Name, plan.Unknown)
		}
	}
	if w.data.workersOff {
		add(blueprint.KindPower, "worker", plan.Update).Step.Turns.Role = estate.RoleWorker
	}
	if m.unreadAddOn != "" {
		typo := outcome.Refuse("app.yaml has a typo", "", "correct it")
		v.Graph = &blueprint.Graph{}
		v.AddOns = &addons.Layer{Wanted: addons.Wanted{Unread: typo, LeftOut: map[string]error{m.unreadAddOn: typo}}}
		add(blueprint.KindAddOn, "", plan.Unknown).Step.Name = m.unreadAddOn
	}
	bootstrap, marked := plan.Keep, ""
	if r.Recovery != nil && w.quorum() && w.token == r.Recovery.Token {
		marked = w.mark
		v.Live.Steps = map[string]plan.Observed{bootstrapID: {Spec: blueprint.EtcdBootstrap{Snapshot: marked}}}
	}
	switch hidden := s.Has(diagnosis.Off, diagnosis.Silent); {
	case hidden && r.Recovery != nil:
		bootstrap = plan.Unknown
	case !hidden && !s.Has(holders...):
		bootstrap = plan.Create
	case r.Recovery != nil && marked != r.Recovery.Snapshot:
		bootstrap = plan.Update
	}
	add(blueprint.KindEtcdBootstrap, "", bootstrap)
	switch d := diagnosis.Of(s); {
	case d.Cause == problem.NodesSilent:
		add(blueprint.KindEtcdMembers, "", plan.Unknown)
	case diagnosis.UpRefuses(d.Cause) && r.Recovery == nil:
		add(blueprint.KindEtcdMembers, "", plan.Refuse).Remedy = d.Advice
	case len(s.In(diagnosis.Voting)) < w.size:
		add(blueprint.KindEtcdMembers, "", plan.Update)
	}
	return v, nil
}

func (m *model) Apply(_ context.Context, v *operation.Survey, p plan.Plan, report operation.Report) error {
	for _, a := range p.Actions {
		switch kind := a.Step.Kind; {
		case a.Op == plan.Keep:
		case a.Step.Node == "worker":
			m.data.workersOff = false
			m.changed()
		case kind == blueprint.KindPower:
			n := &m.nodes[slices.Index(names, a.Step.Node)]
			n.server = "running"
			n.disk = "usable"
			n.etcd = cmp.Or(n.etcd, "restarted")
			m.changed()
		case kind == blueprint.KindEtcdBootstrap && a.Op == plan.Update:
			for i := range m.size {
				m.nodes[i] = newMachine("empty", 0)
				m.changed()
			}
		case kind == blueprint.KindEtcdBootstrap && !slices.ContainsFunc(m.nodes[:], func(n machine) bool { return n.revision > 0 }):
			m.committed = 1 // an empty cluster
			m.alarm = ""
			m.mark = ""
			if r := v.Request.Recovery; r != nil {
				m.committed, _ = strconv.ParseInt(r.Etcd, 10, 64)
				m.mark = r.Snapshot
				m.token = r.Token
				m.data.swapped = m.rewritten
			}
			m.each(names, func(n *machine) { *n = newMachine("running", m.committed) })
			m.changed()
			report(run.Event{Step: a.Step, Phase: run.Finished})
			m.changed()
		case kind == blueprint.KindEtcdMembers:
			m.settle()
			if len(m.seen().In(diagnosis.Voting)) < m.size {
				return outcome.Fail("etcd lacks voters", "", m.status().Advice)
			}
		}
	}
	return nil
}

func (m *model) Snapshots(context.Context) (all []store.Snapshot, _ error) {
	for i, s := range m.snapshots {
		if s.revision > 0 {
			all = append(all, store.Snapshot{ID: strconv.Itoa(i), Key: strconv.Itoa(i), By: s.by, Bad: m.bad[i]})
		}
	}
	return all, nil
}

func (m *model) Confirm(_ context.Context, question string) error {
	m.asked = append(m.asked, question)
	if m.meanwhile != nil {
		m.meanwhile()
	}
	return nil
}

func (m *model) ConfirmLoss(ctx context.Context, loss, _ string) error { return m.Confirm(ctx, loss) }

func (m *model) Hold(ctx context.Context) (context.Context, operation.Lock, error) {
	return context.WithValue(ctx, underLock{}, true), m, nil
}

// underLock is the key that marks the context of a run which holds the lock.
type underLock struct{}

func (m *model) Notice(text string) { m.said = append(m.said, text) }

func (m *model) Show(*operation.Survey) { m.shown++ }

func (m *model) Command() string                                 { return "bastide" }
func (m *model) Path() string                                    { return "ENV" }
func (m *model) OrBusy(_ context.Context, err error) error       { return err }
func (m *model) Note(run.Event)                                  {}
func (m *model) Release(context.Context, error)                  {}
func (m *model) Resume(string)                                   {}
func (m *model) ShowPlan(*estate.Estate, plan.Plan, *price.Bill) {}
func (m *model) Progress(string, int) (operation.Report, func()) {
	return func(run.Event) {}, func() {}
}
func (m *model) Copies(context.Context) (*secrets.Copies, error)               { return nil, nil }
func (m *model) Preflight(context.Context, *operation.Survey, plan.Plan) error { return nil }
func (m *model) Verify(context.Context, *session.Survey) []talos.Check         { return nil }

// The rest is the Target of restore.

func dataOf(name string, revision int64) *Data {
	return &Data{Data: diagnosis.Data{Revision: revision}, ID: name + "@", Name: name, Time: timeOf(revision)}
}

func (m *model) List(ctx context.Context, _ string) ([]store.Snapshot, error) {
	return m.Snapshots(ctx)
}

func (m *model) Download(_ context.Context, _, id string) (*Data, error) {
	i, err := strconv.Atoi(id)
	d := dataOf(id, m.snapshots[i].revision)
	d.ID = id
	return d, err
}

func (m *model) ReadFile(string, bool) (*Data, error) { return nil, errors.ErrUnsupported }

func (m *model) ReadMember(_ context.Context, _ *operation.Survey, node string) (*Data, error) {
	n := m.nodes[slices.Index(names, node)]
	if n.etcd == "damaged" {
		return nil, errors.New("its database is damaged")
	}
	d := dataOf(node, n.revision)
	d.corrupt = m.alarm == "CORRUPT"
	return d, nil
}

func (m *model) Save(_ context.Context, d *Data, _ time.Time, by string) (store.Snapshot, error) {
	if m.bucketFails {
		return store.Snapshot{}, errors.New("503")
	}
	i := slices.IndexFunc(m.snapshots[:], func(s kept) bool { return s.revision == 0 })
	if last := max(0, i-1); m.snapshots[last] == (kept{d.Revision, by}) { // one of a kind keeps the number of states finite
		i = last
	}
	m.snapshots[i] = kept{d.Revision, by}
	m.changed()
	return store.Snapshot{ID: strconv.Itoa(i)}, nil
}

// Prepare passes the revision on in the place of etcd's version.
func (m *model) Prepare(d *Data, token string) error {
	d.recovery = talos.Recovery{Snapshot: d.ID, Token: token, Etcd: strconv.FormatInt(d.Revision, 10)}
	return nil
}

func (m *model) SetAside(_ context.Context, _ *operation.Survey, node string) error {
	m.each([]string{node}, func(n *machine) {
		if n.etcd != "damaged" {
			m.aside = max(m.aside, n.revision)
		}
		*n = machine{}
	})
	m.changed()
	return nil
}

func (m *model) SetIntent(_ context.Context, i store.Intent) error {
	m.intent = i
	if i != (store.Intent{}) { // deleting it is the last change
		m.changed()
	}
	return nil
}

func (m *model) Prove(context.Context, *operation.Survey) error {
	m.changed()
	return nil
}

// Token differs from that of the mark, which keeps the number of states finite.
func (m *model) Token() string {
	if m.token == "a" {
		return "b"
	}
	return "a"
}

func (m *model) Bucket() (restores.Bucket, error) { return m, nil }

// Only the real stores write parts.
func (m *model) SetPart(context.Context, store.PartRestore) error    { return errors.ErrUnsupported }
func (m *model) RemovePart(context.Context, store.PartRestore) error { return errors.ErrUnsupported }

func (m *model) StoredRestores(context.Context) (store.Restores, error) {
	return store.Restores{Intent: m.intent, Parts: m.parts}, nil
}

func (m *model) Restorable(*operation.Survey, *Data) error               { return nil }
func (m *model) TakeSnapshot(context.Context) error                      { return nil }
func (m *model) Refresh(context.Context, *operation.Survey, *Data) error { return nil }

func (m *model) Review(context.Context, *operation.Survey, *Data) Revived { return Revived{} }

func (m *model) Compare(context.Context, *operation.Survey, *Data, source.Request) []Change {
	return nil
}

func (m *model) Reconcile(context.Context, *operation.Survey, *Data) (func(), error) {
	return func() {}, nil
}

func (m *model) ReadBack(ctx context.Context, _ *operation.Survey) (failure, err error) {
	if ctx.Value(underLock{}) == nil {
		return errors.New("no volume can be detached without the lock"), nil
	}
	return nil, nil
}

// In the model, one add-on has had a release since each backup.
func (m *model) CompareAddOns(*operation.Survey, *Data) (addons.BackupComparison, error) {
	shop := addons.Difference{AddOn: "shop", How: addons.Changed, Runs: []string{"the Job migrate"}}
	return addons.BackupComparison{Differing: []addons.Difference{shop}}, nil
}

func (m *model) WriteHolds(_ *Data, holds []restored.Hold) error {
	m.holds = holds
	return nil
}

func (m *model) AwaitRemoved(ctx context.Context, _ *operation.Survey) error {
	return ctx.Err()
}

func (m *model) ReadHolds(context.Context, *operation.Survey) []restored.Hold { return m.holds }

func (*model) Unclaimed(context.Context, *operation.Survey, *Data, time.Time) ([]UnclaimedVolume, error) {
	return nil, nil
}
