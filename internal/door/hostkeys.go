package door

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"bastide/internal/atomicfile"
	"bastide/internal/input"
	"bastide/internal/outcome"
)

// hostKeys remembers the gateway's host key. Scaleway does not publish it, so bastide
// keeps the first one and refuses any other.
//
// The key belongs to the gateway's ID, not to its address: a rebuilt gateway is a new one
// even at the old address, and a gateway with a new address is still the same. The file
// has OpenSSH's format, so ssh -o UserKnownHostsFile=... works with it.
type hostKeys struct {
	file   string
	id     string // may be empty: then the address stands for the gateway
	notice func(string)
	mu     sync.Mutex
	// unkept is the first key if it could not be recorded. It counts until this process
	// ends.
	unkept ssh.PublicKey

	onlyKnown atomic.Bool // see Config.OnlyKnown
}

type knownKey struct {
	line    int // 1-based
	names   []string
	key     ssh.PublicKey
	revoked bool
}

// gatewayPrefix comes before a gateway's ID in a line.
const gatewayPrefix = "gateway-"

// name is the gateway's name in a line.
func (h *hostKeys) name(gateway netip.AddrPort) string {
	if h.id == "" {
		return knownhosts.Normalize(gateway.String())
	}
	return gatewayPrefix + h.id
}

// algorithms makes the handshake prefer the type of the known key. A server with keys of
// several types could otherwise present another one.
func (h *hostKeys) algorithms(gateway netip.AddrPort) ([]string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	known, _, err := h.read()
	if err != nil {
		return nil, err
	}
	for _, k := range known {
		if slices.Contains(k.names, h.name(gateway)) && !k.revoked {
			return algorithmsOf(k.key), nil
		}
	}
	if h.unkept != nil {
		return algorithmsOf(h.unkept), nil
	}
	return nil, nil
}

// algorithmsOf lists the algorithms of a known key, and then all others. A server that no longer has a key of that
// type then shows its new one, which is refused as changed. Without the others, the handshake would only fail.
func algorithmsOf(key ssh.PublicKey) []string {
	own := []string{key.Type()}
	if key.Type() == ssh.KeyAlgoRSA {
		own = []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
	}

	isOwn := func(name string) bool { return slices.Contains(own, name) }
	return slices.Concat(own, slices.DeleteFunc(ssh.SupportedAlgorithms().HostKeys, isOwn))
}

// check accepts the known key, records a first one, and refuses any other. If the
// environment is not writable, it trusts the first key for this run and says so.
func (h *hostKeys) check(gateway netip.AddrPort, key ssh.PublicKey) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	unlock, locked := h.lock()
	defer unlock()
	known, text, err := h.read()
	if err != nil {
		return err
	}
	for _, k := range known {
		same := bytes.Equal(k.key.Marshal(), key.Marshal())
		switch {
		case k.revoked && same:
			return h.refuse(gateway, k, key, "that line revokes the key that it shows")
		case k.revoked || !slices.Contains(k.names, h.name(gateway)):
		case same:
			return nil
		default:
			return h.refuse(gateway, k, key, fmt.Sprintf("it is %s, and %s was recorded",
				ssh.FingerprintSHA256(key), ssh.FingerprintSHA256(k.key)))
		}
	}
	if h.onlyKnown.Load() {
		return outcome.CannotTell(fmt.Sprintf("the host key of the bastion at %s is no longer in %s", gateway, h.file),
			"the file changed while this command ran", "run the command again")
	}
	if h.unkept != nil && bytes.Equal(h.unkept.Marshal(), key.Marshal()) {
		return nil
	}
	if h.unkept != nil {
		return outcome.Refuse(fmt.Sprintf("the bastion at %s changed its host key while this command ran", gateway),
			fmt.Sprintf("it is %s now, and was %s before", ssh.FingerprintSHA256(key), ssh.FingerprintSHA256(h.unkept)),
			"find out why it changed before you go on")
	}
	kept := locked
	if kept == nil {
		kept = h.record(gateway, key, known, text)
	}
	if kept != nil {
		h.unkept = key
	}
	h.tell(gateway, key, kept)
	return nil
}

// tell reports a first contact, and why it could not be recorded.
func (h *hostKeys) tell(gateway netip.AddrPort, key ssh.PublicKey, notKept error) {
	if h.notice == nil {
		return
	}
	contact := fmt.Sprintf("first contact with the gateway's SSH bastion at %s", gateway)
	shown := fmt.Sprintf("%s (%s)", ssh.FingerprintSHA256(key), key.Type())
	if notKept != nil {
		h.notice(fmt.Sprintf("%s: its host key is %s, and it cannot be recorded in %s: %v; "+
			"until then each command trusts the first key that it gets", contact, shown, h.file, notKept))
		return
	}
	h.notice(contact + ": saved its host key " + shown + " in " + h.file)
}

func (h *hostKeys) refuse(gateway netip.AddrPort, k knownKey, key ssh.PublicKey, why string) error {
	return outcome.Refuse(fmt.Sprintf("the host key of the bastion at %s is not the one in %s:%d", gateway, h.file, k.line), why,
		fmt.Sprintf("find out why it changed; only if you are sure that %s is the gateway's key, remove line %d and run the command again",
			ssh.FingerprintSHA256(key), k.line))
}

// record adds a line. It removes lines of other gateways with this address, because an
// address has one gateway, and the newest is the one that answered.
func (h *hostKeys) record(gateway netip.AddrPort, key ssh.PublicKey, known []knownKey, text []byte) error {
	address := knownhosts.Normalize(gateway.String())
	stale := map[int]bool{}
	for _, k := range known {
		if !k.revoked && slices.Contains(k.names, address) {
			stale[k.line] = true
		}
	}
	var out strings.Builder
	for i, line := range strings.SplitAfter(string(text), "\n") {
		if !stale[i+1] {
			out.WriteString(line)
		}
	}
	if s := out.String(); s != "" && !strings.HasSuffix(s, "\n") {
		out.WriteString("\n")
	}
	names := []string{address}
	if h.id != "" {
		names = append(names, h.name(gateway))
	}
	out.WriteString(knownhosts.Line(names, key) + "\n")
	return h.write(out.String())
}

// write replaces the file in one step, so that a reader never sees half of it.
func (h *hostKeys) write(text string) error {
	return atomicfile.Write(h.file, []byte(text), 0o600)
}

// read returns the lines with a key, and the whole file.
func (h *hostKeys) read() ([]knownKey, []byte, error) {
	text, err := input.ReadFile(h.file, maxKeyFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, outcome.CannotTell("the known hosts could not be read", err.Error(),
			"make it a readable file, or move it away").Because(err)
	}
	var known []knownKey
	for i, line := range bytes.Split(text, []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		marker, names, key, _, _, err := ssh.ParseKnownHosts(line)
		if err != nil {
			// An unreadable line may be the one that refuses the key.
			return nil, nil, outcome.CannotTell(fmt.Sprintf("%s:%d is not a known_hosts line", h.file, i+1), err.Error(),
				"repair or remove the line").Because(err)
		}
		if slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(n, "|") }) {
			return nil, nil, outcome.CannotTell(fmt.Sprintf("%s:%d has a hashed host name", h.file, i+1),
				"bastide cannot compare it with the gateway's",
				"remove the line; bastide writes plain names to this file")
		}
		if marker != "cert-authority" {
			known = append(known, knownKey{line: i + 1, names: names, key: key, revoked: marker == "revoked"})
		}
	}
	return known, text, nil
}

// lockPatience limits the wait for another process that records a key. That takes
// milliseconds, unless the process was stopped.
const lockPatience = 5 * time.Second

// lock keeps two processes from recording at the same time. It ends with the process. Do
// not record anything without it.
func (h *hostKeys) lock() (unlock func(), err error) {
	nothing := func() {}
	dir := filepath.Dir(h.file)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nothing, err
	}
	f, err := os.Open(dir)
	if err != nil {
		return nothing, err
	}
	for end := time.Now().Add(lockPatience); ; time.Sleep(10 * time.Millisecond) {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) || time.Now().After(end) {
			break
		}
	}
	if err != nil {
		_ = f.Close()
		return nothing, fmt.Errorf("another process holds %s: %w", dir, err)
	}
	return func() { _ = f.Close() }, nil
}
