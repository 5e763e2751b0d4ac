package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/moment"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
)

// The conditions of nodes whose data can be read now, and of those that have to start first.
var (
	holders = []diagnosis.Condition{diagnosis.Voting, diagnosis.Leaderless, diagnosis.Stopped, diagnosis.Starting}
	down    = []diagnosis.Condition{diagnosis.Off, diagnosis.DiskLeft}
)

// read gives each choice one spelling, and refuses those that contradict each other.
func (o *Options) read(e *estate.Estate) error {
	o.ID = moment.ID(o.ID)
	o.Point = moment.ID(o.Point)
	if o.Rebuild != "" {
		o.Rebuild = strings.TrimSuffix(o.Rebuild, "/")
		o.Point = cmp.Or(o.Point, moment.Latest)
		o.From = secrets.FromReplica
	}
	if o.ID == moment.Latest && o.At+o.Point == "" {
		o.ID, o.At = "", moment.Latest
	}
	return o.check(e)
}

func (o Options) check(e *estate.Estate) error {
	named := slices.DeleteFunc([]string{o.ID, o.At, o.File}, func(text string) bool { return text == "" })
	if len(named) > 1 {
		return outcome.Refuse("nothing was restored", "--snapshot, --at and --file each name a snapshot",
			"choose one of them")
	}
	if o.Point != "" && o.ID+o.File != "" {
		return outcome.Refuse("nothing was restored", "--point and --rebuild choose the etcd snapshot themselves",
			"leave out --snapshot and --file")
	}
	if o.Point != "" && o.Point != moment.Latest && o.At != "" {
		return outcome.Refuse("nothing was restored", "--point and --at each choose a point",
			"leave out --at, or write --point latest")
	}
	if o.NoTrial && len(named) > 0 && o.Point+o.Database == "" {
		return outcome.Refuse("nothing was restored", "--no-trial is only for a point or a database", "leave it out")
	}
	if o.NoDigest && o.File == "" {
		return outcome.Refuse("nothing was restored", "--no-digest is only for --file",
			"name the file, or leave the flag out")
	}
	for _, node := range o.Lost {
		if !slices.ContainsFunc(e.Nodes(), func(n estate.Node) bool {
			return n.Name == node && n.Role == estate.RoleControlPlane
		}) {
			return outcome.Refuse("nothing was restored", "--lost names "+node+", which is not a control plane node of "+e.Name,
				advice.Sayf("`%s` shows their names", advice.Bastide("status", advice.Env)))
		}
	}
	if _, ok := moment.Parse(o.At); !ok && o.At != "" && o.At != moment.Latest {
		return outcome.Refuse("nothing was restored", "--at does not understand "+o.At,
			"write a time such as 2026-12-24T12:00, which means UTC, or 2026-12-24T13:00+01:00")
	}
	return operation.RefuseFrozen(e, o.Lost...)
}

// named says that the user chose the data.
func (o Options) named() bool { return o.File != "" || o.ID != "" || o.At != "" || o.Point != "" }

func (o Options) fromReplica() bool { return o.From == secrets.FromReplica }

// choose finds the snapshot and checks it, so that nothing is deleted for one that cannot be used.
func (r *restore) choose(ctx context.Context) error {
	if chosen, err := r.point.choose(ctx); chosen || err != nil {
		return err
	}
	if r.File != "" {
		d, err := r.target.ReadFile(r.File, r.NoDigest)
		if err != nil {
			return err
		}
		return r.use(d)
	}
	all, err := r.target.List(ctx, r.From)
	if err != nil {
		return err
	}
	if len(all) > 0 {
		r.newest = all[len(all)-1].Taken
	}
	r.noteRepeatedDestroy(all)
	if r.ID != "" {
		return r.useSnapshot(ctx, r.ID)
	}
	before := r.wish().Before
	all = slices.DeleteFunc(all, func(s store.Snapshot) bool { return s.ForRescue() && s.ID != r.earlier.Snapshot })
	r.announceBad(all, before)
	for {
		snap, ok := store.ChooseForRescue(all, before)
		if !ok && r.named() {
			return r.noData()
		} else if !ok {
			return nil
		}
		if err := r.useSnapshot(ctx, snap.ID); r.named() || !backup.Damaged(err) {
			return err
		} else if r.unusable == nil { // a rescue may not need it
			r.unusable = err
		}
		all = slices.DeleteFunc(all, func(other store.Snapshot) bool { return other.Key == snap.Key })
	}
}

// announceBad names the bad snapshots that are newer than the chosen one.
func (r *restore) announceBad(all []store.Snapshot, before time.Time) {
	chosen, found := store.ChooseForRescue(all, before)
	for _, s := range slices.Backward(all) {
		if !found || s.Key == chosen.Key {
			return
		}
		if s.Bad != "" && (before.IsZero() || !s.Taken.After(before)) {
			r.User.Notice(fmt.Sprintf("skipping the bad snapshot %s: %s; to try it anyway, name it with --snapshot",
				s.ID, s.Bad))
		}
	}
}

func (r *restore) useSnapshot(ctx context.Context, id string) error {
	d, err := r.target.Download(ctx, r.From, id)
	if err != nil {
		return err
	}
	return r.use(d)
}

// use makes d the data with which etcd starts, so that later surveys plan with it.
func (r *restore) use(d *Data) error {
	r.source.close()
	r.source = d
	err := r.target.Prepare(d, r.entry.Token())
	d.recovery.OldMarks = r.oldMarks
	return err
}

// look reads the estate. It reads again if a reading changes the chosen data, or the nodes to set aside.
func (r *restore) look(ctx context.Context) (*operation.Survey, error) {
	r.aside = nil // a node may have come back while the user was asked
	r.announceLostCheck()
	for {
		v, err := r.Look(ctx, r.request())
		if err == nil {
			err = r.checkRecord(ctx, v)
		}
		if err != nil {
			return nil, err
		}
		r.scope.moved = r.Rebuild != "" || (r.source != nil && r.source.old.elsewhere)
		r.scope.narrow(v)
		for i, n := range v.Etcd.Nodes {
			if slices.Contains(r.aside, n.Name) {
				v.Etcd.Nodes[i] = diagnosis.Node{Name: n.Name, Condition: diagnosis.Gone}
			}
		}
		if repair, _ := r.RepairAccess(ctx, v); repair != nil || r.goal == cameBack || r.committed() {
			return v, nil
		}
		if again, err := r.reconsider(ctx, v); err != nil || !again {
			return v, err
		}
	}
}

// announceLostCheck explains the short wait for the nodes that the user has called lost. Such a node may only be
// rebooting, and may have the newest data. So it is asked before the question, and again before its server is deleted.
func (r *restore) announceLostCheck() {
	if len(r.Lost) == 0 {
		return
	}
	check := "checking whether"
	if r.Last != nil {
		check = "checking once more whether"
	}
	r.User.Notice(fmt.Sprintf("%s %s came back, for about %s", check, strings.Join(r.Lost, " or "),
		reach.Defaults().Patience))
}

// reconsider adapts the restore to a reading of the estate: it may choose other data, notice that the cluster came
// back, or set nodes aside. again says that the reading no longer fits, and has to be repeated.
func (r *restore) reconsider(ctx context.Context, v *operation.Survey) (again bool, err error) {
	if again, err := r.followMark(ctx, v); again || r.committed() {
		return again, err
	}
	if r.goal == undecided {
		if again, err := r.decide(ctx, v.Etcd); again || err != nil {
			return again, err
		}
	}
	if r.rescues() && v.Etcd.Works() {
		r.goal = cameBack
		return true, nil
	}
	var aside []string
	if len(r.Lost) > 0 || diagnosis.Of(v.Etcd).Cause != problem.DisksLocked { // otherwise they have the only data
		aside = v.Etcd.In(diagnosis.DiskLocked)
	}
	for _, n := range v.Etcd.Nodes {
		if slices.Contains(r.Lost, n.Name) && !slices.Contains([]diagnosis.Condition{diagnosis.Voting, diagnosis.Empty,
			diagnosis.Gone, diagnosis.DiskLocked}, n.Condition) {
			aside = append(aside, n.Name)
		}
	}
	r.aside = append(r.aside, aside...) // the next survey does not see them
	return len(aside) > 0, nil
}

// followMark goes on with the data that etcd has, if this restore has put it there in an earlier run.
func (r *restore) followMark(ctx context.Context, v *operation.Survey) (again bool, err error) {
	bootstrap, _ := v.Live.Steps[blueprint.ID(blueprint.KindEtcdBootstrap, v.Estate.Name)].Spec.(blueprint.EtcdBootstrap)
	switch have := bootstrap.Snapshot; {
	case r.source != nil && have == r.source.ID:
		r.etcd = replacedEarlier
		r.unusable = nil
	case have == "" || r.named():
	case r.earlier.File != "":
		return true, r.continueEarlier(ctx)
	case !strings.Contains(have, "@"): // another snapshot of the store
		if r.earlier.Snapshot != "" {
			r.From = r.earlier.From()
		}
		return true, r.useSnapshot(ctx, have)
	case strings.Contains(have, pointMark):
		r.Point, _, _ = strings.Cut(have, pointMark)
		if _, folder, copied := strings.Cut(have, copyMark); copied {
			r.From = secrets.FromReplica
			r.Rebuild = folder
		}
		r.Partial = r.Partial || r.earlier.Kind() != restores.Point // the mark alone does not say
		return true, r.choose(ctx)
	}
	return false, nil
}

func (r *restore) continueEarlier(ctx context.Context) error {
	r.ID = r.earlier.Snapshot
	r.From = r.earlier.From()
	r.File = r.earlier.File
	r.NoDigest = r.earlier.File != ""
	r.unusable = nil
	r.User.Notice("an interrupted restore continues with " + r.earlier.SourceName())
	return r.choose(ctx)
}

// decide finds out what a restore without a named snapshot is for. One that was interrupted goes on as it began.
func (r *restore) decide(ctx context.Context, s diagnosis.State) (again bool, err error) {
	hasRun := r.earlier.Reached(restores.Replaced) || (r.earlier.Reached(restores.Loaded) && s.Works())
	if hasRun && r.earlier.Kind() != restores.Rescue {
		return true, r.startOver(ctx, s)
	}

	r.goal = goBack
	if !r.named() {
		switch {
		case r.earlier.Kind() == restores.Rescue:
			r.goal = rescue
		case r.earlier.Exists():
			return true, r.continueEarlier(ctx)
		case !s.Works() || s.Returned:
			r.goal = rescue
		case len(r.found.Parts) > 0:
			return false, refuseBeside(r.found.Parts[0])
		}
	}
	for _, node := range s.In(diagnosis.Voting) {
		if s.Works() && !r.rescues() && slices.Contains(r.Lost, node) {
			return false, outcome.Refuse("nothing was restored", "--lost names "+node+", which works, and etcd has its quorum",
				advice.Sayf("see `%s`; to take the cluster back to a snapshot, run the command without that node",
					advice.Bastide("status", advice.Env)))
		}
	}
	if r.rescues() || (r.At != "" && r.Point == "" && !s.Works() && !r.earlier.Exists()) {
		again, err = r.keepEarlierRestores(ctx)
	}
	if r.rescues() && r.unusable != nil {
		r.User.Notice("continuing without the newest snapshot: " + r.unusable.Error())
	}
	return again, err
}

// request makes a survey plan the restore, as if the nodes that are set aside were gone.
func (r *restore) request() session.Request {
	if r.goal == cameBack {
		return session.Request{SkipDead: true, Spares: true, Purpose: session.ForRestore}
	}
	d := cmp.Or(r.source, &Data{recovery: talos.Recovery{Snapshot: "the newest data"}}) // of a member, once that is saved
	var limits reach.Limits
	if len(r.Lost) > 0 { // the user has waited for them already
		limits.Patience = reach.Defaults().Patience
	}

	purpose := session.ForRestore
	if r.Rebuild != "" {
		purpose = session.ForRebuild
	}
	var needs []scaleway.Product
	if len(d.point.Databases) > 0 {
		needs = []scaleway.Product{scaleway.Databases, scaleway.SecretManager}
	}

	return session.Request{Limits: limits, Recovery: &d.recovery, Flannel: d.flannel, Replace: r.aside, SkipDead: true,
		Spares: true, Purpose: purpose, Needs: needs,
		Amend: func(v *session.Survey) error {
			v.Graph.Restore(d.recovery.Snapshot)
			v.Live = v.Live.Without(v.Graph, r.aside)
			return nil
		}}
}

// resume is the command with which a later run chooses the same data.
func (r *restore) resume() string {
	command := r.Target.Command()
	switch {
	case r.Point != "" && r.Partial:
		command += " --partial --point " + shell.Word(r.Point)
	case r.Point != "":
		command += " --point " + shell.Word(r.Point)
	case r.File != "" && r.NoDigest:
		command += " --no-digest --file " + shell.Word(r.File)
	case r.File != "":
		command += " --file " + shell.Word(r.File)
	case !r.rescues() && r.source != nil: // in a rescue, a named snapshot would win over newer data
		command += " --snapshot " + shell.Word(r.source.ID)
	}
	if r.Rebuild != "" {
		command += " --rebuild " + shell.Word(r.Rebuild)
	} else if r.fromReplica() {
		command += " --from " + shell.Word(r.From)
	}
	if r.NoTrial {
		command += " --no-trial"
	}
	if r.HoldAddOns != nil {
		command += fmt.Sprintf(" --hold-add-ons=%t", *r.HoldAddOns)
	}
	command += shell.ListFlag("--lost", r.Lost)
	if r.Confirmed {
		command += " --confirm " + shell.Word(r.Last.Estate.Name)
	}
	return command
}
