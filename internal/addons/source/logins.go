package source

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"go.yaml.in/yaml/v4"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"

	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

// LoginsVariable is the environment variable with a line HOST=USER:PASSWORD for each host that needs a login. It
// takes precedence over the files of Helm and Docker.
const LoginsVariable = "BASTIDE_CHART_LOGINS"

// login is the credential for one host. No message may contain a part of it. For that reason, a library's error
// about the file of a login is not passed on either.
type login struct {
	auth.Credential
	from string // the variable or file that has it
	name string // of the repository in that file
}

func (l login) empty() bool { return l.Credential == auth.EmptyCredential }

// header returns the login as the header for basic authentication.
func (l login) header() http.Header {
	r := http.Request{Header: http.Header{}}
	r.SetBasicAuth(l.Username, l.Password)
	return r.Header
}

// hostOf returns the host and port of an address in a normal form, for comparisons. The address may be a URL or a
// bare host.
func hostOf(address string) string {
	if _, rest, has := strings.Cut(address, "://"); has {
		address = rest
	}
	u, err := url.Parse("https://" + address)
	if err != nil {
		return ""
	}
	host := strings.TrimSuffix(strings.ToLower(u.Host), ":443")
	if host == "docker.io" {
		return "registry-1.docker.io"
	}
	return host
}

// givenLogins reads the value of LoginsVariable.
func givenLogins(value string) (map[string]login, error) {
	out := map[string]login{}
	for i, line := range strings.Split(value, "\n") {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		host, rest, _ := strings.Cut(line, "=")
		user, password, _ := strings.Cut(rest, ":")
		why := ""
		if strings.Contains(host, "@") || hostOf(host) == "" || user == "" || password == "" {
			why = "is not HOST=USER:PASSWORD"
		} else if _, twice := out[hostOf(host)]; twice {
			why = "names the host of an earlier line"
		}
		if why != "" {
			return nil, outcome.Refuse("charts cannot be downloaded", fmt.Sprintf("line %d of %s %s", i+1, LoginsVariable, why),
				"correct "+LoginsVariable+" or unset it")
		}
		out[hostOf(host)] = login{Credential: auth.Credential{Username: user, Password: password}, from: LoginsVariable}
	}
	return out, nil
}

func (o Options) getenv(name string) string {
	value, _ := o.LookupEnv(name)
	return value
}

// inHome returns a path in the user's home directory. Without HOME it returns "", so that no file of the working
// directory is read instead.
func (o Options) inHome(name string) string {
	if o.getenv("HOME") == "" {
		return ""
	}
	return filepath.Join(o.getenv("HOME"), name)
}

// helmFile is where Helm has one of its files. It is empty if the environment does not say.
func (o Options) helmFile(variable, name string) string {
	if file := o.getenv(variable); file != "" {
		return file
	}
	if dir := o.getenv("HELM_CONFIG_HOME"); dir != "" {
		return filepath.Join(dir, name)
	}
	if dir := o.getenv("XDG_CONFIG_HOME"); dir != "" {
		return filepath.Join(dir, "helm", name)
	}
	if runtime.GOOS == "darwin" {
		return o.inHome("Library/Preferences/helm/" + name)
	}
	return o.inHome(".config/helm/" + name)
}

// registryLogin finds the login for a registry: in LoginsVariable, then in Helm's file, then in Docker's, as Helm
// does. Each file may name a credential helper. With a mirror, the files are not read.
func (d *client) registryLogin(ctx context.Context, host string) (login, error) {
	if l, given := d.logins[hostOf(host)]; given || d.mirror != "" {
		return l, nil
	}
	docker := d.inHome(".docker/config.json")
	if dir := d.getenv("DOCKER_CONFIG"); dir != "" {
		docker = filepath.Join(dir, "config.json")
	}
	var failed error
	for _, file := range []string{d.helmFile("HELM_REGISTRY_CONFIG", "registry/config.json"), docker} {
		if file == "" {
			continue
		}
		store, err := credentials.NewStore(file, credentials.StoreOptions{})
		if err != nil {
			failed = cmp.Or(failed, errors.New(file+" cannot be read as JSON"))
			continue
		}
		found, err := credentials.Credential(store)(ctx, host)
		var helper *exec.Error
		switch {
		case errors.As(err, &helper):
			failed = cmp.Or(failed, errors.New(file+" names the program "+helper.Name+", which cannot be started"))
		case err != nil:
			failed = cmp.Or(failed, errors.New("its entry in "+file+" is damaged, or the credential helper failed"))
		case found != auth.EmptyCredential:
			return login{Credential: found, from: file}, nil
		}
	}
	return login{}, failed
}

// helmRepository is a repository as `helm repo add` stores it. Its setting pass_credentials_all is ignored, because
// with it an edit of addons.lock could send the password to any host.
type helmRepository struct {
	Name     string `yaml:"name"`
	URL      string `yaml:"url"`
	Username string `yaml:"username"`
	Password string `yaml:"password"`
	CAFile   string `yaml:"caFile"`
	CertFile string `yaml:"certFile"`
	KeyFile  string `yaml:"keyFile"`
	file     string
}

// addedToHelm looks a repository up among those that the user added with `helm repo add`. The result is empty if it
// is not there.
func (d *client) addedToHelm(repository string) (helmRepository, error) {
	file := d.helmFile("HELM_REPOSITORY_CONFIG", "repositories.yaml")
	if file == "" || d.mirror != "" {
		return helmRepository{}, nil
	}
	text, err := input.ReadFile(file, 1<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return helmRepository{}, nil
	}
	var documents []*yaml.Node
	if err == nil {
		documents, err = input.Documents(text)
	}
	var all struct {
		Repositories []helmRepository `yaml:"repositories"`
	}
	if err != nil || (len(documents) > 0 && documents[0].Decode(&all) != nil) {
		return helmRepository{}, errors.New(file + " cannot be read as Helm's list of repositories")
	}
	var found helmRepository
	for _, a := range all.Repositories {
		if placeOf(a.URL) == placeOf(repository) && found.login().empty() { // it can be there under two names
			found, found.file = a, file
		}
	}
	return found, nil
}

// placeOf returns the address of a repository in a normal form, for comparisons.
func placeOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return u.Scheme + "://" + hostOf(address) + path.Clean("/"+u.Path)
}

func (a helmRepository) login() login {
	if u, err := url.Parse(a.URL); err == nil && u.User != nil && a.Username == "" {
		a.Username = u.User.Username()
		a.Password, _ = u.User.Password()
	}
	return login{auth.Credential{Username: a.Username, Password: a.Password}, a.file, a.Name}
}

// transport returns a copy of base with the repository's certificate authority and client certificate. It returns
// nil if the repository has neither.
func (a helmRepository) transport(base http.RoundTripper) (*http.Transport, error) {
	plain, can := cmp.Or(base, http.DefaultTransport).(*http.Transport)
	if !can || (a.CAFile == "" && a.CertFile == "") {
		return nil, nil
	}
	t := plain.Clone()
	t.DisableKeepAlives = true // it serves one download
	t.TLSClientConfig = cmp.Or(t.TLSClientConfig, &tls.Config{})
	if a.CAFile != "" {
		text, err := input.ReadFile(a.CAFile, 1<<20)
		t.TLSClientConfig.RootCAs = x509.NewCertPool()
		if err != nil || !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, errors.New(a.file + " names the caFile " + a.CAFile + ", which is no readable certificate")
		}
	}
	if a.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(a.CertFile, a.KeyFile)
		if err != nil {
			return nil, errors.New(a.file + " names the certFile " + a.CertFile + ", which cannot be read with its keyFile")
		}
		t.TLSClientConfig.Certificates = []tls.Certificate{pair}
	}
	return t, nil
}

// deniedError says that a host wants a login, or has refused the one that it got.
type deniedError struct {
	error
	host   string
	used   login
	lookup error // why no login could be looked up
}

func (e *deniedError) Unwrap() error { return e.error }

func denied(err error) bool {
	return answered(err, http.StatusUnauthorized) || answered(err, http.StatusForbidden)
}

// explain says which login was tried, and how to give one.
func (e *deniedError) explain(c Chart, mirror string) (why, do string) {
	variable := "set " + LoginsVariable + " to " + e.host + "=USER:PASSWORD"
	switch {
	case mirror != "":
		return "bastide sends no login to a mirror", "if it is private, unset " + Variable
	case e.used.from == LoginsVariable:
		return "the login from " + LoginsVariable + " was not enough", "correct its line for " + e.host
	case !e.used.empty():
		why = "the login from " + e.used.from + " was not enough"
	case e.lookup != nil:
		why = "bastide found no login for " + e.host + ": " + e.lookup.Error()
	default:
		why = "bastide found no login for " + e.host
	}
	switch {
	case strings.HasPrefix(c.Repository, oci):
		return why, "run `helm registry login " + shell.Word(e.host) + "`, or " + variable
	case c.Name == "" || e.host != hostOf(c.Repository):
		return why, variable
	case e.used.name != "":
		return why, "run `helm repo add --force-update --username USER " + shell.Word(e.used.name) + " " +
			shell.Word(c.Repository) + "`, or " + variable
	}
	return why,
		"run `helm repo add --username USER " + shell.Word(c.Name) + " " + shell.Word(c.Repository) + "`, or " + variable
}
