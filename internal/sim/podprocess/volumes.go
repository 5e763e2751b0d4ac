package podprocess

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	core "k8s.io/api/core/v1"
)

// Sources read the content of volumes from the API server.
type Sources struct {
	Secret, ConfigMap func(name string, optional *bool) (map[string]string, error)
	Token             func(*core.ServiceAccountTokenProjection) (string, error)
}

// Mount creates or refreshes volumes. A volume keeps all its files if one of its sources fails.
func (f Folder) Mount(volumes []core.Volume, from Sources) error {
	var errs []error
	for _, v := range volumes {
		if err := mount(filepath.Join(string(f), v.Name), v, from); err != nil {
			errs = append(errs, fmt.Errorf("MountVolume.SetUp failed for volume %q : %w", v.Name, err))
		}
	}
	return errors.Join(errs...)
}

// mount leaves an emptyDir alone. A hostPath stays empty too, because a simulated node has no files.
func mount(dir string, v core.Volume, from Sources) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	all := files{}
	var err error
	switch {
	case v.Secret != nil:
		err = all.add(from.Secret, v.Secret.SecretName, v.Secret.Optional, v.Secret.Items)
	case v.ConfigMap != nil:
		err = all.add(from.ConfigMap, v.ConfigMap.Name, v.ConfigMap.Optional, v.ConfigMap.Items)
	case v.Projected != nil:
		for _, p := range v.Projected.Sources {
			err = errors.Join(err, all.project(p, from))
		}
	default:
		return nil
	}
	if err != nil {
		return err
	}
	return all.publish(dir)
}

// files are the content of a volume, by path. The API server has refused paths that leave the volume.
type files map[string]string

func (all files) project(p core.VolumeProjection, from Sources) (err error) {
	switch {
	case p.Secret != nil:
		err = all.add(from.Secret, p.Secret.Name, p.Secret.Optional, p.Secret.Items)
	case p.ConfigMap != nil:
		err = all.add(from.ConfigMap, p.ConfigMap.Name, p.ConfigMap.Optional, p.ConfigMap.Items)
	case p.ServiceAccountToken != nil:
		all[p.ServiceAccountToken.Path], err = from.Token(p.ServiceAccountToken)
	}
	return err
}

func (all files) add(
	read func(string, *bool) (map[string]string, error), name string, optional *bool, items []core.KeyToPath,
) error {
	values, err := read(name, optional)
	if err != nil {
		return err
	}
	if len(items) == 0 {
		maps.Copy(all, values)
	}
	for _, item := range items {
		if value, ok := values[item.Key]; ok {
			all[item.Path] = value
		} else if optional == nil || !*optional {
			return fmt.Errorf("%s has no key %s", name, item.Key)
		}
	}
	return nil
}

// dataLink leads to the present version of a volume. As with a kubelet, each file is a link through it, so that one
// rename changes all files.
const dataLink = "..data"

func (all files) publish(dir string) error {
	version := fmt.Sprintf("..%x", sha256.Sum256(fmt.Appendf(nil, "%q", all)))
	link := filepath.Join(dir, dataLink)
	previous, _ := os.Readlink(link) // a new volume has none
	if previous == version {
		return nil
	}
	keep := map[string]bool{dataLink: true, version: true, previous: true} // a reader may be inside the previous one
	for name, text := range all {
		file := filepath.Join(dir, version, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o640)); err != nil {
			return err
		}
		top, _, _ := strings.Cut(name, "/")
		keep[top] = true
		err := os.Symlink(filepath.Join(dataLink, top), filepath.Join(dir, top))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if err := errors.Join(os.Symlink(version, link+"_tmp"), os.Rename(link+"_tmp", link)); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !keep[e.Name()] {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
