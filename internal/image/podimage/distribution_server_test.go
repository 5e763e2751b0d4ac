//go:build soak

package podimage

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/scaleway/api"
	"bastide/internal/sim/bound"
)

// distribution is the real registry. Namespaces belong to Scaleway's API, so they are still simulated.
type distribution struct {
	host   string
	tokens *tokenService
	env    environment
}

const distributionConfig = `version: 0.1
log: {level: info, accesslog: {disabled: true}}
storage:
  filesystem: {rootdirectory: %[1]q}
  delete: {enabled: true}
http:
  addr: 127.0.0.1:0
  tls: {certificate: %[2]q, key: %[3]q}
auth:
  token: {realm: %[4]q, service: %[5]q, issuer: %[6]q, rootcertbundle: %[2]q}
`

func startDistribution(t *testing.T) *distribution {
	t.Helper()
	for _, name := range []string{"docker-registry", "skopeo"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(err)
		}
	}

	tokens := startTokenService(t)
	host := serveDistribution(t, write(t, t.TempDir()+"/config.yml", fmt.Appendf(nil, distributionConfig,
		t.TempDir(), tokens.crtFile, tokens.keyFile, tokens.realm, tokenAudience, tokenIssuer)))

	_, env := newRegion(t)
	createNamespace(t, env)
	env[registryVariable] = "https://" + host
	env["SCW_INSECURE"] = "true" // Go reads the trusted certificates once for the whole test program
	return &distribution{host, tokens, env}
}

var listening = regexp.MustCompile(`listening on (127\.0\.0\.1:\d+)`)

// serveDistribution runs the registry until the test ends, and returns its address once it listens.
func serveDistribution(t *testing.T, config string) (host string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "docker-registry", "serve", config)
	cmd.Env = []string{} // variables would override the file
	log, err := cmd.StderrPipe()
	check(t, err)
	check(t, bound.Start(cmd))
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it

	var said []string
	lines := bufio.NewScanner(log)
	for lines.Scan() {
		if found := listening.FindStringSubmatch(lines.Text()); found != nil {
			go func() { _, _ = io.Copy(io.Discard, log) }() // a full pipe would block the registry
			return found[1]
		}
		said = append(said, lines.Text())
	}

	t.Fatalf("the registry did not start: %v\n%s", lines.Err(), strings.Join(said, "\n"))
	return ""
}

// as connects bastide with a secret key.
func (d *distribution) as(t *testing.T, key string, decorators ...api.Decorator) *Registry {
	t.Helper()
	env := maps.Clone(d.env)
	env["SCW_SECRET_KEY"] = key
	return connect(t, env, decorators...)
}

// skopeo runs a command of that client with a secret key. It verifies the certificates.
func (d *distribution) skopeo(t *testing.T, key, command string, args ...string) []byte {
	t.Helper()
	side := "--"
	if command == "copy" {
		side = "--src-"
	}

	cmd := exec.CommandContext(t.Context(), "skopeo", append([]string{"--insecure-policy", command,
		side + "creds=nologin:" + key, side + "cert-dir=" + filepath.Dir(d.tokens.crtFile)}, args...)...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH")}
	var complaint strings.Builder
	cmd.Stderr = &complaint

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("skopeo %s: %v\n%s", command, err, &complaint)
	}
	return out
}

// repository is the pod's repository, as skopeo names it.
func (d *distribution) repository() string { return "docker://" + d.host + "/" + podRepository }
