package argocd

import (
	"context"
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// Resumption is a reading of the paused Applications, after Argo CD has compared them with git.
type Resumption struct {
	Switch
	Paused     Tree
	all        Tree
	claims     []*kube.Object // the restored ones that still exist
	unprunable []Resource     // that git lacks, and that forbid their pruning
}

// Obstacle is why an Application stays paused.
type Obstacle struct {
	Application
	Unknown string       // why bastide cannot tell what it would do; otherwise
	Claim   *kube.Object // is what it would delete,
	Lacking Resource     // because git lacks this
}

// Look changes nothing but the status of the Applications.
func (s Switch) Look(ctx context.Context) (r Resumption, err error) {
	r.Switch = s
	if r.all, err = ReadTree(ctx, s.API); err != nil {
		return r, err
	}
	if r.Paused = r.all.Only(Application.PausedByRestore); len(r.Paused) == 0 {
		return r, nil
	}
	if err := r.readClaims(ctx); err != nil {
		return r, err
	}
	// A parent that runs may have a new version of its child, and that has to be the one which is compared.
	parents := r.all.Only(func(a Application) bool {
		return a.Automated() && a.watched() && slices.ContainsFunc(r.Paused, a.applies)
	})
	if _, err = s.refresh(ctx, parents); err == nil {
		_, err = s.await(ctx, func(t Tree) bool {
			return len(t.next()) == 0 || len(t.next().Only(t.updating)) < len(t.next())
		})
	}
	if err == nil {
		r.all, err = s.refresh(ctx, r.Paused.Only(func(a Application) bool { return a.watched() || r.atStake(a) }))
	}
	r.Paused = r.all.Only(Application.PausedByRestore)
	if err == nil {
		err = r.readUnprunable(ctx)
	}
	return r, err
}

func (r *Resumption) readUnprunable(ctx context.Context) error {
	for _, o := range r.Obstacles() {
		if o.Lacking.Version == "" {
			continue
		}
		name := &kube.Object{}
		name.SetAPIVersion(path.Join(o.Lacking.Group, o.Lacking.Version))
		name.SetKind(o.Lacking.Kind)
		name.SetNamespace(o.Lacking.Namespace)
		name.SetName(o.Lacking.Name)
		live, err := r.API.Find(ctx, name)
		if err != nil {
			return err
		}
		if live != nil && kept(live, "Prune") {
			r.unprunable = append(r.unprunable, o.Lacking)
		}
	}
	return nil
}

func (r *Resumption) readClaims(ctx context.Context) error {
	var restored []string
	for _, a := range r.Paused {
		restored = append(restored, a.note().Claims...)
	}
	all, err := r.API.ListAs[map[string]any](ctx, kube.PersistentVolumeClaims)
	for _, content := range all {
		claim := &kube.Object{Object: content}
		claim.SetKind(claimKind) // the items of a list lack it
		if slices.Contains(restored, AllClaims) || slices.Contains(restored, claim.GetNamespace()+"/"+claim.GetName()) {
			r.claims = append(r.claims, claim)
		}
	}
	r.claims = slices.DeleteFunc(r.claims, func(c *kube.Object) bool { return c.GetDeletionTimestamp() != nil })
	return err
}

// next are the paused ones whose turn it is. A parent comes first, unless it would end the pause of its child.
func (t Tree) next() Tree {
	paused := t.Only(Application.PausedByRestore)
	free := paused.Only(func(a Application) bool {
		return !slices.ContainsFunc(paused, func(b Application) bool {
			return (b.applies(a) && !a.resumesWith(b)) || (a.applies(b) && b.resumesWith(a))
		})
	})
	if len(free) == 0 { // they apply each other
		return paused
	}
	return free
}

// differs says that git has another version of a child.
func (a Application) differs(child Application) bool {
	return slices.ContainsFunc(a.Status.Resources, func(r Resource) bool { return child.is(r) && r.Status != "Synced" })
}

// updating says that a parent is about to apply another version of its child.
func (t Tree) updating(child Application) bool {
	return slices.ContainsFunc(t.parents(child), func(p Application) bool { return p.Syncing() && p.differs(child) })
}

// atStake says that some commit could make it delete a restored claim.
func (r Resumption) atStake(a Application) bool {
	return a.Prunes() && slices.ContainsFunc(r.claims, func(claim *kube.Object) bool {
		return len(r.all.carriers(a, claim, "Prune")) > 0
	})
}

// Outdated says that an Application gets another version before its turn, and is judged as that.
func (r Resumption) Outdated(a Application) bool {
	changes := func(p Application) bool { return p.differs(a) && !a.resumesWith(p) }
	return !r.ready().Has(a) && (r.all.updating(a) || slices.ContainsFunc(r.Paused.parents(a), changes))
}

// ForbidsPruning says that an object which git lacks is known to forbid its pruning.
func (r Resumption) ForbidsPruning(object Resource) bool {
	return slices.Contains(r.unprunable, object) ||
		slices.ContainsFunc(r.claims, func(c *kube.Object) bool { return object.isClaim(c) && kept(c, "Prune") })
}

// Unjudged reads which of the paused Applications have lost their pause in another way than by being resumed, and would
// prune a restored claim, or have done so.
func (r Resumption) Unjudged(ctx context.Context, resumed Tree) (found []Obstacle, err error) {
	others := r.Paused.Only(func(a Application) bool { return !resumed.Has(a) && r.atStake(a) })
	if len(others) == 0 {
		return nil, nil
	}
	r.all, err = r.refresh(ctx, others)
	for _, a := range r.all.Only(others.Has).Only(Application.Automated) {
		found = append(found, r.obstaclesOf(a)...)
	}
	return found, err
}

// Obstacles are those of all that can be judged now.
func (r Resumption) Obstacles() (found []Obstacle) {
	for _, a := range r.Paused {
		switch {
		case len(r.ready()) == 0 && r.all.updating(a):
			found = append(found, Obstacle{Application: a, Unknown: "its parent is still applying it"})
		case !r.Outdated(a):
			found = append(found, r.obstaclesOf(a)...)
		}
	}
	return found
}

func (r Resumption) ready() Tree {
	return r.all.next().Only(func(a Application) bool { return !r.all.updating(a) })
}

func (r Resumption) obstaclesOf(a Application) (found []Obstacle) {
	if a.refreshing() && (a.watched() || r.atStake(a)) {
		found = append(found, Obstacle{Application: a, Unknown: "Argo CD has not compared it within " + r.Wait.String()})
	}
	if !r.atStake(a) || (!a.watched() && len(found) > 0) {
		return found
	}
	if state := a.Status.Sync.Status; state != "Synced" && state != "OutOfSync" { // all its objects seem to be lacking
		why := "Argo CD cannot compare it with git"
		if i := slices.IndexFunc(a.Status.Conditions, Condition.IsError); i >= 0 {
			why += ": " + Printable(a.Status.Conditions[i].Message)
		}
		return append(found, Obstacle{Application: a, Unknown: why})
	}
	for _, claim := range r.claims {
		for _, carrier := range r.all.carriers(a, claim, "Prune") {
			if carrier.RequiresPruning && !slices.Contains(r.unprunable, carrier) {
				found = append(found, Obstacle{Application: a, Claim: claim, Lacking: carrier})
			}
		}
	}
	return found
}

// ToRetain are the claims of Applications that a parent may change or delete after this turn. That cannot be judged
// first, so their volumes get the reclaim policy Retain.
func (r Resumption) ToRetain() []*kube.Object {
	ready := r.ready()
	unjudged := r.all.Only(func(a Application) bool {
		return (a.Prunes() || a.cascades()) && slices.ContainsFunc(r.all.parents(a), func(p Application) bool {
			if p.PausedByRestore() {
				return ready.Has(a) || (ready.Has(p) && (p.Kind == setKind || p.differs(a)))
			}
			return ready.Has(a) && p.Automated() && (p.differs(a) || p.Status.Sync.Status == "Unknown")
		})
	})
	return slices.DeleteFunc(slices.Clone(r.claims), func(claim *kube.Object) bool {
		return volumeOf(claim) == "" || !slices.ContainsFunc(unjudged, func(a Application) bool {
			return len(r.all.carriers(a, claim, "Prune"))+len(r.all.carriers(a, claim, "Delete")) > 0
		})
	})
}

func volumeOf(claim *kube.Object) string {
	name, _, _ := unstructured.NestedString(claim.Object, "spec", "volumeName")
	return name
}

// ResumeNext resumes those whose turn it is, and returns those that then sync by themselves. Call it only without
// obstacles, and then look again.
func (r Resumption) ResumeNext(ctx context.Context) (Tree, error) {
	for _, claim := range r.ToRetain() {
		uri := kube.PersistentVolumes.Named(volumeOf(claim))
		if err := r.API.PatchAs(ctx, pauser, uri, reclaim.RetainPatch(string(claim.GetUID()))); err != nil {
			return nil, err
		}
	}
	ready := r.ready()
	for _, a := range ready {
		if err := r.patch(ctx, a, a.resume()); err != nil {
			return nil, err
		}
	}
	now, err := r.refresh(ctx, ready.Only(Application.watched))
	return now.Only(ready.Has).Only(Application.Automated), err
}
