package dataloss

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"sigs.k8s.io/yaml"

	"bastide/test/dataloss/ledger"
)

const (
	fileName = "estate.yaml"
	baseName = "base.yaml"
)

// baseFile has the sections that the edit "base" takes out of the file. The ledger reads none of them.
const baseFile = `apiVersion: bastide/v1
kind: Estate
kubernetes: {version: 1.35.12}
controlPlane: {count: 1, type: PLAY2-NANO}
pools: [{name: web, count: 1, type: PLAY2-MICRO}]
`

// workingCopy is a checkout of the environment, with the age keys of the person who uses it.
type workingCopy struct {
	dir  string
	keys []string
}

// checkouts are all that were made, with the current one last.
type checkouts struct {
	all      []*workingCopy
	identity string // the file from which commands read their age keys
}

func openCheckouts(env, identity string) (checkouts, error) {
	key, err := os.ReadFile(identity)
	return checkouts{[]*workingCopy{{env, []string{string(key)}}}, identity}, err
}

func (c *checkouts) back(n int) *workingCopy { return c.all[len(c.all)-1-n%len(c.all)] }

func (c *checkouts) current() *workingCopy { return c.back(0) }

// of returns the checkout that a command line names, or else the current one.
func (c *checkouts) of(args []string) *workingCopy {
	for _, w := range c.all {
		if slices.Contains(args, w.dir) {
			return w
		}
	}
	return c.current()
}

// enter gives the next command the keys of its checkout.
func (c *checkouts) enter(args []string) error {
	return os.WriteFile(c.identity, []byte(strings.Join(c.of(args).keys, "\n")), 0o600)
}

// applied makes a checkout the current one. After an up that has passed, its owner throws replaced keys away.
func (c *checkouts) applied(w *workingCopy, passed bool) {
	c.all = append(slices.DeleteFunc(c.all, func(other *workingCopy) bool { return other == w }), w)
	if passed {
		w.keys = w.keys[len(w.keys)-1:]
	}
}

// pullSecrets gives the current checkout the files that another has encrypted again, and the keys that open them.
func (c *checkouts) pullSecrets(from *workingCopy) error {
	to := c.current()
	to.keys = slices.Concat(from.keys, to.keys)

	files, err := filepath.Glob(filepath.Join(from.dir, "*.age"))
	for _, file := range files {
		content, unread := os.ReadFile(file)
		err = errors.Join(err, unread, os.WriteFile(filepath.Join(to.dir, filepath.Base(file)), content, 0o600))
	}
	return err
}

// branch copies the current checkout and edits its file. If its up is refused, it stays as one that was never applied.
func (c *checkouts) branch(patch string) (*workingCopy, error) {
	from := c.current()
	w := &workingCopy{filepath.Join(filepath.Dir(from.dir), fmt.Sprint("env", len(c.all))), slices.Clone(from.keys)}
	c.all = slices.Insert(c.all, 0, w)

	if strings.Contains(patch, "$KEY") {
		key, err := age.GenerateX25519Identity()
		if err != nil {
			return nil, err
		}
		w.keys = append(w.keys, key.String())
		patch = strings.ReplaceAll(patch, "$KEY", key.Recipient().String())
	}
	patch = strings.ReplaceAll(patch, "$SECONDS", fmt.Sprint(300+len(c.all)))

	if err := os.CopyFS(w.dir, os.DirFS(from.dir)); err != nil {
		return nil, err
	}
	noReplicas := strings.Replace(queueManifest, `"replicas": 1`, `"replicas": 0`, 1)
	return w, errors.Join(os.WriteFile(filepath.Join(w.dir, "queue.yaml"), []byte(queueManifest), 0o600),
		os.WriteFile(filepath.Join(w.dir, baseName), []byte(baseFile), 0o600),
		os.WriteFile(filepath.Join(w.dir, "no-replicas.yaml"), []byte(noReplicas), 0o600), patchFile(w.dir, patch))
}

// patchFile applies a JSON merge patch, written as YAML, to the file of an environment.
func patchFile(env, patch string) error {
	file := filepath.Join(env, fileName)
	change, err := yaml.YAMLToJSON([]byte(patch))
	if err != nil {
		return err
	}

	text, err := os.ReadFile(file)
	if err == nil {
		text, err = yaml.YAMLToJSON(text)
	}
	if err == nil {
		text, err = jsonpatch.MergePatch(text, change)
	}
	if err == nil {
		text, err = yaml.JSONToYAML(text)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

// retention is a section of the file that keeps points or copies.
type retention struct {
	Every               string
	Keep, Daily, Weekly int
}

func (r retention) parse() ledger.Retention {
	every, _ := time.ParseDuration(cmp.Or(r.Every, "24h")) // bastide refuses a wrong one
	return ledger.Retention{Every: every, Keep: r.Keep, Daily: r.Daily, Weekly: r.Weekly}
}

// file reads the file of a checkout without the product's help.
func (c *checkouts) file(w *workingCopy) (ledger.File, error) {
	var f struct {
		Backup struct {
			Postgres       bool
			Points, Copies retention
		}
		Addons   struct{ Storage struct{ KeepDeleted string } }
		Services struct{ Postgres struct{ Databases []string } }
		Store    struct{ Replica struct{ Bucket string } }
	}
	text, err := os.ReadFile(filepath.Join(w.dir, fileName))
	if err == nil {
		err = yaml.Unmarshal(text, &f)
	}
	keep, _ := time.ParseDuration(f.Addons.Storage.KeepDeleted) // 0 for never
	return ledger.File{Points: f.Backup.Points.parse(), Copies: f.Backup.Copies.parse(), WithoutDumps: !f.Backup.Postgres,
		Databases: f.Services.Postgres.Databases, Replica: f.Store.Replica.Bucket, Stale: w != c.current(),
		KeepDeleted: keep}, err
}
