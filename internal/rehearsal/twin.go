package rehearsal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"bastide/internal/addons/source"
	"bastide/internal/estate"
)

// Twin is a stage with two copies of an environment, which have the same throwaway keys.
type Twin struct {
	Before, After *Stage
	copied        map[string]bool // the files of Before that came from the user
}

// twinMarker marks a folder of which nothing may stay.
const twinMarker = ".bastide-twin"

// BuildTwin creates the stage for a change from one estate to another. The copies get the versions and the counts of
// these values, which may differ from their files. Reads gives the stage its secrets bundle.
func (f *Folder) BuildTwin(before, after *estate.Estate) (*Twin, error) {
	first, err := f.build("before", before, after)
	if err != nil {
		return nil, err
	}
	second := new(*first)
	second.Env = filepath.Join(f.Dir, "env")
	t := &Twin{first, second, map[string]bool{estate.FileName: true, source.LockFile: true}}
	for _, name := range before.RelativeFiles() {
		t.copied[filepath.Clean(name)] = true
	}
	if err := second.copyEnvironment(after); err != nil {
		return nil, err
	}
	return t, errors.Join(writeFile(filepath.Join(f.Dir, twinMarker), nil), second.replaceKeys(after),
		second.dropExclude(after), second.dropVPC(after), first.writeState(before), second.writeState(after),
		first.acknowledgeGrantedKeys(before, before), second.acknowledgeGrantedKeys(after, before),
		source.Copy(after, first.Env), source.Copy(before, first.Env)) // git seldom has the archives of charts
}

// acknowledgeGrantedKeys lets the twin register the SSH keys of the applied file, which are new only in its own region.
func (s *Stage) acknowledgeGrantedKeys(e, applied *estate.Estate) error {
	return s.edit(func(root *yaml.Node) {
		for _, p := range e.Members() {
			granted := slices.Contains(applied.SSHKeyOf(p.Name), p.SSHKey)
			if granted && !slices.Contains(e.Acknowledged, p.SSHKeyEntry()) {
				list := value(root, "acknowledged", yaml.SequenceNode)
				list.Content = append(list.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: p.SSHKeyEntry()})
			}
		}
	})
}

// writeState writes the fields that a twin may have changed in an estate.
func (s *Stage) writeState(e *estate.Estate) error {
	set := func(mapping *yaml.Node, key, text string) {
		*value(mapping, key, yaml.ScalarNode) = yaml.Node{Kind: yaml.ScalarNode, Value: text}
	}
	return s.edit(func(root *yaml.Node) {
		set(value(root, "talos", yaml.MappingNode), "version", e.Talos.Version)
		set(value(root, "kubernetes", yaml.MappingNode), "version", e.Kubernetes.Version)
		if on := e.Talos.WorkloadIsolation; on != nil {
			set(value(root, "talos", yaml.MappingNode), "workloadIsolation", strconv.FormatBool(*on))
		}
		if on := e.Network.PreferPrivateRoute; on != nil {
			set(value(root, "network", yaml.MappingNode), "preferPrivateRoute", strconv.FormatBool(*on))
		}
		if len(e.Frozen) == 0 {
			removeField(root, "frozen")
		}
		for i, pool := range e.Pools {
			if pools := value(root, "pools", yaml.SequenceNode); pool.MaxCount > 0 && i < len(pools.Content) {
				set(pools.Content[i], "count", strconv.Itoa(pool.Count))
			}
		}
	})
}

// Change lets the next commands use the second copy. It gets what commands have written into the first, such as the
// secrets bundle and people's credentials.
func (t *Twin) Change(p *Play) error {
	p.Stage = t.After
	return fs.WalkDir(os.DirFS(t.Before.Env), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case name == source.CacheDir:
			return fs.SkipDir
		case err != nil || !entry.Type().IsRegular() || t.copied[name]:
			return err
		}
		return copyFile(filepath.Join(t.Before.Env, name), filepath.Join(t.After.Env, name))
	})
}

// ForgetRegion deletes the folder of a region. If that belongs to a twin that was killed, it deletes the whole stage.
// It takes no lock: the dying process may still hold that, and no other rehearsal starts while the region runs.
func ForgetRegion(region string, killed bool) error {
	folder := Folder{Dir: filepath.Dir(region)}
	if _, err := os.Stat(filepath.Join(folder.Dir, twinMarker)); err == nil && killed {
		return folder.Remove()
	}
	return os.RemoveAll(region)
}
