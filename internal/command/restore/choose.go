package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/secrets"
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

// choose finds the etcd snapshot and checks it, so that nothing is deleted for one that cannot be used.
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
	r.firstOfDestroy, _ = store.FirstOfDestroy(all)

	if r.ID != "" {
		return r.useSnapshot(ctx, r.ID)
	}
	return r.chooseNewest(ctx, all)
}

// chooseNewest uses the newest suitable etcd snapshot. It skips damaged ones, unless the user has named a time.
func (r *restore) chooseNewest(ctx context.Context, all []store.Snapshot) error {
	before := r.Wish().Before
	all = slices.DeleteFunc(all, func(s store.Snapshot) bool { return s.ForRescue() && s.ID != r.earlier.Snapshot })
	r.announceBad(all, before)

	for {
		snap, ok := store.ChooseForRescue(all, before)
		if !ok {
			if r.Named() {
				return r.noData()
			}
			return nil
		}

		err := r.useSnapshot(ctx, snap.ID)
		if r.Named() || !backup.Damaged(err) {
			return err
		}

		if r.snapshotErr == nil { // it is reported later, because a rescue might not need that snapshot
			r.snapshotErr = err
		}
		all = slices.DeleteFunc(all, func(other store.Snapshot) bool { return other.Key == snap.Key })
	}
}

// announceBad names the bad etcd snapshots that are newer than the chosen one.
func (r *restore) announceBad(all []store.Snapshot, before time.Time) {
	chosen, found := store.ChooseForRescue(all, before)
	if !found {
		return
	}

	for _, s := range slices.Backward(all) {
		if s.Key == chosen.Key {
			return
		}

		tooNew := !before.IsZero() && s.Taken.After(before)
		if s.Bad != "" && !tooNew {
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
	r.source.Close()
	r.source = d

	return r.target.Prepare(d, r.entry.Token())
}

// look reads the estate. It reads again if a reading changes the chosen data, or the nodes to set aside.
func (r *restore) look(ctx context.Context) (*operation.Survey, error) {
	r.aside = nil // a node may have come back while the user was asked
	r.announceLostCheck()

	for {
		v, err := r.Look(ctx, r.request())
		if err != nil {
			return nil, err
		}
		if err := r.checkRecord(ctx, v); err != nil {
			return nil, err
		}

		fromElsewhere := r.source != nil && r.source.old.elsewhere
		r.scope.moved = r.Rebuild != "" || fromElsewhere
		r.scope.narrow(v)
		for i, n := range v.Etcd.Nodes {
			if slices.Contains(r.aside, n.Name) {
				v.Etcd.Nodes[i] = diagnosis.Node{Name: n.Name, Condition: diagnosis.Gone}
			}
		}

		// RepairAccess only proposes, and never fails.
		if repair, _ := r.RepairAccess(ctx, v); repair != nil || r.goal == cameBack || r.committed() {
			return v, nil
		}
		if again, err := r.reconsider(ctx, v); err != nil || !again {
			return v, err
		}
	}
}

// announceLostCheck explains the short wait for the nodes that --lost names. Such a node might only be rebooting, and
// might have the newest data. So it is checked before the confirmation prompt, and again before its server is deleted.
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

	exempt := []diagnosis.Condition{diagnosis.Voting, diagnosis.Empty, diagnosis.Gone, diagnosis.DiskLocked}
	for _, n := range v.Etcd.Nodes {
		canBeLost := !slices.Contains(exempt, n.Condition) && !slices.Contains(v.Etcd.Foreign, n.Name)
		if slices.Contains(r.Lost, n.Name) && canBeLost {
			aside = append(aside, n.Name)
		}
	}

	r.aside = append(r.aside, aside...) // the next survey does not see them
	return len(aside) > 0, nil
}

// followMark continues with the data that etcd contains, if an earlier run of this restore has put it there.
func (r *restore) followMark(ctx context.Context, v *operation.Survey) (again bool, err error) {
	bootstrap, _ := v.Live.Steps[blueprint.ID(blueprint.KindEtcdBootstrap, v.Estate.Name)].Spec.(blueprint.EtcdBootstrap)

	switch mark := bootstrap.Snapshot; {
	case r.source != nil && mark == r.source.ID:
		r.etcd = replacedEarlier
		r.snapshotErr = nil
	case mark == "" || r.Named():
		return false, nil
	case r.earlier.File != "":
		return true, r.continueEarlier(ctx)
	case !strings.Contains(mark, "@"): // another snapshot of the store
		if r.earlier.Snapshot != "" {
			r.From = r.earlier.From()
		}
		return true, r.useSnapshot(ctx, mark)
	case strings.Contains(mark, pointMark):
		r.Point, _, _ = strings.Cut(mark, pointMark)
		if _, folder, copied := strings.Cut(mark, copyMark); copied {
			r.From = secrets.FromReplica
			r.Rebuild = folder
		}
		r.Partial = r.Partial || r.earlier.Kind() != restores.Point // the mark alone does not say
		return true, r.choose(ctx)
	}
	return false, nil
}

// continueEarlier chooses the etcd snapshot or the file of an interrupted restore.
func (r *restore) continueEarlier(ctx context.Context) error {
	r.ID = r.earlier.Snapshot
	r.From = r.earlier.From()
	r.File = r.earlier.File
	r.NoDigest = r.earlier.File != ""
	r.snapshotErr = nil

	r.User.Notice("an interrupted restore continues with " + r.earlier.SourceName())
	return r.choose(ctx)
}

// decide sets the goal of the restore. If the user has named no data, an interrupted restore continues as it began.
func (r *restore) decide(ctx context.Context, s diagnosis.State) (again bool, err error) {
	startedAfterLoad := r.earlier.Reached(restores.Loaded) && s.Works()
	hasRun := r.earlier.Reached(restores.Replaced) || startedAfterLoad
	if hasRun && r.earlier.Kind() != restores.Rescue {
		return true, r.startOver(ctx, s)
	}

	r.goal = goBack
	if !r.Named() {
		switch {
		case r.earlier.Kind() == restores.Rescue:
			r.goal = rescue
		case r.earlier.Exists():
			return true, r.continueEarlier(ctx)
		case !s.Works() || s.Returned:
			r.goal = rescue
		case len(r.found.Parts) > 0:
			return false, refuseUnfinishedPart(r.found.Parts[0])
		}
	}

	for _, node := range s.In(diagnosis.Voting) {
		if s.Works() && !r.rescues() && slices.Contains(r.Lost, node) {
			return false, outcome.Refuse("nothing was restored", "--lost names "+node+", which works, and etcd has its quorum",
				advice.Sayf("see `%s`; to take the cluster back to a snapshot, run the command without that node",
					advice.Bastide("status", advice.Env)))
		}
	}

	snapshotByTime := r.At != "" && r.Point == ""
	rescuesByTime := snapshotByTime && !s.Works() && !r.earlier.Exists()
	if r.rescues() || rescuesByTime {
		again, err = r.keepEarlierRestores(ctx)
	}
	if r.rescues() && r.snapshotErr != nil {
		r.User.Notice("continuing without the newest snapshot: " + r.snapshotErr.Error())
	}
	return again, err
}

// request returns the request for a survey that plans the restore, as if the nodes to set aside were already deleted.
func (r *restore) request() session.Request {
	if r.goal == cameBack {
		return session.Request{SkipDead: true, Spares: true, Purpose: session.ForRestore}
	}

	d := r.source
	if d == nil { // the data of an etcd member becomes the source once it is saved
		d = &Data{recovery: talos.Recovery{Snapshot: "the newest data"}}
	}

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

	return session.Request{Limits: limits, Recovery: &d.recovery, Replace: r.aside, SkipDead: true,
		Spares: true, Purpose: purpose, Needs: needs,
		Amend: func(v *session.Survey) error {
			v.Graph.Restore(d.recovery.Snapshot)
			v.Live = v.Live.Without(v.Graph, r.aside)
			return nil
		}}
}

// resume returns the command that continues this restore. Once the bucket has its entry, that command cannot begin
// another restore. Until then, it names the same data.
func (r *restore) resume() string {
	command := r.Target.Command()
	switch {
	case r.continues():
		command += " --continue"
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

	switch {
	case r.continues() && !r.rescues(): // the entry says where the data is
	case r.Rebuild != "":
		command += " --rebuild " + shell.Word(r.Rebuild)
	case r.FromReplica():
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

// continues reports whether the bucket has an entry that describes this restore.
func (r *restore) continues() bool { return r.stored || (r.committed() && r.earlier.Exists()) }
