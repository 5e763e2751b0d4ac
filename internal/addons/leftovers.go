package addons

import (
	"cmp"
	"context"

	"golang.org/x/sync/errgroup"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// wantedObjects are the add-ons of the file, with their objects by kind and name.
type wantedObjects struct {
	all       []addOn
	namesakes map[[2]string][]*kube.Object
}

func indexWanted(all []addOn) wantedObjects {
	w := wantedObjects{all, map[[2]string][]*kube.Object{}}
	for _, a := range all {
		for _, o := range a.everything() {
			key := [2]string{o.GetKind(), o.GetName()}
			w.namesakes[key] = append(w.namesakes[key], o)
		}
	}
	return w
}

// findLeftover reads an object that has left an add-on. If the object must not be deleted, spared says why. have is
// nil if there is nothing to delete or to report.
func (l *Layer) findLeftover(
	ctx context.Context, api *kube.Client, name string, file wantedObjects, has inventory, r object.Ref,
) (have *kube.Object, spared string, err error) {
	if have, err = api.Find(ctx, r.Object()); err != nil || have == nil {
		return nil, "", err
	}
	if wanted, err := stillWanted(ctx, api, file.namesakes[[2]string{r.Kind, r.Name}], have); wanted {
		return nil, "", err
	}
	switch spared = cmp.Or(object.ReasonToKeep(have), otherOwner(have)); {
	case spared != "":
	case !object.IsDeletable(have):
		spared = notCreated
	case hooks.Outlasts(have):
		spared = "it is a hook that can hold data, which Helm leaves too"
	case outlivesTenant(file.all, r):
		spared = "the tenant's namespace stays, and its pods keep running"
	default:
		spared, err = argo.KeptByGit(ctx, api, l.Estate, name, have)
	}
	if spared == "" && err == nil && IsApplication(l.Estate, name) {
		spared, err = unlocksData(ctx, api, has, have)
	}
	return have, spared, err
}

// leftover is a result of findLeftover.
type leftover struct {
	have   *kube.Object
	spared string
	err    error
}

// findLeftovers reads many at the same time, because Secrets are never listed.
func findLeftovers(
	ctx context.Context, l *Layer, api *kube.Client, name string, all []addOn, has inventory, old []object.Ref,
) []leftover {
	if len(old) == 0 {
		return nil
	}
	file := indexWanted(all)
	found := make([]leftover, len(old))
	var group errgroup.Group
	group.SetLimit(kube.AtOnce)
	for i, r := range old {
		group.Go(func() error {
			f := &found[i]
			f.have, f.spared, f.err = l.findLeftover(ctx, api, name, file, has, r)
			return nil
		})
	}
	_ = group.Wait() // each result has its own error
	return found
}
