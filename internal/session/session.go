// Package session holds the connections of one environment: its secrets bundle, cloud, bucket, lock and
// door, each opened when it is first needed. It reads the estate through them, and knows no command.
package session

import (
	"cmp"
	"context"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/addons"
	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/estate/checkout"
	"bastide/internal/image/images"
	"bastide/internal/image/rescue"
	"bastide/internal/incluster"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session/quote"
	"bastide/internal/session/values"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/quorum"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// Config names the environment and says how to reach the user.
type Config struct {
	Path      string      // ENV: the folder of estate.yaml, or the file itself
	Need      estate.Need // how much of the file the command needs
	LookupEnv func(string) (string, bool)
	UserAgent string
	Command   string        // shown to others, such as "bastide up envs/staging"
	Line      string        // the command with its flags, for the journal
	Writes    bool          // without it, all calls fail that change something at Scaleway
	Detail    func(string)  // gets the notices that a brief command leaves out; nil for Notice
	Patience  time.Duration // how long to wait for nodes that do not answer; 0 is the cluster layer's short default
	Quiet     bool          // no repeated notices, for a command that opens it again and again
	Readmit   []string      // people and keys of the file that have left the estate, and may come back
	InCluster bool          // Path is the volume of maintain's pod

	Approved  bool // the command has --approved
	Temporary bool // Open sets it; see checkout.IsTemporary

	CallerAddress string        // of --caller-address
	StockWait     time.Duration // of --wait-for-stock

	DryRun         bool // the checks are those of a run that writes, but no call may
	RemembersHosts bool // even without Writes, it keeps the record of the hosts that were served

	// Simulated becomes true when a simulated region answers. The sessions of one command share it; optional.
	Simulated *atomic.Bool
	// BoundVariables name the variables that bind a rehearsal's copy to its region. They are nil for other environments.
	BoundVariables []string

	// Openings is shared by the sessions of a command that opens the environment again and again; optional.
	Openings *Openings

	SharedLock *SharedLock // optional
	Outer      *Session    // the session that holds the lock, if the same command opens this one too

	pod *incluster.Mount // what Open has read there

	Notice func(string) // prints information that is not an error; the others are optional

	Charts  func(string)                       // gets what is downloaded for add-ons, instead of Notice
	Note    func(node, text string)            // gets what bastide waits for on a node
	Step    func(step, text string)            // gets the progress of a step
	Reading func(step, text string, r Reading) // gets the progress of a step that reads
	Quorum  func(quorum.Reading)               // gets each answer of etcd, which is then also asked while steps run
	Cache   string                             // the user's cache folder; empty if there is none
	Learnt  func(secrets ...string)            // gets secrets, to mask them in all output
	Redact  func(string) string                // masks all that Learnt got
	Ask     func(label string) ([]byte, error) // prompts for a secret

	// MayOpen can forbid opening the way to the nodes, which changes the estate even for a command that reads; optional.
	MayOpen func(context.Context, *Session) error

	Opening func()                      // is called before the session opens a way that Close has to shut; optional
	Shut    func(way string, err error) // gets the result of that; optional

	Draft *estate.Edit // an unwritten edit of the file, which a dry run plans
}

// Openings is what a command remembers of the times that it opened the way to the nodes.
type Openings = scaleway.Openings

// Reading is how much a step has read.
type Reading = images.Reading

// KeyVariables may hold a private key instead of a path.
var KeyVariables = []string{vault.IdentityVariable, door.IdentityVariable}

// Session is an open environment. It is safe for concurrent use.
type Session struct {
	Values *values.Reader // the secrets that the files refer to
	Estate *estate.Estate // the parsed file, which never changes; see Survey.Estate
	Memory *team.Memory   // of keys that have left, and of applied files
	Clock  api.Clock      // of this machine, by the answers of the API

	// Interruptions counts how often the way to the nodes was lost, or shut by another command. A node or a
	// bastion that never answers is no interruption.
	Interruptions atomic.Int64

	config  Config
	user    func() *vault.User
	bundle  atomic.Pointer[vault.Bundle]
	lock    atomic.Pointer[Lock] // nil while this run does not hold it
	wrote   atomic.Bool          // something was changed, or may have been
	genuine atomic.Bool          // an answer came from Scaleway itself
	keys    sync.Map             // API keys of programs in the cluster, by the add-on's name
	noticed sync.Map             // the texts of noticeOnce
	pools   sync.Map             // of connections to Scaleway, as the *func() that closes each
	warned  sync.Map             // texts that Warn has printed

	reading sync.Map     // a lock for each of keys, while it is read
	merging sync.RWMutex // a layer's observations into a survey, while add-ons are read ahead

	inUse    inUse
	silences talos.Silences
	partial  addons.Partial                                  // what a restore could not read
	podFiles atomic.Pointer[func() (incluster.Files, error)] // read once, so that a run applies what it has shown

	endsRestore atomic.Bool // see Session.EndsRestore

	opening sync.Mutex
	cloud   *scaleway.Cloud
	store   *store.Store
	quote   *quote.Quote // nil before AskPrices

	knocks     chan struct{} // for the porter
	shutAtRest atomic.Bool   // see NoteDoor
	address    ownAddress    // see CallerAddress

	mu          sync.Mutex
	porter      *porter // nil unless this run has opened the way; see Admit
	keepsClosed bool
	hadLock     bool
	opened      *door.Door
	early       *earlyDoor // the door while it opens ahead of time
	sshKeys     *door.Keys
}

func (c Config) load() (*estate.Estate, estate.Problems, error) {
	if c.Draft != nil {
		return c.Draft.Load(c.Need)
	}
	return estate.LoadFor(c.Path, c.Need)
}

// Open reads the file and nothing else.
func Open(c Config) (*Session, error) {
	if c.InCluster {
		return openPod(c)
	}
	e, ignored, err := c.load()
	if err != nil {
		return nil, outcome.Refuse(c.Path+" cannot be used", "", "").Because(err)
	}
	for _, p := range ignored {
		c.Notice("ignored, because this command does not need it: " + p.Error())
	}
	getenv := func(name string) string { value, _ := c.LookupEnv(name); return value }
	if c.Temporary, err = checkout.IsTemporary(getenv, e.File, c.Approved); err != nil {
		return nil, err
	}
	c.Ask = inTurn(c.Ask)
	s := New(e, c)
	if err := s.Memory.CheckReadmit(); err != nil {
		return nil, err
	}
	return s, nil
}

// Config is what the session was opened with.
func (s *Session) Config() Config { return s.config }

// New opens an estate that has no file.
func New(e *estate.Estate, c Config) *Session {
	c.Simulated = cmp.Or(c.Simulated, new(atomic.Bool))
	s := &Session{Estate: e, config: c, knocks: make(chan struct{}, 1)}
	s.Memory = &team.Memory{Estate: e, Bucket: s.Store, Readmit: c.Readmit, Notice: s.noticeOnce}
	forgetPodFiles(s)
	s.user = sync.OnceValue(s.newUser)
	s.Values = &values.Reader{Source: s, Estate: e, Learn: s.learn}
	return s
}

// Close closes the door, if it is open, and the connections to Scaleway.
func (s *Session) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	if s.opened != nil {
		err = s.opened.Close()
		s.opened = nil
	}
	s.dismiss()
	for closeIdle := range s.pools.Range {
		(*closeIdle.(*func()))()
	}
	if s.sshKeys != nil {
		_ = s.sshKeys.Close()
	}
	return err
}

// Vault is the environment's encrypted secrets bundle.
func (s *Session) Vault() vault.File {
	recipients := s.Estate.Recipients()
	if m := s.Pod(); m != nil {
		recipients = m.Keyring.WithoutPlugins(recipients)
	}
	return vault.File{Path: filepath.Join(s.Estate.Dir, vault.FileName), Recipients: recipients,
		Team: s.Estate.People, Unmentioned: estate.UnmentionedKeys(s.Estate),
		Notice: s.noticeOnce, Recall: s.Memory.Recall, Temporary: s.config.Temporary}
}

// Bundle decrypts the secrets bundle.
func (s *Session) Bundle() (*vault.Bundle, error) {
	if s.Pod() != nil {
		return nil, errPodIsNoAdmin
	}
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.bundle.Load() == nil {
		b, err := s.user().Bundle(time.Now())
		if err != nil {
			return nil, err
		}
		s.Use(b)
	}
	return s.bundle.Load(), nil
}

// noticeOnce is for what each write of a journal would repeat.
func (s *Session) noticeOnce(text string) {
	if _, said := s.noticed.LoadOrStore(text, true); !said {
		s.Notice(text)
	}
}

// Use makes a bundle the session's.
func (s *Session) Use(b *vault.Bundle) {
	b.Follows(s.bundle.Load())
	s.bundle.Store(b)
	for _, secret := range b.Secrets() {
		s.learn(secret)
	}
}

// Cloud connects to Scaleway. Only the first call may add decorators.
func (s *Session) Cloud(ctx context.Context, more ...api.Decorator) (*scaleway.Cloud, error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.cloud == nil {
		if err := s.Estate.Complete(); err != nil {
			return nil, err
		}
		o := s.API()
		o.Decorators = append(append(o.Decorators, api.Guard(s.BeforeChange), s.Clock.Watch), more...)
		c, warnings, err := scaleway.New(ctx, o)
		s.Notices(warnings)
		if err != nil {
			return nil, err
		}
		c.Answers = Answers
		c.CallerAddress = s.knownAddress
		c.WriteKey = rescue.Keys{LookupEnv: s.config.LookupEnv}.Write
		s.cloud = c
	}
	return s.cloud, nil
}

// API returns the options for all calls to Scaleway.
func (s *Session) API() api.Options {
	o := api.Options{Estate: s.Estate, UserAgent: s.config.UserAgent, LookupEnv: s.config.LookupEnv, Notice: s.config.Notice,
		Learnt: s.config.Learnt, Opened: func(closeIdle func()) { s.pools.Store(&closeIdle, true) }}
	o.StockWait = s.config.StockWait
	o.Decorators = []api.Decorator{api.NoteSimulation(s.config.Simulated, &s.genuine)}
	if !s.config.Writes || s.config.DryRun {
		o.Decorators = append(o.Decorators, api.ReadOnly())
	}
	return o
}

// Simulated reports whether the estate is known to be in a simulated region.
func (s *Session) Simulated() bool { return s.config.Simulated != nil && s.config.Simulated.Load() }

// AtScaleway reports whether the estate is known to be a real one.
func (s *Session) AtScaleway() bool { return s.genuine.Load() && !s.Simulated() }

// SimulatesOwnFolder reports whether a simulated estate has one of the user's own environments, and not a rehearsal's
// copy. That environment might also describe a real estate.
func (s *Session) SimulatesOwnFolder() bool { return s.Simulated() && s.config.BoundVariables == nil }

func (s *Session) Notices(texts []string) {
	for _, text := range texts {
		s.config.Notice(text)
	}
}

func (s *Session) Getenv(name string) string {
	v, _ := s.config.LookupEnv(name)
	return v
}

// Warn prints each text once: a run checks every plan that it makes.
func (s *Session) Warn(texts []string) {
	for _, text := range texts {
		if _, said := s.warned.LoadOrStore(text, true); !said {
			s.config.Notice(text)
		}
	}
}

// Notice prints information that is not an error.
func (s *Session) Notice(text string) { s.config.Notice(text) }

// Say reports the progress of a step.
func (s *Session) Say(step, text string) {
	if s.config.Step != nil {
		s.config.Step(step, text)
	}
}

// Command is the current command, to show to others and to repeat.
func (s *Session) Command() string { return s.config.Command }

// Path is how the user calls the environment, quoted for a command. It is not the name of a file.
func (s *Session) Path() string { return shell.Path(s.config.Path) }
