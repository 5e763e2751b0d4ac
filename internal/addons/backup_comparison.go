package addons

import (
	"maps"
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/nulls"
	"bastide/internal/addons/object"
	"bastide/internal/addons/restored"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// SnapshotReader returns the objects of an etcd snapshot whose keys a function chooses, such as configmaps/shop/app.
type SnapshotReader func(chosen func(key string) bool) ([]*kube.Object, error)

// BackupComparison says what applying the file would do to the add-ons in a backup.
type BackupComparison struct {
	Differing []Difference    // of the user's own charts and manifests
	Holds     []restored.Hold // that the backup has from an earlier restore
	FileLacks bool            // the backup has objects of add-ons that are not in the file
}

// Difference is an add-on that differs from a backup.
type Difference struct {
	AddOn string
	How   Differs
	Runs  []string // the Jobs and hooks that applying it would run
}

// Differs says how an add-on differs from a backup, in the words that follow its name.
type Differs string

// The ways in which it can differ.
const (
	Changed      Differs = "differs from the backup"
	MaybeChanged Differs = "may differ from the backup" // only a dry run could tell
	Added        Differs = "is newer than the backup"
	Removed      Differs = "is only in the backup"
	Uncompared   Differs = "was not compared with the backup" // it is left out
)

// CompareWithBackup compares the add-ons of the last Observe with the objects in a snapshot. It needs no cluster. An
// object that it cannot read counts as different.
func (l *Layer) CompareWithBackup(read SnapshotReader) (c BackupComparison, err error) {
	if l.Wanted.Unread != nil && len(l.Wanted.LeftOut) == 0 {
		return c, l.Wanted.Unread
	}

	known, err := inventoriesInSnapshot(read)
	if err != nil {
		return c, err
	}
	c.Holds = known.holds()
	for _, name := range slices.Sorted(maps.Keys(known)) {
		if known[name].given || name == UnfinishedDestroy || len(known.left(name, l.Wanted.all)) == 0 {
			continue
		}

		c.FileLacks = true
		if !isUsersAddOn(l.Estate, name) && !l.Estate.IsBuiltInAddOn(name) {
			c.Differing = append(c.Differing, Difference{AddOn: name, How: Removed})
		}
	}

	own := slices.DeleteFunc(slices.Clone(l.Wanted.all), func(a addOn) bool {
		return !isUsersAddOn(l.Estate, a.name) || known[a.name].given
	})
	stored, err := readCounterparts(read, own)
	if err != nil {
		return c, err
	}

	defined := dependenciesOf(l.Estate, l.Wanted.all)
	for _, a := range own {
		if diff := stored.compare(a, known[a.name], known.left(a.name, l.Wanted.all), defined); diff.How != "" {
			c.Differing = append(c.Differing, diff)
		}
	}
	return c, nil
}

func isUsersAddOn(e *estate.Estate, name string) bool {
	return slices.ContainsFunc(e.Addons.Charts, func(c estate.Chart) bool { return c.Name == name }) ||
		slices.ContainsFunc(e.Addons.Manifests, func(m estate.Manifests) bool { return m.Name == name })
}

func inventoriesInSnapshot(read SnapshotReader) (inventories, error) {
	objects, err := read(func(key string) bool {
		name, inFolder := strings.CutPrefix(key, "configmaps/"+metav1.NamespaceSystem+"/")
		return inFolder && (name == restored.HoldsName || strings.HasPrefix(name, inventoryPrefix))
	})
	if err != nil {
		return nil, err
	}

	typed := make([]core.ConfigMap, len(objects))
	for i, o := range objects {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &typed[i]); err != nil {
			return nil, err
		}
	}
	return inventoriesIn(typed)
}

// storedObjects are objects of a snapshot, by their keys.
type storedObjects map[object.Ref]*kube.Object

// readCounterparts chooses by name, because only an API server knows the folder of each kind.
func readCounterparts(read SnapshotReader, all []addOn) (storedObjects, error) {
	names := sets.New[string]()
	for _, a := range all {
		for _, o := range a.everything() {
			names.Insert(o.GetName())
		}
	}

	objects, err := read(func(key string) bool { return names.Has(path.Base(key)) })
	stored := storedObjects{}
	for _, o := range objects {
		if served, err := asServed(o); err == nil { // otherwise it counts as different
			stored[object.RefOf(o).Key()] = served
		}
	}
	return stored, err
}

// compare returns how an add-on differs from the stored objects. New passwords in Secrets do not count.
func (s storedObjects) compare(a addOn, has inventory, leaving []object.Ref, defined dependencies) Difference {
	if a.missing != nil {
		return Difference{AddOn: a.name, How: Uncompared}
	}

	a = s.withRandomValues(a)
	hooks := hooksAfterRestore(a, has)
	certain := len(hooks)+len(leaving) > 0

	var changed []*kube.Object
	for _, o := range a.objects {
		have := s[object.RefOf(o).Key()]
		offered := marked(withLiveClass(a.withPasswordsOf(have, o), have), have)
		if have != nil && applied.Already(have, offered) {
			continue
		}

		pruned := nulls.DropBy(defined.kinds[object.RefOf(o).GroupKind()].Object, offered)
		if have != nil && pruned != nil && applied.Already(have, pruned) {
			continue
		}

		changed = append(changed, o)
		certain = certain || have == nil || len(compare(have, applied.Foresee(have, offered))) > 0
	}

	diff := Difference{AddOn: a.name, Runs: slices.Concat(hooks, jobsAmong(changed))}
	switch {
	case certain && len(has.objects) == 0:
		diff.How = Added
	case certain:
		diff.How = Changed
	case len(changed) > 0:
		diff.How = MaybeChanged
	}
	return diff
}

// withRandomValues gives a chart the random values that the stored objects have.
func (s storedObjects) withRandomValues(a addOn) addOn {
	if a.random == nil {
		return a
	}

	stored := map[chart.Name]*kube.Object{}
	for _, name := range a.random.Objects {
		stored[name] = s[object.Ref(name).Key()]
	}
	filled, _ := a.withRandomValuesFrom(stored) // after a failure, its blanks count as differences
	return filled
}

// hooksAfterRestore names the Jobs and Pods among the hooks that would be due in the restored cluster.
func hooksAfterRestore(a addOn, has inventory) (names []string) {
	if len(a.hooks) == 0 {
		return nil
	}

	due := has.hooks.Due
	switch digest, _ := a.release(); { // without a digest, they count as due
	case len(has.objects) == 0:
		due = hooks.Install
	case due != "":
	case digest != "" && digest == has.hooks.Release:
		return nil
	default:
		due = hooks.Upgrade
	}

	for _, o := range hooks.At(a.hooks, due.Before(), due.After()) {
		if hooks.RunsOnce(o) {
			names = append(names, "the hook "+object.RefOf(o).String())
		}
	}
	return names
}

func jobsAmong(objects []*kube.Object) (names []string) {
	for _, o := range objects {
		if o.GetKind() == "Job" {
			names = append(names, "the "+object.RefOf(o).String())
		}
	}
	return names
}
