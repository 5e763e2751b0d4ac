// Package rehearsal runs the life of an estate in a simulated region. It copies the environment,
// creates throwaway secrets and runs this program as a user would. It never reads the user's
// secrets bundle or keys. A Binding keeps every later command for the copy inside that region.
package rehearsal

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/scw"
	"golang.org/x/crypto/ssh"

	"bastide/internal/addons/source"
	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/estate/iam"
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
	gitOps   []*estate.GitOps  // the repositories of Argo CD that need a key
	place    estate.Scaleway   // the estate's project, region and home zone
	zones    []scw.Zone        // those of its nodes
	identity string            // age identity file
	bundle   vault.File        // the throwaway secrets
	sshKey   string            // private SSH key file
	prepared sim.Prepared      // what exists in the region at the start

	secrets map[string]*storedSecret // in Secret Manager, by path and name
	ageKeys map[string]ageKey        // by the public key that each replaces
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
	folder, err := OpenFolder(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = folder.Close() }()
	s, err := folder.build("env", InRegion(e))
	if err == nil {
		_, err = s.bundle.New(e.Talos.Version, now)
	}
	return s, err
}

// stageIn returns the paths of a stage. Their names cannot change, because a Binding also opens the stages of
// older releases.
func stageIn(dir string) *Stage {
	in := func(name string) string { return filepath.Join(dir, name) }
	return &Stage{Dir: dir, Region: in("region"), Seed: in("seed.json"), Script: in("env.sh"), Log: in("region.log"),
		identity: in("age-identity.txt"), sshKey: in("ssh_ed25519"), ageKeys: map[string]ageKey{}}
}

// build copies the first of the estates into a folder of this name. The region gets what any of them needs.
func (f *Folder) build(name string, all ...*estate.Estate) (*Stage, error) {
	e := all[0]
	s := stageIn(f.Dir)
	s.Env = filepath.Join(f.Dir, name)
	s.place = e.Scaleway
	if err := os.MkdirAll(s.Region, 0o700); err != nil {
		return nil, noRoom(f.Dir, err)
	}
	if err := s.copyEnvironment(e); err != nil {
		return nil, err
	}
	public, err := s.makeSSHKey()
	if err != nil {
		return nil, err
	}
	if err := s.makeKeys(e); err != nil {
		return nil, err
	}
	if err := errors.Join(s.dropExclude(e), s.dropVPC(e), s.makeValues(all)); err != nil {
		return nil, err
	}
	s.prepared = sim.Prepared{Project: e.Scaleway.Project, Snapshot: e.Talos.Snapshot, TalosVersion: e.Talos.Version,
		Extensions: e.Talos.Extensions, KernelArgs: e.Talos.KernelArgs, Arch: e.Nodes()[0].Arch(), SSHKey: public,
		Quotas: map[string]int{"*": 1000}, // quotas are the account's, not the file's
		Admin:  adminAddress(e)}
	for _, e := range all {
		s.provide(e)
	}
	return s, s.keepSeed()
}

// copyEnvironment copies the estate file, the files that it names and the cache of charts. It does not copy other files,
// such as secrets and known_hosts. Files above the environment's folder end up above the copy.
func (s *Stage) copyEnvironment(e *estate.Estate) error {
	names := e.RelativeFiles()
	for depth := depthOf(names); depth > 0; depth-- {
		s.Env = filepath.Join(s.Env, "env")
	}
	if err := s.mark(); err != nil {
		return err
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

// provide notes what the user has to prepare before an up with this file: the Talos snapshot in each zone, API keys,
// the DNS zone and the replica's bucket.
func (s *Stage) provide(e *estate.Estate) {
	for _, z := range e.NodeZones() {
		if !slices.Contains(s.prepared.Zones, z) {
			s.prepared.Zones = append(s.prepared.Zones, z)
			s.zones = append(s.zones, scw.Zone(z))
		}
	}
	if g := e.GitOps; g != nil && g.Credentials != "" {
		s.gitOps = slices.DeleteFunc(s.gitOps, func(o *estate.GitOps) bool { return o.Credentials == g.Credentials })
		s.gitOps = append(s.gitOps, g)
	}
	for _, a := range iam.Needed(e) {
		if a.Secret != "" {
			s.programs = slices.DeleteFunc(s.programs, func(o iam.Application) bool { return o.Secret == a.Secret })
			s.programs = append(s.programs, a)
		}
	}
	s.prepared.Verified = s.prepared.Verified || e.Network.AllowMail
	if e.DNS != nil {
		s.prepared.Domains = append(s.prepared.Domains, strings.ToLower(strings.TrimSuffix(e.DNS.Zone, ".")))
	}
	if r := e.Store.Replica; r != nil {
		s.prepared.Elsewhere = cmp.Or(s.prepared.Elsewhere, &sim.Elsewhere{Region: r.Region})
		s.prepared.Elsewhere.Buckets = slices.Compact(append(s.prepared.Elsewhere.Buckets, r.Bucket))
	}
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
	schematics := map[string]string{}
	for _, disk := range e.Disks() {
		schematics[disk.SchematicID()] = string(disk.Schematic())
	}
	for _, step := range g.Steps {
		if i, ok := step.Spec.(blueprint.Snapshot); ok {
			object, _ := g.Step(i.Object)
			arch := object.Spec.(blueprint.ImageObject).Arch
			s.prepared.Images = append(s.prepared.Images, sim.PreparedImage{Name: i.Name, Zone: i.Zone, Arch: arch,
				Schematic: schematics[i.Schematic], Tags: blueprint.ImageTags(e.Name, step, arch, "unknown")})
		}
	}
	return s.keepSeed()
}

// Environ returns the variables for commands in the region.
func (s *Stage) Environ(access sim.Access) []string {
	out := append(access.Environ(), s.keyVariables()...)
	if access.Network != "" { // the edge of real nodes has its certificates from the region
		out = append(out, "SSL_CERT_FILE="+filepath.Join(s.Region, metal.ACMERoot))
	}
	return out
}

func (s *Stage) keyVariables() []string {
	return []string{vault.IdentityVariable + "=" + s.identity, door.IdentityVariable + "=" + s.sshKey}
}
