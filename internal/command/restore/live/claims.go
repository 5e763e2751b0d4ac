package live

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/backup/moment"
	"bastide/internal/command/restore"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/command/restore/syncpause"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store/restores"
)

// ClaimsRestored is the result of Claims.
type ClaimsRestored struct {
	Namespace  string              `json:"namespace"`
	Claims     []namespace.Swapped `json:"claims"`
	Undo       string              `json:"undo,omitempty"`       // the command that gives them their old volumes again
	Unchanged  bool                `json:"unchanged,omitempty"`  // they had those volumes already
	OtherData  []string            `json:"otherData,omitempty"`  // where claims have data that they did not get
	NewerPoint string              `json:"newerPoint,omitempty"` // the latest restore point, if it is newer
	GitOps     syncpause.Result    `json:"gitops,omitzero"`

	WithNamespace *namespace.Restored `json:"-"` // the namespace was gone, and came back first
	Fenced        []string            `json:"-"` // the lines of OtherData about databases that are down
}

// claimRestore gives some claims of a namespace the data of one restore point, or the volumes that they used before.
type claimRestore struct {
	namespaceSource
	survey  *session.Survey
	volumes *restore.ClaimVolumes
	locator *locator
	skipped namespace.Skipped
	orphans []string // see describeOrphans
	swap    namespace.Swap
	open    restores.Entry // the entry of an unfinished restore of the same claims
	git     syncpause.Plan
	result  ClaimsRestored
}

// Claims restores the claims that the options name. It contacts only the node of a local volume, so a dead
// worker does not delay it.
func Claims(ctx context.Context, e operation.Env, o Options) (none ClaimsRestored, err error) {
	o.Claims = slices.Compact(slices.Sorted(slices.Values(o.Claims)))
	r := &claimRestore{namespaceSource: namespaceSource{o, restore.Snapshots{Env: e}}}
	if err := r.check(); err != nil {
		return none, err
	}
	if err := r.checkClaims(); err != nil {
		return none, err
	}

	given := r.Options // before the search for the data changes them
	if err := given.readAndCheckContinue(ctx, e); err != nil {
		return none, err
	}

	if r.survey, err = e.LocateAndConnect(ctx); err != nil {
		return none, err
	}

	r.volumes = restore.NewClaimVolumes(r.survey.Cloud, e.Warn)
	r.swap = namespace.Swap{Estate: e.Estate.Name, Namespace: o.Namespace, Volumes: r.volumes, Deleted: r.deleted,
		DiskGone: restore.DiskGone(r.survey)}
	if r.swap.API, err = r.survey.Cluster.Reach.Kubernetes(); err != nil {
		return none, err
	}
	defer r.swap.API.Close()

	if err := r.restoreNamespace(ctx); err != nil {
		return none, err
	}
	if err := r.choose(ctx); err != nil {
		return none, err
	}

	err = operation.Run(ctx, e, e.User, whileUnfinished(e, given, r.swap.Look), r.propose)
	return r.result, err
}

// restoreNamespace restores a deleted namespace with the named volumes. The swap that follows only has to handle the
// volumes whose objects are deleted, or that an earlier swap has replaced.
func (r *claimRestore) restoreNamespace(ctx context.Context) error {
	if len(r.Volumes) == 0 || r.As != "" || slices.ContainsFunc(r.Volumes, isVolumeID) {
		return nil
	}

	needed, err := namespace.NeededFor(ctx, r.swap.API, r.Namespace)
	if err != nil {
		return err
	}
	if err := r.checkInstances(ctx, needed); err != nil {
		return err
	}
	if !needed {
		return nil
	}

	done, err := Namespace(ctx, r.cluster.Env, r.Options)
	// The caller discards the result after an error.
	r.result.WithNamespace = &done
	return err
}

// checkClaims refuses invalid values of --claim, --volume and --as.
func (o Options) checkClaims() error {
	const what = "nothing was restored"

	names := slices.Concat(o.Claims, o.Volumes)
	if o.As != "" {
		names = append(names, o.As)
	}
	for _, name := range names {
		if len(validation.IsDNS1123Subdomain(name)) > 0 {
			return outcome.Refuse(what, fmt.Sprintf("%q is not the name of a claim or a volume", name),
				"give each name as kubectl shows it, without its namespace")
		}
	}

	renamesOne := len(o.Claims) == 1 && o.Claims[0] != o.As
	namesBackup := o.Named() || o.FromReplica()
	volumesAreValid := len(o.Volumes) == len(o.Claims) && !namesBackup
	switch {
	case o.As != "" && !renamesOne:
		return outcome.Refuse(what, "--as is another name for one claim", "give --claim once, and --as a new name")
	case len(o.Volumes) > 0 && !volumesAreValid:
		return outcome.Refuse(what, "--volume is used instead of a restore point",
			"give it once for each claim, and leave out --point, --at and --from")
	}
	return nil
}

// deleted reports whether a volume no longer exists at Scaleway. It is false in a lost zone, which might recover.
func (r *claimRestore) deleted(ctx context.Context, handle string) (bool, error) {
	if zone, _, _ := reclaim.Handle(handle).Cut(); r.survey.Estate.Lost(zone) {
		return false, nil
	}
	return r.survey.Cloud.Deleted(ctx, r.survey.Inventory, blueprint.KindClusterVolume, handle)
}

// choose finds the data for the claims. It continues an unfinished restore of the same claims, unless the user names
// other data.
func (r *claimRestore) choose(ctx context.Context) error {
	if err := r.findOpen(ctx); err != nil {
		return err
	}

	repeatsLatest := r.Point == moment.Latest && r.open.Point != ""
	newest := r.At == "" && (r.Point == "" || repeatsLatest)
	if r.open.Exists() && newest && len(r.Volumes) == 0 { // a later restore point might contain the damage
		r.Point = r.open.Point
		r.Volumes = r.open.Volumes
		if r.open.Replica {
			r.From = secrets.FromReplica
		}
	}
	r.swap.Run = cmp.Or(r.open.VolumeSeed(), rand.Text())

	have, err := namespace.ReadStorage(ctx, r.swap.API, r.Namespace)
	if r.open.Exists() && outcome.CodeOf(err) == outcome.Refused {
		return outcome.Refuse("the restore of "+r.open.Name()+" cannot continue", "that namespace was deleted",
			advice.Sayf("end it with `%s`, and then restore the namespace", advice.Up()))
	}
	if outcome.CodeOf(err) == outcome.Refused && slices.ContainsFunc(r.Volumes, isVolumeID) {
		return outcome.Refuse("nothing was restored", "the namespace "+r.Namespace+" is missing", deployFirst)
	}
	if err != nil {
		return err
	}

	if r.locator, err = readLocator(ctx, r.cluster.Env, r.survey, r.Namespace); err != nil {
		return err
	}

	switch {
	case slices.ContainsFunc(r.Volumes, func(v string) bool { return isVolumeID(v) && have.ClaimOf(v) == "" }):
		return r.chooseByID(ctx, have)
	case len(r.Volumes) > 0:
		return r.chooseVolumes(have)
	}
	return r.choosePoint(ctx, have)
}

// findOpen looks for an unfinished restore of the same claims. It refuses if a different one replaces any of them.
func (r *claimRestore) findOpen(ctx context.Context) error {
	record, err := r.cluster.Restores(ctx)
	if err != nil {
		return err
	}

	same, other := record.Overlapping(r.entry())
	if other.Exists() {
		return outcome.Refuse("nothing was restored", "the restore of "+other.Name()+" is unfinished",
			advice.Sayf("first finish it with `%s`; `%s` ends it if it has no volume yet", other.Resume(), advice.Up()))
	}

	r.open = same
	return nil
}

func (r *claimRestore) entry() restores.Entry {
	from := restores.Source{Volumes: r.Volumes, Point: r.Point, Replica: r.FromReplica()}
	return restores.ForClaims(r.Namespace, r.Claims, from).Into(r.swap.Run, r.As)
}

func (r *claimRestore) propose(ctx context.Context, s *namespace.SwapSurvey) (_ *operation.Proposal, err error) {
	e := r.cluster.Env
	part := partRestore{env: e, api: r.swap.API, entry: r.entry(), apply: s.Apply, skipped: r.skipped}
	part.recorded = restore.IsRecorded(r.open, part.entry)
	p := s.Plan(r.survey.Graph.Place)
	if p.Empty() {
		r.result.Unchanged = r.result.WithNamespace == nil
		return part.proposeClosing(ctx), r.readBack(ctx, s)
	}

	if r.git, err = s.Git(ctx); err != nil {
		return nil, err
	}

	part.git = r.git
	part.readBack = func(ctx context.Context) ([]string, error) { return s.RolledBack(), r.readBack(ctx, s) }
	r.result.OtherData = append(r.skipped.Lines(), r.orphans...)
	p.Notes = r.result.OtherData

	if s.ReplacesData() {
		part.confirm = " --confirm " + shell.Word(e.Estate.Name)
	}

	proposal := part.propose(p)
	proposal.Show = func() {
		e.User.ShowPlan(e.Estate, p, nil)
		r.Changes.Show(r.changes(s))
	}

	proposal.Preface = strings.Join(slices.Concat(r.peerWarnings(s.Peers()), s.Warnings(ctx), r.git.Question(nil)), ".\n")
	proposal.Question = "Create " + cmp.Or(r.As, strings.Join(r.Claims, ", ")) + " with that data?"
	if s.ReplacesData() {
		proposal.Loss = "This replaces the data of " + strings.Join(r.Claims, ", ") + ". The old volumes are kept"
	}
	return proposal, s.Check(ctx)
}

// changes returns the table above the confirmation prompt.
func (r *claimRestore) changes(s *namespace.SwapSurvey) (rows []restore.Change) {
	for _, w := range r.swap.Wishes {
		row := restore.Change{What: "claim " + r.Namespace + "/" + w.Claim, Afterwards: restore.AsOf(w.Data.Backup.Taken),
			Meanwhile: "no pod stops"}
		if len(r.Volumes) > 0 {
			row.Afterwards = "contents of its retained volume"
		}
		if pods := s.Stops(w.Claim); pods != "" {
			row.Meanwhile = "down: " + pods
		}
		rows = append(rows, row)
	}
	return append(rows, restore.AllOtherData)
}

// readBack fills in the result, with the command that undoes the restore.
func (r *claimRestore) readBack(ctx context.Context, s *namespace.SwapSurvey) (err error) {
	r.result.Namespace = r.Namespace
	r.result.Fenced = s.Fenced()
	r.result.OtherData = append(r.result.OtherData, s.DatabaseWarnings()...)

	r.result.Claims, err = s.ReadBack(ctx)
	// The rest of the result does not depend on that error, which is returned at the end.
	r.result.GitOps = r.git.ReadBack(ctx, r.swap.API)

	undo := restores.ForClaims(r.Namespace, nil, restores.Source{})
	for _, c := range r.result.Claims {
		if c.Kept != "" {
			undo.Claims = append(undo.Claims, c.Claim)
			undo.Volumes = append(undo.Volumes, c.Kept)
		}
	}
	if len(undo.Claims) > 0 {
		r.result.Undo = undo.Command().String()
	}
	return err
}

// peerWarnings explains the risk of restoring only some claims of an application, and names the command for all of
// them.
func (r *claimRestore) peerWarnings(peers namespace.Peers) []string {
	if len(peers.Claims) == 0 {
		return nil
	}

	names := strings.Join(peers.Claims, ", ")
	risk := "The same application also uses " + names + ". If its instances replicate their data, " +
		"the others might overwrite the restored data, or stop replicating"
	if peers.Replicated {
		risk = "This is unsafe, because the same database also uses " + names + ". " +
			"Its instances would overwrite the restored data, or stop replicating"
	}

	if len(r.Volumes) > 0 && len(peers.Volumes) < len(peers.Claims) {
		return []string{risk, "To read that data without replacing any, put it into a new claim with --as"}
	}

	from := restores.Source{Volumes: slices.Concat(r.Volumes, peers.Volumes), Point: r.Point, Replica: r.FromReplica()}
	all := slices.Sorted(slices.Values(slices.Concat(r.Claims, peers.Claims)))
	together := restores.ForClaims(r.Namespace, all, from)
	return []string{risk, advice.Sayf("To restore them together, run `%s`", together.Command()).Text}
}
