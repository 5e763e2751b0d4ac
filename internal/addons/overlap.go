package addons

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Only the inventory records a hand-over, so a new cluster or an old snapshot of etcd knows nothing of it. But the
// objects show what an Application has applied. up leaves that alone, or the two would overwrite each other in turn.

// overlap is what Applications have of an add-on. The zero value is nothing.
type overlap struct {
	app      *application
	whole    bool           // they have the add-on, and not only single objects of it
	renamed  bool           // git has one of its objects under another name
	disputed []*kube.Object // git has these in another version than the file, or has deleted them
}

// leavesAll says that up treats the add-on as handed over, because half of each version might not work.
func (v overlap) leavesAll() bool { return v.whole && len(v.disputed) > 0 }

// leaves says that up must not apply an object.
func (v overlap) leaves(o *kube.Object) bool {
	return slices.ContainsFunc(v.disputed, func(d *kube.Object) bool { return object.RefOf(d) == object.RefOf(o) })
}

// clusterObjects are the public objects of an add-on in the cluster. One that does not exist is nil, and one that a
// reader may not read has no entry.
type clusterObjects map[object.Ref]*kube.Object

func (a addOn) findPublic(ctx context.Context, api *kube.Client) (clusterObjects, error) {
	found := clusterObjects{}
	var mu sync.Mutex
	err := object.Each(ctx, a.public(), func(ctx context.Context, o *kube.Object) error {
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

// overlapWith reads what the Applications have of an add-on, which is one of those in file.
func (all applications) overlapWith(
	ctx context.Context, api *kube.Client, a addOn, has inventory, file []addOn,
) (overlap, error) {
	if len(all) == 0 || len(has.objects) == 0 {
		return overlap{}, nil
	}
	found, err := a.findPublic(ctx, api)
	if err != nil {
		return overlap{}, err
	}
	v := all.extent(a, found, file)
	listed := object.KeysOf(has.objects)
	for _, o := range a.public() {
		have, read := found[object.RefOf(o)]
		disputed := read && have == nil && v.whole && listed[object.RefOf(o).Key()] && v.app.deleted(a, o, found)
		app := all.of(have)
		if app != nil {
			if disputed, err = app.disputes(ctx, api, o, have); err != nil {
				return overlap{}, err
			}
		}
		if disputed {
			v.app = cmp.Or(v.app, app)
			v.disputed = append(v.disputed, o)
		}
	}
	return v, nil
}

// extent finds the Application of an add-on. It has the whole if it has all workloads, or half of the objects.
func (all applications) extent(a addOn, found clusterObjects, file []addOn) (v overlap) {
	telling := a.telling()
	var others []*kube.Object
	for _, o := range telling {
		app := all.of(found[object.RefOf(o)])
		if app == nil {
			others = append(others, o)
		}
		v.app = cmp.Or(v.app, app)
	}
	if v.app == nil {
		return v
	}
	runs := func(o *kube.Object) bool { return slices.Contains(object.Workloads, o.GetKind()) }
	v.whole = 2*len(others) <= len(telling) || (slices.ContainsFunc(telling, runs) && !slices.ContainsFunc(others, runs))
	v.renamed = v.app.renamed(others, file)
	return v
}

// deleted says that the Application has pruned a missing object: git lacks it, and has all that is left of the add-on.
func (a *application) deleted(on addOn, o *kube.Object, found clusterObjects) bool {
	return !a.lists(o) && !slices.ContainsFunc(on.telling(), func(other *kube.Object) bool {
		have := found[object.RefOf(other)]
		return have != nil && !a.applied(have)
	})
}

// disputes says that applying the object o of the file would change a field that the Application has set. If bastide
// has set the same value, the file has changed since. That counts only if the Application would put the value back.
func (a *application) disputes(ctx context.Context, api *kube.Client, o, have *kube.Object) (bool, error) {
	offered, _, err := toApply(ctx, api, o, have)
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
	if !slices.ContainsFunc(taken, func(t kube.Taken) bool { return t.Manager == argoCD }) {
		return false, err
	}
	s, err := judge(ctx, api, o, have) // two spellings can mean the same
	return s.mayChange(), err
}

// pending says what up leaves alone, and how to end that.
func (v overlap) pending(a addOn) string {
	what := object.RefOf(v.disputed[0]).String()
	if more := len(v.disputed) - 1; more > 0 {
		what += fmt.Sprintf(" and %d more", more)
	}
	left := "that part of the add-on " + a.name
	if v.whole {
		left = "the add-on " + a.name + ", except for its Secrets,"
	}
	do := "write the same into git and into the file"
	if v.whole && a.secretHook() == "" && a.refuseSecretsInGit() == nil {
		do = fmt.Sprintf("keep git's version with `%s`", advice.Bastide("gitops", "handover", advice.Env, a.name))
	}
	return fmt.Sprintf("the Application %s and the file differ in %s, so up leaves %s to Argo CD; %s, or go back to "+
		"the file's version with `%s`", v.app.ID(), what, left, do, advice.Bastide("gitops", "takeback", advice.Env, a.name))
}

// neverYields says that up applies and deletes the objects of an add-on whatever Argo CD does. Those that give
// rights or access count after they have left the file too.
func (l *Layer) neverYields(name string) bool {
	access := []string{estate.PeopleName, estate.TenantsName, estate.HostFirewallName}
	return l.needed(name) != "" || slices.Contains(access, name)
}

// readOverlap notes in the inventory what a rollout leaves to Argo CD.
func (r *rollout) readOverlap(ctx context.Context) error {
	if r.has.given || len(r.has.objects) == 0 || r.needed(r.name) != "" {
		return nil
	}
	apps, err := readApplications(ctx, r.api)
	if err == nil {
		r.has.overlap, err = apps.overlapWith(ctx, r.api, r.addOn, r.has, r.all)
	}
	return err
}

// keptByGit says why an object that has left an add-on stays for Argo CD; it is empty for most.
func (l *Layer) keptByGit(ctx context.Context, api *kube.Client, name string, have *kube.Object) (string, error) {
	if !touchedByArgoCD(have) || l.neverYields(name) {
		return "", nil
	}
	apps, err := readApplications(ctx, api)
	if app := apps.of(have); app != nil {
		return "the Application " + app.ID() + " has it", nil
	}
	return "", err
}
