package source

import (
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"
)

const (
	password  = "pass: w0rd=#1"
	signature = "s1gnature"
	bearer    = "t0ken-of-me"
)

// private is a host that is a repository and a registry, a second one with signed addresses, and a user.
type private struct {
	*testing.T
	server, storage *httptest.Server
	host, home      string
	env             map[string]string
	e               *estate.Estate
	archive         []byte
	basic, public   bool   // the registry gives no tokens; the host needs no login, but refuses a wrong one
	listed          string // the address in index.yaml
	ownAuthority    bool   // the user's machine does not trust the host
}

func newPrivate(t *testing.T) *private {
	p := &private{T: t, home: t.TempDir(), e: &estate.Estate{Dir: t.TempDir()}, archive: packed(t, "app", "1.2.3", ""), listed: "app-1.2.3.tgz"}
	p.storage = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("another host got a login or a token")
		}
		if r.FormValue("s") != signature || r.URL.Path == "/closed" {
			http.Error(w, "denied: "+r.URL.String(), http.StatusForbidden)
			return
		}
		_, _ = w.Write(p.archive)
	}))
	p.server = httptest.NewTLSServer(p)
	t.Cleanup(p.storage.Close)
	t.Cleanup(p.server.Close)
	p.host = strings.TrimPrefix(p.server.URL, "https://")
	p.env = map[string]string{"HOME": p.home}
	return p
}

func (p *private) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	user, given, has := r.BasicAuth()
	known := (user == "me" && given == password) || r.PostFormValue("refresh_token") == password || (p.public && !has)
	tokens := strings.HasPrefix(r.URL.Path, "/v2/") && !p.basic
	switch {
	case tokens && r.Header.Get("Authorization") != "Bearer "+bearer:
		w.Header().Set("WWW-Authenticate", `Bearer realm="`+p.server.URL+`/token",service="s",scope="repository:team/app:pull"`)
		w.WriteHeader(http.StatusUnauthorized)
	case !tokens && !known:
		w.Header().Set("WWW-Authenticate", `Basic realm="charts"`)
		http.Error(w, fmt.Sprintf(`{"errors":[{"code":"DENIED","message":"%s %s"}]}`, given, r.Header.Get("Authorization")), http.StatusUnauthorized)
	case r.URL.Path == "/token":
		_, _ = fmt.Fprintf(w, `{"access_token": %q}`, bearer)
	case r.URL.Path == "/v2/team/app/manifests/1.2.3":
		_, _ = fmt.Fprintf(w, `{"layers": [{"mediaType": %q, "digest": %q}]}`, archiveType, digestOf(p.archive))
	case r.URL.Path == "/team/index.yaml":
		_, _ = fmt.Fprintf(w, `entries: {app: [{version: 1.2.3, urls: [%q]}]}`, p.listed)
	case r.URL.Path == "/team/app-1.2.3.tgz", r.URL.Path == "/v2/team/app/blobs/"+digestOf(p.archive):
		http.Redirect(w, r, p.storage.URL+"/blob?s="+signature, http.StatusFound)
	default:
		http.NotFound(w, r)
	}
}

func (p *private) inRegistry() Chart {
	return Chart{"oci://" + p.host + "/team/app", "app", "1.2.3", ""}
}
func (p *private) inRepository() Chart { return Chart{p.server.URL + "/team", "app", "1.2.3", ""} }

func (p *private) write(name, text string) string {
	file := filepath.Join(p.home, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o700)); err != nil {
		p.Fatal(err)
	}
	return file
}

func encoded(secret string) string { return base64.StdEncoding.EncodeToString([]byte("me:" + secret)) }

// loggedIn is what helm registry login and docker login write.
func loggedIn(host, secret string) string {
	return fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, host, encoded(secret))
}

// repoAdded is what helm repo add writes.
func repoAdded(address, secret, more string) string {
	return fmt.Sprintf("apiVersion: \"\"\ngenerated: \"0001-01-01T00:00:00Z\"\nrepositories:\n- certFile: \"\"\n  name: team\n"+
		"  pass_credentials_all: true\n  password: '%s'\n  url: %s\n  username: me\n  %s\n", secret, address, more)
}

// download also searches the error, the debug log and the lock file for secrets.
func (p *private) download(c Chart) error {
	p.Helper()
	kept.Clear()
	var mu sync.Mutex
	var shown []string
	show := func(text string) { mu.Lock(); defer mu.Unlock(); shown = append(shown, text) }
	o := Options{Transport: p.server.Client().Transport, Notice: show, LookupEnv: func(name string) (string, bool) {
		v, has := p.env[name]
		return v, has
	}}
	if p.ownAuthority {
		o.Transport = &http.Transport{}
	}
	err := Download(trace.With(p.Context(), show), o, p.e, []Chart{c})
	lock, _ := os.ReadFile(filepath.Join(p.e.Dir, LockFile))
	all := fmt.Sprintf("%s\n%s\n%v\n%v", strings.Join(shown, "\n"), lock, err, errors.Unwrap(err))
	for _, secret := range []string{password, "w0rd", encoded(password), "expired1", encoded("expired1"), bearer, signature} {
		if strings.Contains(all, secret) {
			p.Errorf("%q is in:\n%s", secret, all)
		}
	}
	if err == nil {
		_, err = Load(p.e, c)
	}
	return err
}

func (p *private) gives(c Chart, words string) {
	p.Helper()
	if err := p.download(c); (err == nil) != (words == "") || (err != nil && !strings.Contains(err.Error(), words)) {
		p.Errorf("got %v, want %q", err, words)
	}
}

func TestPrivateRegistry(t *testing.T) {
	const helm, docker = ".config/helm/registry/config.json", ".docker/config.json"
	for name, c := range map[string]struct {
		before func(p *private)
		want   string
	}{
		"helm registry login":  {before: func(p *private) { p.write(helm, loggedIn(p.host, password)) }},
		"basic authentication": {before: func(p *private) { p.basic = true; p.write(helm, loggedIn(p.host, password)) }},
		"docker login":         {before: func(p *private) { p.write(helm, `{}`); p.write(docker, loggedIn("https://"+p.host+"/v1/", password)) }},
		"Helm before Docker": {before: func(p *private) {
			p.write(helm, loggedIn(p.host, password))
			p.write(docker, loggedIn(p.host, "expired1"))
		}},
		"an identity token": {before: func(p *private) {
			p.write(docker, fmt.Sprintf(`{"auths": {%q: {"identitytoken": %q}}}`, p.host, password))
		}},
		"HELM_REGISTRY_CONFIG": {before: func(p *private) { p.env["HELM_REGISTRY_CONFIG"] = p.write("a", loggedIn(p.host, password)) }},
		"HELM_CONFIG_HOME": {before: func(p *private) {
			p.env["HELM_CONFIG_HOME"] = p.home
			p.write("registry/config.json", loggedIn(p.host, password))
		}},
		"XDG_CONFIG_HOME": {before: func(p *private) {
			p.env["XDG_CONFIG_HOME"] = p.home
			p.write("helm/registry/config.json", loggedIn(p.host, password))
		}},
		"DOCKER_CONFIG": {before: func(p *private) { p.env["DOCKER_CONFIG"] = p.home; p.write("config.json", loggedIn(p.host, password)) }},
		"a credential helper": {before: func(p *private) {
			p.Setenv("PATH", filepath.Dir(p.write("bin/docker-credential-test",
				fmt.Sprintf("#!/bin/sh\nread -r host\n[ \"$host\" = %s ] && echo '{\"Username\": \"me\", \"Secret\": %q}'\n", p.host, password))))
			p.write(docker, `{"credsStore": "test"}`)
		}},
		"the variable wins": {before: func(p *private) {
			p.write(helm, loggedIn(p.host, "expired1"))
			p.env[LoginsVariable] = "other.example=a:b\r\noci://" + p.host + "=me:" + password + "\n"
		}},
		"public, with an old login":   {before: func(p *private) { p.public = true; p.write(helm, loggedIn(p.host, "expired1")) }},
		"public, with a damaged file": {before: func(p *private) { p.public = true; p.write(helm, "{") }},
		"no login":                    {func(*private) {}, "run `helm registry login 127.0.0.1:"},
		"no login for basic":          {func(p *private) { p.basic = true }, "401 Unauthorized; bastide found no login"},
		"a login for another port":    {func(p *private) { p.write(helm, loggedIn("127.0.0.1:1", password)) }, "found no login"},
		"a wrong login":               {func(p *private) { p.write(helm, loggedIn(p.host, "expired1")) }, "registry/config.json was not enough"},
		"a helper that is missing": {func(p *private) {
			p.write(docker, `{"credsStore": "none-such"}`)
		}, "docker-credential-none-such, which cannot be started"},
		"a variable of the wrong form": {func(p *private) { p.env[LoginsVariable] = "me:" + password }, "line 1 of " + LoginsVariable},
		"a token in place of the login": {func(p *private) {
			p.write(docker, fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, p.host, base64.StdEncoding.EncodeToString([]byte(bearer))))
		}, "is damaged"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPrivate(t)
			p.env["XDG_CONFIG_HOME"] = filepath.Join(p.home, ".config") // as on Linux
			c.before(p)
			p.gives(p.inRegistry(), c.want)
		})
	}
}

func TestPrivateRepository(t *testing.T) {
	add := func(p *private, address, secret, more string) {
		p.env["HELM_REPOSITORY_CONFIG"] = p.write("repositories.yaml", repoAdded(address, secret, more))
	}
	for name, c := range map[string]struct {
		before func(p *private)
		want   string
	}{
		"helm repo add": {before: func(p *private) { add(p, p.server.URL+"/team/", password, "") }},
		"the variable":  {before: func(p *private) { p.env[LoginsVariable] = p.host + "=me:" + password }},
		"a signed address on another host": {before: func(p *private) {
			p.listed = p.storage.URL + "/app.tgz?s=" + signature
			add(p, p.server.URL+"/team", password, "")
		}},
		"its own authority": {before: func(p *private) {
			p.ownAuthority = true
			mux := http.NewServeMux()
			mux.Handle("/", p)
			mux.HandleFunc("/team/app-1.2.3.tgz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(p.archive) })
			p.server.Config.Handler = mux
			add(p, p.server.URL+"/team", password,
				"caFile: "+p.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.server.Certificate().Raw}))))
		}},
		"public, with an old login":   {before: func(p *private) { p.public = true; add(p, p.server.URL+"/team", "expired1", "") }},
		"public, with a damaged file": {before: func(p *private) { p.public = true; add(p, p.server.URL+"/team", password, "[") }},
		"no login":                    {func(*private) {}, "run `helm repo add --username USER app https://127.0.0.1:"},
		"that of another repository":  {func(p *private) { add(p, p.server.URL+"/other", password, "") }, "found no login"},
		"that of plain HTTP":          {func(p *private) { add(p, "http://"+p.host+"/team", password, "") }, "found no login"},
		"a wrong login": {func(p *private) {
			add(p, p.server.URL+"/team", "expired1", "")
		}, "repositories.yaml was not enough; run `helm repo add --force-update --username USER team "},
		"a damaged file":       {func(p *private) { add(p, p.server.URL+"/team", password, "[") }, "cannot be read as Helm's list"},
		"an unknown authority": {func(p *private) { p.ownAuthority = true }, "SSL_CERT_FILE"},
		"another host wants a login": {func(p *private) {
			p.listed = p.storage.URL + "/closed?s=" + signature
			add(p, p.server.URL+"/team", password, "")
		}, "set " + LoginsVariable + " to 127.0.0.1:"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPrivate(t)
			c.before(p)
			p.gives(p.inRepository(), c.want)
			if err := os.RemoveAll(filepath.Join(p.e.Dir, CacheDir)); err != nil {
				t.Fatal(err)
			}
			p.gives(p.inRepository(), c.want) // a colleague, who has only addons.lock
		})
	}
}

func TestMirrorGetsNoLogin(t *testing.T) {
	p := newPrivate(t)
	mirror := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("it got one")
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="mirror"`)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer mirror.Close()
	p.env = map[string]string{Variable: mirror.URL, LoginsVariable: p.host + "=me:" + password,
		"HELM_REGISTRY_CONFIG":   p.write("a", loggedIn(p.host, password)),
		"HELM_REPOSITORY_CONFIG": p.write("b", repoAdded(p.server.URL+"/team", password, ""))}
	for _, c := range []Chart{p.inRegistry(), p.inRepository()} {
		want(t, p.download(c), outcome.Unknown, "sends no login to a mirror")
	}
}

// The pin holds when the file spells the version in the other way.
func TestVersionWithAndWithoutV(t *testing.T) {
	for _, chart := range []func(*private) Chart{(*private).inRegistry, (*private).inRepository} {
		p := newPrivate(t)
		p.public = true
		c := chart(p)
		c.Version = "v1.2.3"
		p.gives(c, "")
		p.archive = packed(t, "app", "1.2.3", "changed")
		p.gives(chart(p), "")
		if err := os.RemoveAll(filepath.Join(p.e.Dir, CacheDir)); err != nil {
			t.Fatal(err)
		}
		p.gives(chart(p), "has changed in its repository")
	}
}
