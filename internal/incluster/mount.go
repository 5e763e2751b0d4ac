package incluster

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/net/proxy"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// Mount is the pod's volume at the beginning of a round.
type Mount struct {
	Settings
	Digest   string             // of the settings
	KeyLives map[string]KeyLife // by the name of the add-on

	dir string
}

// Read reads the volume.
func Read(dir string) (*Mount, error) {
	encoded, err := os.ReadFile(filepath.Join(dir, SettingsKey))
	if err != nil {
		return nil, err
	}
	m := &Mount{Digest: Digest(encoded), dir: dir}
	_ = json.Unmarshal([]byte(m.Text(KeyLivesKey)), &m.KeyLives) // without them, only a warning is lost
	m.Settings, err = decode(encoded)
	return m, err
}

// Text is a file of the volume, or empty.
func (m *Mount) Text(name string) string {
	text, _ := os.ReadFile(filepath.Join(m.dir, name)) // whoever needs the value says that it is missing
	return strings.TrimSpace(string(text))
}

// Value is the secret that a field of the file refers to, or empty.
func (m *Mount) Value(reference estate.Address) string {
	name, _ := reference.Variable()
	return m.Text(ValuePrefix + name)
}

// Credentials reads them again each time, because a round can outlast a certificate.
func (m *Mount) Credentials() (*vault.Credentials, error) {
	return vault.PodCredentials([]byte(m.Text("talosconfig")), []byte(m.Text("ca.crt")), []byte(m.Text("token")),
		time.Now())
}

// Load writes the files into a folder, and reads the estate there. It leaves alone those that are right already,
// because a long task may be reading them.
func (f Files) Load(dir string) (*estate.Estate, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	depth := 0
	for name := range f.Named {
		depth = max(depth, strings.Count(name, "../"))
	}
	own := strings.Repeat(".env/", depth)
	write := func(name, text string) {
		name = filepath.Join(own, name)
		if have, unread := root.ReadFile(name); unread == nil && string(have) == text {
			return
		}
		err = errors.Join(err, root.MkdirAll(filepath.Dir(name), 0o700), root.WriteFile(name, []byte(text), 0o600))
	}
	for name, text := range f.Named {
		write(name, text)
	}
	write(estate.FileName, f.Estate)
	if err != nil {
		return nil, err
	}
	e, _, err := estate.LoadFor(filepath.Join(dir, own), estate.InCluster)
	if err == nil {
		e.File = estate.FileName // for advice, because nobody can edit this copy
	}
	return e, err
}

// ProxyVariable names a SOCKS proxy that stands for the node's network. Only a simulated region sets it.
const ProxyVariable = "BASTIDE_POD_PROXY"

// Dial connects from the pod's node. through is the value of ProxyVariable.
func Dial(ctx context.Context, through, network, address string) (net.Conn, error) {
	if through == "" {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	at, err := url.Parse(through)
	if err != nil {
		return nil, err
	}
	socks, err := proxy.SOCKS5("tcp", at.Host, nil, nil)
	if err != nil {
		return nil, err
	}
	return socks.(proxy.ContextDialer).DialContext(ctx, network, address)
}
