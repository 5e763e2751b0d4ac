package addons

import (
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/applied"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// SnapshotReader returns the objects of an etcd snapshot whose keys a function chooses, such as configmaps/shop/app.
type SnapshotReader func(chosen func(key string) bool) ([]*kube.Object, error)

// BackupComparison says what applying the file would do to the add-ons in a backup.
type BackupComparison struct {
	Differing []Difference // of the user's own charts and manifests
	Holds     []Hold       // that the backup has from an earlier restore
	FileLacks bool         // the backup has objects of add-ons that are not in the file
}

// Difference is an add-on that differs from a backup.
type Difference struct {
	AddOn string
	New   bool     // the backup lacks it
	Runs  []string // the Jobs and hooks that applying it would run
}

// CompareWithBackup compares the add-ons of the last Observe with the objects in a snapshot. It needs no cluster. An
// object that it cannot read counts as different.
func (l *Layer) CompareWithBackup(read SnapshotReader) (c BackupComparison, err error) {
	known, err := inventoriesInSnapshot(read)
	if err != nil {
		return c, err
	}
	c.Holds = known.holds()
	for name, has := range known {
		c.FileLacks = c.FileLacks || (!has.given && len(known.left(name, l.Wanted.all)) > 0)
	}

	own := slices.DeleteFunc(slices.Clone(l.Wanted.all), func(a addOn) bool {
		return !isUsersAddOn(l.Estate, a.name) || known[a.name].given
	})
	stored, err := readCounterparts(read, own)
	if err != nil {
		return c, err
	}

	for _, a := range own {
		has := known[a.name]
		changed := slices.DeleteFunc(slices.Clone(a.objects), func(o *kube.Object) bool {
			return has.passesHold(o) || stored.matches(a, o)
		})
		runs := slices.Concat(hooksAfterRestore(a, has), jobsAmong(changed))
		if len(changed)+len(runs)+len(known.left(a.name, l.Wanted.all)) > 0 {
			c.Differing = append(c.Differing, Difference{AddOn: a.name, New: len(has.objects) == 0, Runs: runs})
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
		return inFolder && (name == holdsName || strings.HasPrefix(name, inventoryPrefix))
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
type storedObjects map[ref]*kube.Object

// readCounterparts chooses by name, because only an API server knows the folder of each kind.
func readCounterparts(read SnapshotReader, all []addOn) (storedObjects, error) {
	names := sets.New[string]()
	for _, a := range all {
		for _, o := range a.objects {
			names.Insert(o.GetName())
		}
	}

	objects, err := read(func(key string) bool { return names.Has(path.Base(key)) })
	stored := storedObjects{}
	for _, o := range objects {
		stored[refOf(o).key()] = o
	}
	return stored, err
}

// matches reports whether applying an object would leave the stored one as it is.
func (s storedObjects) matches(a addOn, o *kube.Object) bool {
	have := s[refOf(o).key()]
	if have == nil {
		return false
	}

	offered := marked(o, have)
	return a.isRandom(o) || applied.Already(have, offered) || len(compare(have, applied.Foresee(have, offered))) == 0
}

// hooksAfterRestore names the Jobs and Pods among the hooks that would be due in the restored cluster.
func hooksAfterRestore(a addOn, has inventory) (names []string) {
	if len(a.hooks) == 0 {
		return nil
	}

	due := has.hooks.Due
	switch digest, _ := a.release(); { // without a digest, they count as due
	case len(has.objects) == 0:
		due = install
	case due != "":
	case digest != "" && digest == has.hooks.Release:
		return nil
	default:
		due = upgrade
	}

	for _, o := range a.hooksAt(due.before(), due.after()) {
		if runsOnce(o) {
			names = append(names, "the hook "+refOf(o).String())
		}
	}
	return names
}

func jobsAmong(objects []*kube.Object) (names []string) {
	for _, o := range objects {
		if o.GetKind() == "Job" {
			names = append(names, "the "+refOf(o).String())
		}
	}
	return names
}
