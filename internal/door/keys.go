package door

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/vault/keyvar"
)

// IdentityVariable holds a private key, or the path of its file, to use instead of all other keys.
const IdentityVariable = "BASTIDE_SSH_IDENTITY"

// maxOffered limits the offered keys: OpenSSH servers hang up after six tries, and an
// agent may hold more.
const maxOffered = 5

// maxKeyFile is the size limit of key files and known hosts, in bytes.
const maxKeyFile = 1 << 20

// KeySource says where to look for SSH keys.
type KeySource struct {
	Getenv  func(string) string // os.Getenv
	Home    string              // what ~ stands for
	Dir     string              // where relative paths in Allowed start: the estate file's directory
	Allowed []string            // admin.sshKeys: public key files, or the keys themselves
	// Passphrase asks for the passphrase of a key file, at most once for each file, and
	// only if the bastion accepts that key. Nil never asks.
	Passphrase func(file string) ([]byte, error)
}

// Keys are the SSH keys that may open the door.
type Keys struct {
	Skipped []string // why some key files cannot be used

	files   []ssh.Signer
	usual   []ssh.Signer    // files that ssh tries, and that the estate does not name
	allowed map[string]bool // marshalled public keys
	socket  string          // SSH agent; empty for none
	mu      sync.Mutex
	agent   net.Conn
}

// FindKeys finds the user's keys: only the key in BASTIDE_SSH_IDENTITY if it is set, or
// else those in the SSH agent, the private keys next to the estate's public key files, and
// the files that ssh tries. A file that cannot be used does not end the search.
func FindKeys(src KeySource) (*Keys, error) {
	k := &Keys{allowed: map[string]bool{}}
	if value := src.Getenv(IdentityVariable); value != "" {
		signer, err := givenKey(value, src)
		if err != nil {
			return nil, outcome.Refuse("the SSH key in "+IdentityVariable+" cannot be used", err.Error(),
				"set it to a private key, as it is or in base64, or to the path of its file").Because(err)
		}
		k.files = []ssh.Signer{signer}
		return k, nil
	}
	k.socket = src.Getenv("SSH_AUTH_SOCK")
	for _, entry := range src.Allowed {
		if err := k.addEntry(entry, src); err != nil {
			return nil, err
		}
	}
	k.addUsual(src)
	if len(k.files)+len(k.usual) == 0 && k.socket == "" {
		return nil, k.none("no SSH agent is running")
	}
	return k, nil
}

// givenKey reads the value of IdentityVariable. Errors name the value only if it is a file.
func givenKey(value string, src KeySource) (ssh.Signer, error) {
	file := expand(value, src.Home, ".")
	err := keyvar.File(file)
	if err == nil {
		return loadKey(file, nil, src.Passphrase)
	}
	text := keyvar.Key(value)
	if text == nil {
		return nil, err
	}
	// The library's message may contain a part of the key.
	if _, err := ssh.ParsePrivateKey(text); err != nil && !errors.As(err, new(*ssh.PassphraseMissingError)) {
		return nil, errors.New("the key is damaged, or is no private SSH key of a type that bastide reads")
	}
	return parseKey("$"+IdentityVariable, text, nil, src.Passphrase)
}

// addEntry adds an entry of admin.sshKeys: its public key, and the private key next to it
// if there is one.
func (k *Keys) addEntry(entry string, src KeySource) error {
	if public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(entry)); err == nil {
		k.allowed[string(public.Marshal())] = true
		return nil
	}
	file := expand(entry, src.Home, src.Dir)
	text, err := readKey(file)
	if err != nil {
		return outcome.Refuse("could not read a public key of admin.sshKeys", err.Error(), "correct the path "+entry).Because(err)
	}
	public, _, _, _, err := ssh.ParseAuthorizedKey(text)
	if err != nil {
		return outcome.Refuse(file+" is not a public SSH key", err.Error(), "name the file that ends in .pub").Because(err)
	}
	k.allowed[string(public.Marshal())] = true
	private, isPublic := strings.CutSuffix(file, ".pub")
	if !isPublic {
		return nil
	}
	if signer := k.tryFile(private, public, src); signer != nil {
		k.files = append(k.files, signer)
	}
	return nil
}

// Signers returns the keys to offer: first the estate's, from the agent and then from
// files, then the agent's others, and last the other files that ssh tries.
func (k *Keys) Signers() ([]ssh.Signer, error) {
	var first, last []ssh.Signer
	held, agentErr := k.agentSigners()
	for _, s := range held {
		if k.allowed[string(s.PublicKey().Marshal())] {
			first = append(first, s)
		} else {
			last = append(last, s)
		}
	}
	var out []ssh.Signer
	seen := map[string]bool{}
	for _, s := range slices.Concat(first, k.files, last, k.usual) {
		id := string(s.PublicKey().Marshal())
		if !seen[id] && len(out) < maxOffered {
			seen[id] = true
			out = append(out, s)
		}
	}
	if len(out) == 0 {
		why := "the SSH agent holds none"
		if agentErr != nil {
			why = "the SSH agent does not answer: " + agentErr.Error()
		}
		return nil, k.none(why).Because(agentErr)
	}
	return out, nil
}

// Silent says that there are keys, and that none needs a passphrase or a touch.
func (k *Keys) Silent() bool {
	all, err := k.Signers()
	return err == nil && !slices.ContainsFunc(all, func(s ssh.Signer) bool {
		_, locked := s.(*lockedKey)
		return locked || onHardware(s.PublicKey())
	})
}

// agentSigners connects to the agent again, because it may have been locked or restarted.
func (k *Keys) agentSigners() ([]ssh.Signer, error) {
	if k.socket == "" {
		return nil, nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.agent != nil {
		_ = k.agent.Close()
		k.agent = nil
	}
	c, err := net.Dial("unix", k.socket)
	if err != nil {
		return nil, err
	}
	k.agent = c // the signers use it later
	held, err := agent.NewClient(c).Signers()
	for i, s := range held {
		if s, can := s.(ssh.AlgorithmSigner); can {
			held[i] = &agentKey{AlgorithmSigner: s}
		}
	}
	return held, err
}

// Close closes the connection to the agent.
func (k *Keys) Close() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.agent == nil {
		return nil
	}
	return k.agent.Close()
}

func expand(path, home, dir string) string {
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		return filepath.Join(home, rest)
	}
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// readKey reads a file with a key, as any editor saves it.
func readKey(file string) ([]byte, error) {
	data, err := input.ReadFile(file, maxKeyFile)
	if err != nil {
		return nil, err
	}
	text, err := input.Text(data)
	if err != nil {
		return nil, fmt.Errorf("%s is not text", file)
	}
	return text, nil
}

// loadKey reads a private key. public may be nil. An encrypted key stays encrypted until
// it has to sign.
func loadKey(file string, public ssh.PublicKey, ask func(string) ([]byte, error)) (ssh.Signer, error) {
	text, err := readKey(file)
	if err != nil {
		return nil, err
	}
	return parseKey(file, text, public, ask)
}

// parseKey is loadKey for the content of the file.
func parseKey(file string, text []byte, public ssh.PublicKey, ask func(string) ([]byte, error)) (ssh.Signer, error) {
	signer, err := ssh.ParsePrivateKey(text)
	var locked *ssh.PassphraseMissingError
	if !errors.As(err, &locked) {
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if public != nil && !bytes.Equal(signer.PublicKey().Marshal(), public.Marshal()) {
			return nil, fmt.Errorf("%s is not the private half of %s.pub", file, file)
		}
		return signer, nil
	}
	if public != nil && locked.PublicKey != nil && !bytes.Equal(locked.PublicKey.Marshal(), public.Marshal()) {
		return nil, fmt.Errorf("%s is not the private half of %s.pub", file, file)
	}
	if onHardware(locked.PublicKey) {
		return nil, hardwareKey(file)
	}
	if ask == nil {
		return nil, fmt.Errorf("%s has a passphrase and there is no terminal to ask for it", file)
	}
	if public == nil {
		public = locked.PublicKey // only the OpenSSH format carries it
	}
	if public == nil {
		if side, err := readKey(file + ".pub"); err == nil {
			public, _, _, _, _ = ssh.ParseAuthorizedKey(side)
		}
	}
	l := &lockedKey{file: file, text: text, public: public, ask: ask}
	if public == nil {
		// Without its public key it has to be decrypted to be offered.
		return l.unlock()
	}
	return l, nil
}

// lockedKey is a key file with a passphrase. It asks for the passphrase only when the
// server wants a signature.
type lockedKey struct {
	file   string
	text   []byte
	public ssh.PublicKey
	ask    func(string) ([]byte, error)
	once   sync.Once
	signer ssh.Signer
	err    error
}

func (l *lockedKey) PublicKey() ssh.PublicKey { return l.public }

func (l *lockedKey) unlock() (ssh.Signer, error) {
	l.once.Do(func() {
		passphrase, err := l.ask(l.file)
		if err != nil {
			l.err = outcome.Refuse("the SSH key "+l.file+" could not be opened", "no passphrase was given: "+err.Error(),
				"run the command on a terminal, or add the key to the SSH agent").Because(err)
			return
		}
		defer clear(passphrase)
		if l.signer, err = ssh.ParsePrivateKeyWithPassphrase(l.text, passphrase); err != nil {
			l.err = outcome.Refuse("the SSH key "+l.file+" could not be opened", err.Error(),
				"run the command again with the right passphrase").Because(err)
		}
	})
	return l.signer, l.err
}

func (l *lockedKey) Sign(rand io.Reader, data []byte) (*ssh.Signature, error) {
	return l.SignWithAlgorithm(rand, data, "")
}

// SignWithAlgorithm is needed for RSA keys, because servers insist on SHA-2.
func (l *lockedKey) SignWithAlgorithm(rand io.Reader, data []byte, algorithm string) (*ssh.Signature, error) {
	s, err := l.unlock()
	if err != nil {
		return nil, err
	}
	return s.(ssh.AlgorithmSigner).SignWithAlgorithm(rand, data, algorithm) // as all keys from files
}
