package namespace

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"bastide/internal/command/restore/syncpause"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// The steps of a restore. No graph has them.
const (
	kindNamespace blueprint.Kind = "namespace"
	kindClaim     blueprint.Kind = "claim"
	kindObjects   blueprint.Kind = "objects" // all that are missing of one kind
	kindOwners    blueprint.Kind = "owners"
	kindPrimary   blueprint.Kind = "primary"
)

// Plan returns the steps of the restore. It has none if the cluster lacks nothing.
func (s *Survey) Plan(place blueprint.Place) plan.Plan {
	p := plan.Plan{Estate: s.Estate, Place: place, Notes: s.notes()}
	if s.whole() {
		return p
	}

	var stages []stage // the stage of each action
	add := func(at stage, op plan.Op, kind blueprint.Kind, name, reason string, losses ...plan.Loss) {
		a := plan.Action{Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name},
			Op: op, Disruption: plan.None, Reason: reason, Losses: losses}
		for i, earlier := range p.Actions {
			if stages[i] < at {
				a.After = append(a.After, earlier.Step.ID)
			}
		}
		p.Actions = append(p.Actions, a)
		stages = append(stages, at)
	}

	switch {
	case s.Content.Snapshot == NoSnapshot:
		add(claimStage-1, plan.Create, kindNamespace, s.name(), "without its other objects, because no snapshot has it")
	case s.live == nil:
		add(claimStage-1, plan.Create, kindNamespace, s.name(), "from the etcd snapshot "+s.Content.Snapshot)
	default:
		add(claimStage-1, plan.Update, kindNamespace, s.name(),
			"gets what it lacks from the etcd snapshot "+s.Content.Snapshot)
	}

	for _, d := range s.fences {
		add(claimStage-1, plan.Update, kindFence, d.GetName(), fenceReason)
	}

	for _, c := range s.claims {
		reason, losses := s.describe(c)
		add(claimStage, plan.Create, kindClaim, c.GetName(), reason, losses...)
	}

	// The elections are added once, before the first objects of a later stage.
	addElections := sync.OnceFunc(func() {
		for _, d := range s.elections() {
			add(electionStage, plan.Update, kindPrimary, d.GetName(),
				"a pod reads each volume, to find the instance that wrote last")
		}
	})

	// So is the wait for the quotas.
	addQuotaWait := sync.OnceFunc(func() {
		if len(s.newQuotas()) > 0 {
			add(inForceStage, plan.Update, kindQuotas, s.name(), "they are in force before any workload is created")
		}
	})

	for _, kind := range slices.Compact(namesOf(s.missing, kindOf)) {
		objects := s.missingOf(kind)
		at := s.Content.order.stage(objects[0])
		if at > electionStage {
			addElections()
		}
		if at > inForceStage {
			addQuotaWait()
		}
		add(at, plan.Create, kindObjects, kind, some(namesOf(objects, (*kube.Object).GetName)))
	}

	addElections()
	addQuotaWait()
	add(lastStage, plan.Update, kindOwners, s.name(), "sets ownerReferences on the restored objects")
	return p
}

// whole reports whether the namespace lacks nothing, and no restore of it is unfinished.
func (s *Survey) whole() bool {
	return s.live != nil && len(s.claims)+len(s.missing) == 0 && s.progress.Run == ""
}

func (s *Survey) missingOf(kind string) []*kube.Object {
	return slices.DeleteFunc(slices.Clone(s.missing), func(o *kube.Object) bool { return kindOf(o) != kind })
}

// describe returns the reason and the losses of a claim's step in the plan.
func (s *Survey) describe(c claim) (string, []plan.Loss) {
	switch {
	case c.begun && s.volumeName(c) != "":
		return "an earlier run gave it the volume " + s.volumeName(c), nil
	case c.retained:
		return "gets its retained volume " + c.old.Name + " again", nil
	case c.from != nil:
		return "a new volume of " + words.GB(s.newVolume(c).Size) + " from " + s.Data[c.GetName()].Origin(), nil
	case c.lost != "":
		return "begins empty; " + c.lost, []plan.Loss{{What: "the volume of the claim"}}
	}
	return "it had no volume yet", nil
}

func (s *Survey) notes() []string {
	notes := s.Content.Notes()
	note := func(what string, objects []*kube.Object) {
		if len(objects) > 0 {
			notes = append(notes, what+": "+some(namesOf(objects, nameOf)))
		}
	}

	existing := func(keep func(*kube.Object) bool) []*kube.Object {
		return slices.DeleteFunc(slices.Clone(s.existing), func(o *kube.Object) bool { return !keep(o) })
	}

	note("these had not finished, and will run again", slices.DeleteFunc(s.missingOf("Job.batch"), returnsFinished))
	note("these come back as finished, so that no release runs them again",
		slices.DeleteFunc(s.missingOf("Job.batch"), func(o *kube.Object) bool { return !returnsFinished(o) }))
	note("these lose their status, so pause their operator first if it must not repeat a finished task",
		slices.DeleteFunc(slices.Clone(s.missing), func(o *kube.Object) bool { return !mayBeRepeated(o) }))
	note("these get no owner, so that their operator can adopt them", s.claimsToAdopt())

	notes = append(notes, s.describePinned()...)
	notes = append(notes, s.describeOffers(false)...)
	note("these already exist, and are not changed", existing(func(o *kube.Object) bool {
		offered := slices.ContainsFunc(s.offers, func(d offer) bool { return isClaim(o) && d.claim == o.GetName() })
		return !offered && !isDefaultAccount(o) && !managedBy(o, kube.Manager)
	}))
	note("left out, because they are still being deleted", s.leaving)
	note("left out, because the cluster no longer serves their kinds", s.unserved)
	note(advice.Sayf("left to `%s`, which creates them from the current file", advice.Up()).Text, s.forUp)
	note("left out, because a member may have left since; apply the tenant's objects again", s.members)

	if s.Tenant != nil && !s.whole() {
		notes = append(notes, s.name()+" is a tenant, so it is confined before its objects come back")
	}
	if lacks := s.lackedLabels(); len(lacks) > 0 {
		notes = append(notes, "the namespace exists, and does not get these labels back: "+some(lacks))
	}
	if !s.whole() { // otherwise the result follows at once
		notes = append(notes, s.otherData()...)
	}
	return append(notes, s.fenced().cautions()...)
}

// mayBeRepeated reports whether an object might be a task that runs again once it has lost its status. It skips the
// common API groups whose resources are known not to be tasks.
func mayBeRepeated(o *kube.Object) bool {
	harmless := []string{"gateway.networking.k8s.io", "gateway.envoyproxy.io", "cert-manager.io", "cilium.io"}
	return losesStatus(o) && !slices.Contains(harmless, o.GroupVersionKind().Group) && !isDatabase(o)
}

// otherData describes data that the user might prefer to what the claims get.
func (s *Survey) otherData() (lines []string) {
	for _, c := range s.claims {
		if c.retained && s.FromPoint {
			lines = append(lines, c.GetName()+" gets its retained volume, because the point has no data of it")
		}
	}
	return slices.Concat(s.Skipped().Lines(), lines, s.describeOffers(true), s.answers.warnings)
}

// lackedLabels lists the labels that an existing namespace does not get back. They matter because they select the
// policies for its pods.
func (s *Survey) lackedLabels() (lacks []string) {
	if s.live == nil {
		return nil
	}

	for key, value := range s.Content.namespace.GetLabels() {
		if s.live.GetLabels()[key] == value {
			continue
		}

		setForTenant := !s.whole() && s.tenantLabels(s.live)[key] != ""
		if !setForTenant {
			lacks = append(lacks, key+"="+value)
		}
	}
	slices.Sort(lacks)
	return lacks
}

// Check refuses a restore that would stop halfway, or restore less than the etcd snapshot and the restore point
// promise.
func (s *Survey) Check(ctx context.Context) error {
	if s.Tenant != nil && !s.whole() {
		if err := s.Tenant.Check(ctx); err != nil {
			return err
		}
	}

	lacks := slices.Clone(s.Content.unreadable)
	for _, o := range s.unserved {
		lacks = append(lacks, "the cluster serves no "+o.GetKind()+" of "+o.GetAPIVersion()+
			"; install its definition with that version, or convert the output of --print")
	}

	for _, o := range s.leaving {
		lacks = append(lacks, nameOf(o)+" is still being deleted; stop what uses it, and wait until it is gone")
	}

	var volumes []NewVolume
	for _, c := range s.claims {
		if s.live != nil && !c.begun { // its quota may have no room
			if err := s.tryClaim(ctx, manifestOf(c.Object)); kube.Refused(err) {
				lacks = append(lacks, "the cluster refuses "+nameOf(c.Object)+": "+kube.Why(err))
			}
		}

		if c.damaged {
			lacks = append(lacks, s.Data[c.GetName()].Lack(c.lost))
		} else if c.from != nil {
			volumes = append(volumes, s.newVolume(c))
		}
	}

	var incompleteErr, quotaErr error
	if len(lacks) > 0 && !s.Partial {
		incompleteErr = outcome.Refuse("the namespace "+s.name()+" cannot be restored completely, and nothing was changed",
			strings.Join(slices.Compact(lacks), "\n"),
			advice.Sayf("fix that if you can, or give --snapshot an earlier restore point from `%s`; --partial restores the "+
				"rest, and the affected claims get earlier data or start empty", advice.Bastide("backup", "list", advice.Env)))
	}

	if len(volumes) > 0 {
		quotaErr = s.Volumes.Fit(ctx, volumes)
	}
	return errors.Join(incompleteErr, quotaErr)
}

// Restored is what a run has created.
type Restored struct {
	Namespace string   `json:"namespace"`
	Snapshot  string   `json:"snapshot"`
	Point     string   `json:"point,omitempty"`
	Objects   int      `json:"objects"`
	Volumes   int      `json:"volumes"`                // claims that have their data
	Empty     []string `json:"emptyClaims,omitempty"`  // those whose data is lost
	Refused   []string `json:"refused,omitempty"`      // objects that the cluster did not take
	NewPorts  []string `json:"newNodePorts,omitempty"` // Services that got other node ports, because one was taken
	Unchanged bool     `json:"unchanged,omitempty"`    // the namespace lacked nothing
	Gone      []string `json:"gone,omitempty"`         // objects that something has deleted again
	Unchecked string   `json:"unchecked,omitempty"`    // why the objects could not be read back
	OtherData []string `json:"otherData,omitempty"`    // where claims have data that they did not get

	GitOps syncpause.Result `json:"gitops,omitzero"`

	Fenced []string `json:"-"` // the lines of OtherData about databases that are down

	lost []string // those of Gone that were meant to stay
}

// Bare reports whether only the namespace and some claims were restored.
func (r Restored) Bare() bool { return r.Snapshot == NoSnapshot }

// Failure returns an error if a restored object is gone again, or could not be read back.
func (r Restored) Failure() error {
	switch {
	case len(r.lost) > 0:
		return outcome.Fail("these restored objects are gone again: "+strings.Join(r.lost, ", "),
			"something has deleted them, as Argo CD does if they are not in git", "correct that, and run the command again")
	case r.Unchecked != "":
		return outcome.Unproven(outcome.CannotTell("the namespace "+r.Namespace+" could not be read back", r.Unchecked,
			"run the command again, which creates only what is missing"))
	}
	return nil
}

// Result returns what the plan creates.
func (s *Survey) Result() Restored {
	r := Restored{Namespace: s.name(), Snapshot: s.Content.Snapshot, Point: s.Point(), OtherData: s.otherData(),
		Objects: len(s.missing) + len(s.claims) - len(s.refused()), Refused: s.refused(), Unchanged: s.whole()}
	r.Fenced = s.fenced().notices()
	r.OtherData = append(r.OtherData, r.Fenced...)
	r.NewPorts = slices.Sorted(slices.Values(s.answers.newPorts))
	for _, c := range s.claims {
		if _, refused := s.answers.refused[nameOf(c.Object)]; refused {
			continue
		}
		if c.lost != "" {
			r.Empty = append(r.Empty, c.GetName())
		} else if c.hasData() {
			r.Volumes++
		}
	}
	return r
}

// ReadBack returns the result after the plan was applied. It counts only the objects that still exist.
func (s *Survey) ReadBack(ctx context.Context) Restored {
	r := s.Result()
	created := slices.Clone(s.missing)
	for _, c := range s.claims {
		created = append(created, c.Object)
	}

	gone := make([]bool, len(created))
	err := each(ctx, created, func(ctx context.Context, i int, o *kube.Object) error {
		if _, refused := s.answers.refused[nameOf(o)]; refused {
			return nil
		}

		have, err := s.API.Find(ctx, o)
		if err != nil {
			return err
		}
		gone[i] = have == nil || have.GetDeletionTimestamp() != nil
		return nil
	})
	if err != nil {
		r.Unchecked = err.Error()
	}

	for i, o := range created {
		if !gone[i] {
			continue
		}

		r.Gone = append(r.Gone, nameOf(o))
		r.Objects--
		if !mayEnd(o) {
			r.lost = append(r.lost, nameOf(o))
		}
		if n := i - len(s.missing); n >= 0 && s.claims[n].hasData() { // created ends with the claims
			r.Volumes--
		}
	}
	return r
}

func (c claim) hasData() bool { return c.lost == "" && (c.retained || c.from != nil) }

// mayEnd reports whether it is normal for an object to be deleted, because it has done its work or its owner replaces
// it.
func mayEnd(o *kube.Object) bool {
	replaceable := len(o.GetOwnerReferences()) > 0 && !isClaim(o)
	return kindOf(o) == "Pod" || kindOf(o) == "Job.batch" || replaceable
}

// ClaimsFromPoint names the claims that get a new volume with the data of a restore point.
func (s *Survey) ClaimsFromPoint() (names []string) {
	for _, c := range s.claims {
		if c.from != nil {
			names = append(names, c.GetName())
		}
	}
	return names
}
