// Package session opens one environment: its file, secrets bundle, cloud, door and cluster, each
// when a command first needs it.
package session

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/quorum"
	"bastide/internal/vault"
)

// Config names the environment and says how to reach the user.
type Config struct {
	Path      string      // ENV: the folder of estate.yaml, or the file itself; Open quotes it for commands
	Need      estate.Need // how much of the file the command needs
	LookupEnv func(string) (string, bool)
	UserAgent string
	Command   string // shown to others, such as "bastide up envs/staging"
	// Writes allows calls that change something at Scaleway. All others fail, so that a command
	// that only reads can never write.
	Writes bool
	// Created also reads what the cluster created at Scaleway, for which bastide has no step.
	Created bool
	// Patience is how long to wait for nodes that do not answer; 0 is the short default of the
	// cluster layer.
	Patience time.Duration
	// Drain is how long the pods of a removed node may take to leave; 0 is the default of the
	// cluster layer.
	Drain time.Duration
	// Try is after which time nodes undo changes of their configuration that do not work; 0 for never.
	Try time.Duration
	// Reinstall names nodes on Elastic Metal whose disks are written again.
	Reinstall []string
	// DiskPosition is the disk that these nodes get Talos on; 0 for the one that has it.
	DiskPosition int
	// EraseDisks are IDs of disks of Elastic Metal whose data may go.
	EraseDisks []string
	// TTL is for how long a throw-away estate exists; 0 for all others.
	TTL time.Duration
	// Replace names nodes that are removed and created again.
	Replace []string
	// Scale adds or removes nodes of the autoscaler.
	Scale Scale
	// Quiet leaves out the warnings about the file, for a command that opens it again and again.
	Quiet bool
	// Upgrade also plans the versions of Talos and Kubernetes that the nodes run.
	Upgrade bool
	// SkipChecks are checks before an upgrade that the user does not want.
	SkipChecks []string
	// Notice prints information that is not an error.
	Notice func(string)
	// Note gets what bastide waits for on a node; optional.
	Note func(node, text string)
	// Step gets the progress of a step; optional.
	Step func(step, text string)
	// Reading gets the progress of a step that reads, with numbers; optional.
	Reading func(step, text string, r images.Reading)
	// Quorum gets each answer of etcd; optional. With it, bastide also asks etcd while steps run.
	Quorum func(quorum.Reading)
	// Learnt gets the secrets of the bundle, to mask them in all output; optional.
	Learnt func(secrets ...string)
	// Ask prompts for a secret; nil if there is no terminal.
	Ask func(label string) (vault.Secret, error)
}

// Session is an open environment. It is safe for concurrent use.
type Session struct {
	Estate *estate.Estate

	config Config
	given  string // ENV without quotes
	cloud  *scaleway.Cloud
	bundle *vault.Bundle
	kept   *store.Store
	shelf  *store.Store // where snapshots are read from; nil for the estate's bucket
	image  *images.Layer
	lock   atomic.Pointer[Lock] // nil while this run does not hold it
	quote  *quote               // nil before AskPrices
	wrote  atomic.Bool          // something was changed, or may have been
	keys   sync.Map             // API keys of programs in the cluster, by the add-on's name
	warned sync.Map             // texts that Warn has printed
	clock  api.Clock            // of this machine, by the answers of the API
	tenant tenant               // only for destroy

	replacing  []string   // nodes that this run replaces, also after their removal
	announcing sync.Mutex // an older list of servers must not overwrite a newer one

	assumed *scaleway.Cloud // only for import: reads the estate as it will be

	recovery *talos.Recovery // only for restore
	backup   *os.File        // its content

	restoresFlannel bool          // that snapshot is of a cluster with flannel
	dropped         *withDefaults // if the cluster runs flannel

	mu      sync.Mutex
	porter  *scaleway.Cloud // opened Talos's API for this run; see admit
	port    *door.Shared    // says who else needs that
	opened  *door.Door
	sshKeys *door.Keys
}

// Open reads the file and nothing else.
func Open(c Config) (*Session, error) {
	e, ignored, err := estate.LoadFor(c.Path, c.Need)
	if err != nil {
		return nil, outcome.Refuse(c.Path+" cannot be used", "", "").Because(err)
	}
	for _, p := range ignored {
		c.Notice("ignored, because this command does not need it: " + p.Error())
	}
	if c.Need != estate.Place && !c.Quiet { // a place alone cannot have warnings
		for _, w := range e.Warnings() {
			c.Notice(w.Error())
		}
	}
	s := &Session{Estate: e, config: c, given: c.Path, replacing: c.Replace}
	s.config.Path = shell.Path(c.Path)
	s.image = s.imageLayer()
	return s, nil
}

// Close closes the door, if it is open.
func (s *Session) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dismiss()
	if s.backup != nil {
		_ = s.backup.Close()
	}
	var err error
	if s.opened != nil {
		err = s.opened.Close()
		s.opened = nil
	}
	if s.sshKeys != nil {
		_ = s.sshKeys.Close()
	}
	if s.tenant.session != nil {
		err = errors.Join(err, s.tenant.session.Close())
	}
	return err
}

// Vault is the environment's encrypted secrets bundle.
func (s *Session) Vault() vault.File {
	return vault.File{Path: filepath.Join(s.Estate.Dir, vault.FileName), Recipients: s.Estate.Secrets.Recipients}
}

// Bundle decrypts the secrets bundle.
func (s *Session) Bundle() (*vault.Bundle, error) {
	if s.bundle == nil {
		identity, _ := s.config.LookupEnv(vault.IdentityVariable)
		b, err := s.Vault().Load(vault.Keys{IdentityFile: identity, Prompt: s.config.Ask}, time.Now())
		if err != nil {
			return nil, err
		}
		s.use(b)
	}
	return s.bundle, nil
}

func (s *Session) Cloud(ctx context.Context) (*scaleway.Cloud, error) {
	if s.cloud == nil {
		if err := s.Estate.Complete(); err != nil {
			return nil, err
		}
		o := s.reach()
		o.Decorators = append(o.Decorators, api.Guard(s.beforeChange), s.clock.Watch)
		c, warnings, err := scaleway.New(ctx, o)
		s.notices(warnings)
		if err != nil {
			return nil, err
		}
		c.Answers = answers
		s.cloud = c
	}
	return s.cloud, nil
}

// reach returns the options for all calls to Scaleway.
func (s *Session) reach() api.Options {
	o := api.Options{Estate: s.Estate, UserAgent: s.config.UserAgent, LookupEnv: s.config.LookupEnv, Notice: s.config.Notice,
		Learnt: s.config.Learnt}
	if !s.config.Writes {
		o.Decorators = append(o.Decorators, api.ReadOnly())
	}
	return o
}

func (s *Session) notices(texts []string) {
	for _, text := range texts {
		s.config.Notice(text)
	}
}

func (s *Session) getenv(name string) string {
	v, _ := s.config.LookupEnv(name)
	return v
}
