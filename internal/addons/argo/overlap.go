package argo

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// Only the inventory records a hand-over, so a new cluster or an old etcd snapshot has no record of it. But the
// objects show what an Application has applied. up leaves that alone, or the two would overwrite each other in turn.

// AddOn is an add-on as far as Argo CD can have it.
type AddOn struct {
	Name        string
	Public      []*kube.Object // the objects that can be in git
	Listed      []object.Ref   // by its inventory
	Application string         // NAMESPACE/NAME of the one that it was given to; empty if that is not known
	InFile      []object.Ref   // the objects of all add-ons

	// Offer returns an object as bastide would apply it over the cluster's.
	Offer func(ctx context.Context, o, have *kube.Object) (*kube.Object, error)
	// Differs reports whether that may change it.
	Differs func(ctx context.Context, o, have *kube.Object) (bool, error)
}

// Overlap is what Applications have of an add-on. The zero value is nothing.
type Overlap struct {
	App      *Application
	Whole    bool           // they have the add-on, and not only single objects of it
	Renamed  bool           // git has one of its objects under another name
	Disputed []*kube.Object // git has these in another version than the file, or has deleted them
}

// LeavesAll says that up treats the add-on as handed over, because half of each version might not work.
func (v Overlap) LeavesAll() bool { return v.Whole && len(v.Disputed) > 0 }

// Leaves says that up must not apply an object.
func (v Overlap) Leaves(o *kube.Object) bool {
	return slices.ContainsFunc(v.Disputed, func(d *kube.Object) bool { return object.RefOf(d) == object.RefOf(o) })
}

// Found are the public objects of an add-on in the cluster. One that does not exist is nil, and one that a
// reader may not read has no entry.
type Found map[object.Ref]*kube.Object

// telling are the objects that tell whose an add-on is. Other programs often share its namespace and its kinds.
func (a AddOn) telling() []*kube.Object {
	if own := slices.DeleteFunc(slices.Clone(a.Public), object.IsFoundation); len(own) > 0 {
		return own
	}
	return a.Public
}

// Find reads the public objects from the cluster.
func (a AddOn) Find(ctx context.Context, api *kube.Client) (Found, error) {
	found := Found{}
	var mu sync.Mutex
	err := object.Each(ctx, a.Public, func(ctx context.Context, o *kube.Object) error {
		have, err := api.Find(ctx, o)
		if api.Hidden(err) || object.NoWebhook(err) {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		found[object.RefOf(o)] = have
		return err
	})
	return found, err
}

// OverlapWith reads what the Applications have of an add-on.
func (all Applications) OverlapWith(ctx context.Context, api *kube.Client, a AddOn) (Overlap, error) {
	if len(all) == 0 || len(a.Listed) == 0 {
		return Overlap{}, nil
	}
	found, err := a.Find(ctx, api)
	if err != nil {
		return Overlap{}, err
	}
	v := all.extent(a, found)
	listed := object.KeysOf(a.Listed)
	for _, o := range a.Public {
		have, read := found[object.RefOf(o)]
		disputed := read && have == nil && v.Whole && listed[object.RefOf(o).Key()] && v.App.deleted(a, o, found)
		app := all.Of(have)
		if app != nil {
			if disputed, err = app.disputes(ctx, a, o, have); err != nil {
				return Overlap{}, err
			}
		}
		if disputed {
			v.App = cmp.Or(v.App, app)
			v.Disputed = append(v.Disputed, o)
		}
	}
	return v, nil
}

// extent finds the Application of an add-on. It has the whole if it has all workloads, or half of the objects.
func (all Applications) extent(a AddOn, found Found) (v Overlap) {
	telling := a.telling()
	var others []*kube.Object
	for _, o := range telling {
		app := all.Of(found[object.RefOf(o)])
		if app == nil {
			others = append(others, o)
		}
		v.App = cmp.Or(v.App, app)
	}
	if v.App == nil {
		return v
	}
	runs := func(o *kube.Object) bool { return slices.Contains(object.Workloads, o.GetKind()) }
	v.Whole = 2*len(others) <= len(telling) || (slices.ContainsFunc(telling, runs) && !slices.ContainsFunc(others, runs))
	v.Renamed = v.App.renamed(others, a.InFile)
	return v
}

// deleted says that the Application has pruned a missing object: git lacks it, and has all that is left of the add-on.
func (a *Application) deleted(on AddOn, o *kube.Object, found Found) bool {
	return !a.Lists(o) && !slices.ContainsFunc(on.telling(), func(other *kube.Object) bool {
		have := found[object.RefOf(other)]
		return have != nil && !a.HasApplied(have)
	})
}

// disputes says that applying the object o of the file would change a field that the Application has set. If bastide
// has set the same value, the file has changed since. That counts only if the Application would put the value back.
func (a *Application) disputes(ctx context.Context, on AddOn, o, have *kube.Object) (bool, error) {
	offered, err := on.Offer(ctx, o, have)
	if err != nil {
		return false, err
	}
	owners := have.DeepCopy()
	if a.syncsAgain() {
		owners.SetManagedFields(slices.DeleteFunc(have.GetManagedFields(), func(f metav1.ManagedFieldsEntry) bool {
			return f.Manager == kube.Manager
		}))
	}
	taken, err := kube.TakenFields(owners, offered)
	if !slices.ContainsFunc(taken, func(t kube.Taken) bool { return t.Manager == Manager }) {
		return false, err
	}
	return on.Differs(ctx, o, have) // two spellings can mean the same
}

// Warning says what up leaves alone, and how to end that.
func (v Overlap) Warning(name string, mayHandOver bool) string {
	what := words.AndMore(object.RefOf(v.Disputed[0]).String(), len(v.Disputed)-1)
	left := "that part of the add-on " + name
	if v.Whole {
		left = "the add-on " + name + ", except for its Secrets,"
	}
	do := "write the same into git and into the file"
	if v.Whole && mayHandOver {
		do = fmt.Sprintf("keep git's version with `%s`", advice.Bastide("gitops", "handover", advice.Env, name))
	}
	return fmt.Sprintf("the Application %s and the file differ in %s, so up leaves %s to Argo CD; %s, or go back to "+
		"the file's version with `%s`", v.App.ID(), what, left, do, advice.Bastide("gitops", "takeback", advice.Env, name))
}

// KeepersOf finds the Applications that have an add-on, even if git has renamed all its objects.
func (all Applications) KeepersOf(a AddOn, found Found) (out Applications) {
	telling := a.telling()
	for _, app := range all {
		if slices.ContainsFunc(telling, func(o *kube.Object) bool {
			return app.Lists(o) || app.HasApplied(found[object.RefOf(o)])
		}) {
			out = append(out, app)
		}
	}
	if len(out) > 0 {
		return out
	}
	for _, app := range all {
		recorded := app.ID() == a.Application
		uncompared := len(app.inGit) == 0 && app.Status.Sync.Status == "Unknown"
		if (recorded && uncompared) || ((recorded || a.Application == "") && app.renamed(telling, a.InFile)) {
			out = append(out, app)
		}
	}
	return out
}
