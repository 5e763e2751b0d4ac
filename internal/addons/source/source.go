// Package source downloads Helm charts and manifests, pins them in a lock file, and loads them
// from a cache in the environment's folder.
package source

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"

	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"bastide/internal/atomicfile"
	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// CacheDir is the folder of downloads in an environment.
const CacheDir = ".charts"

// largest is the size limit of an archive. Those with many CustomResourceDefinitions have 1 MB.
const largest = 20 << 20

// ErrMissing says that something has to be downloaded first.
var ErrMissing = errors.New("it is not downloaded yet")

// ErrUnavailable says that a download is forbidden, or that the publisher did not answer the question.
var ErrUnavailable = errors.New("it cannot be downloaded now")

// Chart names a chart in a repository, or a manifest by its address.
type Chart struct {
	Repository string // https://, or oci:// with the chart's own address
	Name       string // of the chart; a manifest has none
	Version    string
	Digest     string // of the archive, such as sha256:...; optional
}

// Of is the chart of an add-on that has a repository.
func Of(c estate.Chart) Chart {
	out := Chart{c.Repository, cmp.Or(c.Chart, c.Name), c.Version, c.Digest}
	if strings.HasPrefix(c.Repository, oci) {
		out.Name = path.Base(c.Repository)
	}
	return out
}

// Manifest is the file at an address.
func Manifest(address string) Chart { return Chart{Repository: address} }

func (c Chart) String() string {
	if c.Name == "" {
		return "the manifest " + c.Repository
	}
	return "the chart " + c.Name + " " + c.Version
}

// Read reads a manifest from the cache, as Load does with charts.
func Read(e *estate.Estate, address string) ([]byte, error) { return Manifest(address).use(e.Dir) }

// Load reads a chart from the cache. It makes no call: Download comes first. The error is
// ErrMissing if the chart is not there.
func Load(e *estate.Estate, c Chart) (*helm.Chart, error) {
	archive, err := c.use(e.Dir)
	if err != nil {
		return nil, err
	}
	loaded, err := loader.LoadArchive(bytes.NewReader(archive))
	if err != nil {
		return nil, outcome.Refuse(c.String()+" is not a Helm chart", err.Error(), "correct addons.charts")
	}
	return loaded, nil
}

// kept has the archives that this process used. A long up must not notice that another command
// changes the cache.
var kept sync.Map

type place struct {
	dir string
	Chart
}

// use returns an archive as read does, but also finds one that this process got from a simulated region.
func (c Chart) use(dir string) ([]byte, error) {
	if archive, ok := simulatedArchives.Load(place{dir, c}); ok {
		return archive.([]byte), nil
	}
	return c.read(dir)
}

// In says whether the cache of an environment's folder has the chart.
func (c Chart) In(dir string) bool {
	_, err := c.read(dir)
	return err == nil
}

func (c Chart) read(dir string) ([]byte, error) {
	if archive, ok := kept.Load(place{dir, c}); ok {
		return archive.([]byte), nil
	}
	lock, err := readLock(dir)
	if err != nil {
		return nil, err
	}
	missing := func(from string) error {
		render := advice.Bastide("render", "addons", advice.Env)
		return outcome.CannotTell(c.String()+" is not downloaded yet", "it is not in "+from,
			advice.Sayf("run `%s` where you can reach %s", render, c.Repository)).Because(ErrMissing)
	}
	pinned := lock.find(c)
	if pinned == nil {
		return nil, missing(LockFile)
	}
	if err := c.agrees(pinned.Digest); err != nil {
		return nil, err
	}
	archive, err := input.ReadFile(pinned.key().file(dir), largest)
	if err != nil || digestOf(archive) != pinned.Digest { // a damaged archive is downloaded again
		return nil, missing(CacheDir)
	}
	if isStandIn(archive) {
		return nil, c.refuseStandIn("in "+filepath.Join(dir, CacheDir), "remove its entry from "+filepath.Join(dir, LockFile))
	}
	kept.Store(place{dir, c}, archive)
	return archive, nil
}

// Copy gives the archives of an environment's cache to another folder, and pins them there. What
// is pinned but not in the cache is left out: the simulated region has other archives.
func Copy(e *estate.Estate, to string) error {
	lock, err := readLock(e.Dir)
	if err != nil {
		return err
	}
	var there []Chart
	for _, pinned := range lock.all() {
		c := pinned.key()
		archive, err := c.read(e.Dir)
		if errors.Is(err, ErrMissing) {
			continue
		}
		if err == nil {
			err = write(c.file(to), archive)
		}
		if err != nil {
			return err
		}
		there = append(there, c)
	}
	if len(there) == 0 {
		return nil
	}
	return lock.only(there).write(to)
}

// agrees compares an archive with the digest in the estate file.
func (c Chart) agrees(digest string) error {
	if c.Digest == "" || c.Digest == digest {
		return nil
	}
	return outcome.Refuse(c.String()+" is not the one that the file names",
		fmt.Sprintf("its archive has the digest %s, and the file says %s", digest, c.Digest),
		"find out which of the two is right, for example on the chart's web page, then correct digest in the file")
}

func (c Chart) file(dir string) string {
	if c.Name == "" { // others can end in the same name
		return filepath.Join(dir, CacheDir, short(c.Repository)+"-"+path.Base(c.Repository))
	}
	return filepath.Join(dir, CacheDir, c.Name+"-"+c.Version+".tgz")
}

// short is a name for a file that stands for any text.
func short(text string) string { return digestOf([]byte(text))[len("sha256:"):][:12] }

func digestOf(archive []byte) string {
	sum := sha256.Sum256(archive)
	return "sha256:" + hex.EncodeToString(sum[:])
}

// Download gets the charts and manifests that are not in the cache, and pins them. It makes no call if all
// are there. If one fails, it still gets the others.
func Download(ctx context.Context, o Options, e *estate.Estate, charts []Chart) error {
	dir := e.Dir
	var missing []Chart
	for _, c := range charts {
		if _, err := c.use(dir); errors.Is(err, ErrMissing) {
			missing = append(missing, c)
		} else if err != nil {
			return err
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if o.Offline {
		return missing[0].offline()
	}
	client, err := newClient(o)
	if err != nil {
		return err
	}
	lock, err := readLock(dir)
	if err != nil {
		return err
	}
	// Two commands at once each write all that the file needs, so the order does not matter.
	lock = lock.only(charts)
	var failed error
	var standIns []Chart
	for _, c := range missing {
		found, archive, err := client.fetch(ctx, c, lock.find(c))
		if err == nil && client.simulated {
			simulatedArchives.Store(place{dir, c}, archive)
			if isStandIn(archive) {
				standIns = append(standIns, c)
			}
			continue
		}
		if err == nil {
			err = c.keepIfPinned(o, dir, lock, archive)
		}
		if err != nil && ctx.Err() != nil {
			return err
		}
		if err != nil {
			failed = cmp.Or(failed, err)
			continue
		}
		lock = lock.with(found)
		if err := lock.writeUnlessTemporary(o, dir); err != nil {
			return err
		}
	}
	client.announceStandIns(standIns)
	return failed
}

func (c Chart) offline() error {
	return outcome.Refuse(c.String()+" is not downloaded yet", "--offline forbids the download",
		"run the command once without --offline").Because(ErrUnavailable)
}

// fetch downloads a chart, and compares it with what is known. A pin says nothing of a simulated region's archive.
func (d *client) fetch(ctx context.Context, c Chart, pinned *entry) (entry, []byte, error) {
	d.announce(c)
	url, archive, err := d.chart(ctx, c, pinned)
	if err != nil {
		return entry{}, nil, d.explain(c, err)
	}
	if isStandIn(archive) && !d.simulated {
		return entry{}, nil,
			c.refuseStandIn("at "+cmp.Or(d.mirror, url), "put the publisher's file there, or unset "+Variable)
	}
	digest := digestOf(archive)
	if err := c.agrees(digest); err != nil {
		return entry{}, nil, err
	}
	if pinned != nil && pinned.Digest != digest && !d.simulated {
		return entry{}, nil, outcome.Refuse(c.String()+" has changed in its repository",
			fmt.Sprintf("%s has the digest %s, and %s says %s; a published version should never change", url, digest, LockFile, pinned.Digest),
			fmt.Sprintf("ask its publisher why; to accept the new one, remove the entry of %s from %s", c, LockFile))
	}
	if c.Name == "" {
		return entry{URL: url, Digest: digest}, archive, nil
	}
	return entry{c.Repository, c.Name, c.Version, url, digest}, archive, nil
}

// keep puts an archive into a cache.
func (c Chart) keep(dir string, archive []byte) error {
	if err := write(c.file(dir), archive); err != nil {
		return err
	}
	kept.Store(place{dir, c}, archive)
	return nil
}

// write replaces a file in one step.
func write(file string, data []byte) error {
	err := os.MkdirAll(filepath.Dir(file), 0o755)
	if err == nil {
		err = atomicfile.Write(file, data, 0o644)
	}
	if err != nil {
		return outcome.Fail("cannot write "+file, err.Error(), "make the folder writable, then run the command again")
	}
	return nil
}
