// Package rehearsal runs the life of an estate in a simulated region. It copies the environment,
// creates throwaway secrets and runs this program as a user would. It never reads the user's
// secrets bundle or keys, and the rehearsed program cannot tell the difference.
package rehearsal

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/scaleway/scaleway-sdk-go/scw"
	"golang.org/x/crypto/ssh"

	"bastide/internal/addons/source"
	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim"
	"bastide/internal/sim/metal"
	"bastide/internal/vault"
)

// Stage is the folder of a rehearsal.
type Stage struct {
	Dir    string // contains all of the following
	Env    string // the copy of the environment
	Region string // folder of the simulated region
	Seed   string // what exists in the region at the start
	Script string // shell exports for the user
	Log    string // output of the region's process

	programs []iam.Application // those in the cluster that need an API key
	gitOps   *estate.GitOps    // the repository of Argo CD, if it needs a key
	place    estate.Scaleway   // the estate's project, region and home zone
	zones    []scw.Zone        // those of its nodes
	identity string            // age identity file
	bundle   vault.File        // the throwaway secrets
	sshKey   string            // private SSH key file
	prepared sim.Prepared      // what exists in the region at the start

	secrets map[string]*storedSecret // in Secret Manager, by path and name
}

// marker is a file that marks the folder of a rehearsal.
const marker = ".bastide-rehearsal"

// DefaultDir is the folder of an estate's rehearsal if the user names none.
func DefaultDir(name string) string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("bastide-rehearsal-%d", os.Getuid()), name)
}

// complete replaces the placeholders of a new file, which up refuses.
var complete = strings.NewReplacer(estate.PlaceholderProject, "11111111-1111-4111-8111-111111111111", estate.PlaceholderAdmin, "203.0.113.255/32")

// InRegion returns a copy of the estate with the project that it has in a rehearsal. Names such as the bucket's follow
// from the project.
func InRegion(e *estate.Estate) *estate.Estate {
	e = new(*e)
	e.Scaleway.Project = complete.Replace(e.Scaleway.Project)
	return e
}

// Build creates the stage. It replaces an earlier one, unless its region still runs.
func Build(e *estate.Estate, dir string, now time.Time) (*Stage, error) {
	e = InRegion(e)
	var zones []scw.Zone
	for _, z := range e.NodeZones() {
		zones = append(zones, scw.Zone(z))
	}
	s := &Stage{
		Dir: dir, Env: filepath.Join(dir, "env"), Region: filepath.Join(dir, "region"), Seed: filepath.Join(dir, "seed.json"),
		Script: filepath.Join(dir, "env.sh"), Log: filepath.Join(dir, "region.log"),
		place: e.Scaleway, zones: zones, identity: filepath.Join(dir, "age-identity.txt"), sshKey: filepath.Join(dir, "ssh_ed25519"),
	}
	if g := e.GitOps; g != nil && g.Credentials != "" {
		s.gitOps = g
	}
	for _, a := range iam.Needed(e) {
		if a.Secret != "" {
			s.programs = append(s.programs, a)
		}
	}
	if err := s.clear(); err != nil {
		return nil, err
	}
	for _, d := range []string{s.Dir, s.Region} {
		if err := os.MkdirAll(d, 0o700); err != nil {
			return nil, noRoom(dir, err)
		}
	}
	if err := os.WriteFile(filepath.Join(s.Dir, marker), nil, 0o600); err != nil {
		return nil, noRoom(dir, err)
	}
	if err := s.copyEnvironment(e); err != nil {
		return nil, err
	}
	public, err := s.makeSSHKey()
	if err != nil {
		return nil, err
	}
	if err := s.makeBundle(e, now); err != nil {
		return nil, err
	}
	if err := s.dropExclude(e); err != nil {
		return nil, err
	}
	if err := s.makeValues(e); err != nil {
		return nil, err
	}
	return s, s.writeSeed(e, public)
}

// noRoom refuses a folder that is not writable.
func noRoom(dir string, err error) error {
	why := err.Error()
	if pe := new(fs.PathError); errors.As(err, &pe) {
		why = pe.Path + ": " + pe.Err.Error()
	}
	return outcome.Refuse("cannot rehearse in "+dir, why, "use --dir to name a folder that you can write to")
}

func (s *Stage) clear() error {
	if _, err := os.Stat(s.Dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return noRoom(s.Dir, err)
	}
	if _, err := os.Stat(filepath.Join(s.Dir, marker)); err != nil {
		return outcome.Refuse(s.Dir+" is in the way", "it exists and does not belong to a rehearsal", "use --dir to name another folder")
	}
	if a, err := sim.ReadAccess(s.Region); err == nil && a.Alive() {
		return outcome.Refuse("a rehearsal is still running in "+s.Dir, fmt.Sprintf("its region runs as process %d", a.PID),
			advice.Sayf("stop it with %s", advice.Bastide("sim", "stop", "--dir", s.Region)))
	}
	return os.RemoveAll(s.Dir)
}

// copyEnvironment copies the estate file, the files that it names and the cache of charts. It does not copy other files,
// such as secrets and known_hosts. Files above the environment's folder end up above the copy.
func (s *Stage) copyEnvironment(e *estate.Estate) error {
	names := e.RelativeFiles()
	for depth := depthOf(names); depth > 0; depth-- {
		s.Env = filepath.Join(s.Env, "env")
	}
	whole, err := estate.ReadWhole(e.File)
	if err != nil {
		return err
	}
	text, err := withoutReceivers(whole, e) // a rehearsal edits its copy
	if err == nil {
		err = writeFile(filepath.Join(s.Env, estate.FileName), text)
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := copyFile(e.Path(name), filepath.Join(s.Env, name)); err != nil {
			return err
		}
	}
	return source.Copy(e, s.Env)
}

// depthOf returns how many folders the paths go up at most.
func depthOf(names []string) int {
	depth := 0
	for _, name := range names {
		depth = max(depth, strings.Count(filepath.ToSlash(filepath.Clean(name)), "../"))
	}
	return depth
}

func copyFile(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return writeFile(to, data)
}

func writeFile(to string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return os.WriteFile(to, data, 0o600)
}

func (s *Stage) makeSSHKey() (public string, err error) {
	pub, priv, err := ed25519.GenerateKey(nil)
	if err != nil {
		return "", err
	}
	block, err := ssh.MarshalPrivateKey(priv, "bastide rehearsal")
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(s.sshKey, pem.EncodeToMemory(block), 0o600); err != nil {
		return "", err
	}
	key, err := ssh.NewPublicKey(pub)
	if err != nil {
		return "", err
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))), nil
}

// makeBundle encrypts throwaway secrets to a throwaway key, which takes the place of the user's keys in the copy.
func (s *Stage) makeBundle(e *estate.Estate, now time.Time) error {
	s.bundle = vault.File{Path: filepath.Join(s.Env, vault.FileName)}
	file := filepath.Join(s.Env, estate.FileName)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	text = []byte(complete.Replace(string(text)))
	var identities strings.Builder
	for _, theirs := range e.Recipients() {
		identity, recipient, err := standIn(slices.ContainsFunc(e.Recipients(), estate.PostQuantum))
		if err != nil {
			return err
		}
		s.bundle.Recipients = append(s.bundle.Recipients, recipient)
		identities.WriteString(identity + "\n")
		text = bytes.ReplaceAll(text, []byte(theirs), []byte(recipient)) // an admin's key can be in secrets.recipients too
	}
	if text, err = s.standInPeople(e, text); err != nil {
		return err
	}
	if err := errors.Join(os.WriteFile(file, text, 0o600), os.WriteFile(s.identity, []byte(identities.String()), 0o600)); err != nil {
		return err
	}
	_, err = s.bundle.New(e.Talos.Version, now)
	return err
}

// standIn makes an age key of the same kind as the file's: age does not mix them.
func standIn(quantum bool) (identity, public string, err error) {
	if quantum {
		id, err := age.GenerateHybridIdentity()
		if err != nil {
			return "", "", err
		}
		return id.String(), id.Recipient().String(), nil
	}
	id, err := age.GenerateX25519Identity()
	if err != nil {
		return "", "", err
	}
	return id.String(), id.Recipient().String(), nil
}

// Reads makes the rehearsed cluster able to read the data of another one. It gets no other secret of it.
func (s *Stage) Reads(other *vault.Bundle, talosVersion string, now time.Time) error {
	twin, err := other.Twin(talosVersion, now)
	if err != nil {
		return err
	}
	if err := os.Remove(s.bundle.Path); err != nil {
		return err
	}
	return errors.Join(s.bundle.Keep(twin), os.WriteFile(filepath.Join(s.Dir, drillMarker), nil, 0o600))
}

// drillMarker marks a rehearsal that has the data of a real cluster.
const drillMarker = ".bastide-drill"

// Drilled says whether the folder of a region is that of a restore drill.
func Drilled(region string) bool {
	_, err := os.Stat(filepath.Join(region, "..", drillMarker))
	return err == nil
}

// Forget deletes what may hold the user's data, and keeps the logs.
func (s *Stage) Forget() error { return errors.Join(os.RemoveAll(s.Region), os.Remove(s.bundle.Path)) }

// writeSeed writes what the user has to prepare before the first up: the project, the Talos
// snapshot if the file names one, an SSH key, the DNS zone and the replica's bucket.
func (s *Stage) writeSeed(e *estate.Estate, public string) error {
	s.prepared = sim.Prepared{
		Project: e.Scaleway.Project, Zones: e.NodeZones(), Snapshot: e.Talos.Snapshot,
		TalosVersion: e.Talos.Version, Extensions: e.Talos.Extensions, KernelArgs: e.Talos.KernelArgs, Arch: e.Nodes()[0].Arch(), SSHKey: public,
		Quotas:   map[string]int{"*": 1000}, // quotas are the account's, not the file's
		Verified: e.Network.AllowMail, Admin: adminAddress(e),
	}
	if e.DNS != nil {
		s.prepared.Domains = []string{strings.ToLower(strings.TrimSuffix(e.DNS.Zone, "."))}
	}
	if r := e.Store.Replica; r != nil {
		s.prepared.Elsewhere = &sim.Elsewhere{Region: r.Region, Buckets: []string{r.Bucket}}
	}
	return s.keepSeed()
}

func (s *Stage) keepSeed() error {
	data, err := json.MarshalIndent(s.prepared, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(s.Seed, data, 0o600)
}

// HasImage puts the nodes' image into the region, as an earlier up left it. Its digest is compared only
// with that of a file, and there is none.
func (s *Stage) HasImage(e *estate.Estate) error {
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		return err
	}
	for _, step := range g.Steps {
		if i, ok := step.Spec.(blueprint.Snapshot); ok {
			object, _ := g.Step(i.Object)
			arch := object.Spec.(blueprint.ImageObject).Arch
			s.prepared.Images = append(s.prepared.Images, sim.PreparedImage{Name: i.Name, Zone: i.Zone, Arch: arch, Tags: blueprint.ImageTags(e.Name, step, arch, "unknown")})
		}
	}
	return s.keepSeed()
}

// Environ returns the variables for commands in the region.
func (s *Stage) Environ(access sim.Access) []string {
	out := append(access.Environ(), vault.IdentityVariable+"="+s.identity, door.IdentityVariable+"="+s.sshKey)
	if access.Network != "" { // the edge of real nodes has its certificates from the region
		out = append(out, "SSL_CERT_FILE="+filepath.Join(s.Region, metal.ACMERoot))
	}
	return out
}
