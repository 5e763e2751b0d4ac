//go:build soak

package e2e

import (
	"bytes"
	"context"
	"encoding/base64"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/sim/program"
	"bastide/internal/vault"
)

// rotationTest is an estate with data, and the credentials that an admin had before a rotation.
type rotationTest struct {
	*real
	dir      string // has a kubeconfig and a talosconfig
	bundle   *vault.Bundle
	tokens   map[string]string
	snapshot string
}

const legacyToken = `{"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
	"metadata": {"name": "robot", "annotations": {"kubernetes.io/service-account.name": "robot"}}}`

// newRotationTest creates the estate of testdata/life, after some replacements in its file.
func newRotationTest(t *testing.T, nodes string, edits ...string) *rotationTest {
	t.Helper()
	p, e := performWith(t, changed(t, "testdata/life", func(text []byte) []byte {
		return []byte(strings.NewReplacer(edits...).Replace(string(text)))
	}), nodes)
	l := &rotationTest{real: &real{p, t, len(e.Nodes())}, dir: t.TempDir()}
	l.bastide(0, "up", p.Stage.Env, "--yes")
	l.kubectl("create", "secret", "generic", "kept", "--from-literal=word=yes")
	l.kubectl("create", "configmap", "kept", "--from-literal=word=plain")
	l.kubectl("create", "serviceaccount", "robot")
	succeeds(t, os.WriteFile(l.dir+"/robot.json", []byte(legacyToken), 0o600))
	l.kubectl("create", "-f", l.dir+"/robot.json")
	l.bundle = l.open()
	l.tokens = map[string]string{"the token in a Secret": l.robotToken()}
	l.tokens["a signed token"] = l.value("create", "token", "robot", "--duration=24h")
	l.tokens["the bootstrap token"] = l.bundle.Machine().Secrets.BootstrapToken
	l.issue(l.dir)
	for name, token := range l.tokens {
		if said := l.as(token, 0); !strings.Contains(said, "system:") {
			t.Fatalf("%s does not work before the rotation:\n%s", name, said)
		}
	}
	return l
}

// value is what kubectl prints, without the words of the door.
func (l *rotationTest) value(args ...string) string {
	l.t.Helper()
	out, err := l.Command(l.t.Context(), append([]string{"door", l.Stage.Env, "--", program.Need(l.t, "kubectl")}, args...)...).Output()
	succeeds(l.t, err)
	return strings.TrimSpace(string(out))
}

// robotToken waits for the token that Kubernetes writes into a Secret.
func (l *rotationTest) robotToken() string {
	l.t.Helper()
	l.kubectl("wait", "secret/robot", "--for=jsonpath={.data.token}", "--timeout=10m")
	token, err := base64.StdEncoding.DecodeString(l.value("get", "secret", "robot", "-o", "jsonpath={.data.token}"))
	succeeds(l.t, err)
	return string(token)
}

func (l *rotationTest) open() *vault.Bundle {
	l.t.Helper()
	var keys vault.Keys
	for _, pair := range l.Stage.Environ(l.Access) {
		if path, is := strings.CutPrefix(pair, vault.IdentityVariable+"="); is {
			keys.IdentityFile = path
		}
	}
	b, err := vault.File{Path: filepath.Join(l.Stage.Env, vault.FileName)}.Load(keys, time.Now())
	succeeds(l.t, err)
	return b
}

// as asks Kubernetes whose a token is.
func (l *rotationTest) as(token string, code int) string {
	l.t.Helper()
	return play(l.t, l.Play, code, "door", l.Stage.Env, "--", program.Need(l.t, "kubectl"), "--kubeconfig", os.DevNull,
		"--server", "https://172.16.0.3:6443", "--insecure-skip-tls-verify", "--token", token, "auth", "whoami")
}

// issue writes an admin's credentials that work.
func (l *rotationTest) issue(dir string) {
	l.t.Helper()
	l.bastide(0, "kubeconfig", l.Stage.Env, "--out", dir+"/kubeconfig")
	l.bastide(0, "talosconfig", l.Stage.Env, "--out", dir+"/talosconfig")
	l.ask(0, dir)
}

// ask uses credentials at both APIs, and returns what kubectl says.
func (l *rotationTest) ask(code int, dir string) string {
	l.t.Helper()
	l.bastide(code, "door", l.Stage.Env, "--", program.Need(l.t, "talosctl"), "--talosconfig", dir+"/talosconfig", "-e", "172.16.0.4", "-n",
		"172.16.0.4", "version")
	return l.bastide(code, "door", l.Stage.Env, "--", program.Need(l.t, "kubectl"), "--kubeconfig", dir+"/kubeconfig", "--insecure-skip-tls-verify",
		"get", "secret", "kept")
}

// startWriter starts a client that writes Secrets. The function that it returns fails if one of them is lost.
func (l *rotationTest) startWriter() (end func()) {
	l.t.Helper()
	bin := l.t.TempDir()
	succeeds(l.t, standIns(bin))
	succeeds(l.t, os.Symlink(bastide, filepath.Join(bin, "bastide")))
	client := l.Command(l.t.Context(), "door", l.Stage.Env, "--", filepath.Join(bin, "clients"), "secrets")
	var said bytes.Buffer
	client.Env = append(client.Env, "ENV="+l.Stage.Env, "PATH="+bin+":"+os.Getenv("PATH"))
	client.Stdout = &said
	client.Stderr = &said
	client.Cancel = func() error { return client.Process.Signal(syscall.SIGINT) }
	succeeds(l.t, client.Start())
	return func() {
		l.t.Helper()
		succeeds(l.t, client.Process.Signal(syscall.SIGINT))
		err := client.Wait()
		l.t.Log(&said)
		if !strings.Contains(said.String(), "no write was lost") || !regexp.MustCompile(`(?m)^[1-9]\d+ writes`).Match(said.Bytes()) {
			l.t.Errorf("the client lost writes, or made none: %v", err)
		}
	}
}

// rotate runs the command to its end, and shows what it says meanwhile.
func (l *rotationTest) rotate() string {
	l.t.Helper()
	var said bytes.Buffer
	cmd := l.Command(l.t.Context(), "secrets", "rotate", l.Stage.Env, "--yes")
	cmd.Stdout = io.MultiWriter(&said, l.t.Output())
	cmd.Stderr = cmd.Stdout
	succeeds(l.t, cmd.Run())
	return said.String()
}

// checkOnlyNewCredentialsWork fails unless the data is there, new credentials work, and no old one does.
func (l *rotationTest) checkOnlyNewCredentialsWork() {
	l.t.Helper()
	fresh := l.t.TempDir()
	l.issue(fresh)
	old, err := os.ReadFile(l.dir + "/talosconfig")
	succeeds(l.t, err)
	now, err := os.ReadFile(fresh + "/talosconfig")
	succeeds(l.t, err)
	ca := regexp.MustCompile(` ca: .*`) // the old one has to trust the node, or it would not even ask
	succeeds(l.t, os.WriteFile(l.dir+"/talosconfig", ca.ReplaceAllLiteral(old, ca.Find(now)), 0o600))
	l.says(l.ask(1, l.dir), "must be logged in")
	for name, token := range l.tokens {
		if said := l.as(token, 1); !strings.Contains(said, "Unauthorized") {
			l.t.Errorf("%s is not refused:\n%s", name, said)
		}
	}
	l.says(l.as(l.robotToken(), 0), "system:serviceaccount:default:robot")
	l.says(l.as(l.open().Machine().Secrets.BootstrapToken, 0), "system:bootstrap:")
	if tokens := l.value("get", "secrets", "-A", "--field-selector=type=bootstrap.kubernetes.io/token", "-o", "name"); strings.Count(tokens,
		"secret/") != 1 {
		l.t.Errorf("the cluster has the bootstrap tokens\n%s", tokens)
	}
	l.says(l.kubectl("get", "secret,configmap", "kept", "-o", "jsonpath={.items[*].data.word}"), "eWVz plain")
	trusted := l.value("get", "-n", "kube-system", "configmap", "extension-apiserver-authentication", "-o", "jsonpath={.data}")
	if strings.Count(trusted, "BEGIN CERTIFICATE") != 2 {
		l.t.Errorf("other API servers are told to trust more than the two present authorities:\n%s", trusted)
	}
	l.bastide(0, "plan", l.Stage.Env, "--exit-code")
}

// restartStuckProxies does what docs/develop/simulator.md advises if a restarted kube-proxy has no Services with this machine's nft.
func (l *rotationTest) restartStuckProxies(ctx context.Context) {
	kubectl := []string{"door", l.Stage.Env, "--", program.Need(l.t, "kubectl"), "-n", "kube-system"}
	for before := ""; ctx.Err() == nil; {
		pods, _ := l.Command(ctx, append(kubectl, "get", "pods", "-l", "k8s-app=kube-dns", "--field-selector=status.phase=Running", "-o",
			`jsonpath={range .items[*]}{.status.containerStatuses[0].ready}={.spec.nodeName} {end}`)...).Output() // the API may be away
		for pod := range strings.FieldsSeq(string(pods)) {
			if node, stuck := strings.CutPrefix(pod, "false="); stuck && strings.Contains(before, pod) {
				_ = l.Command(ctx, append(kubectl, "delete", "pod", "-l", "k8s-app=kube-proxy", "--field-selector=spec.nodeName="+node)...).Run()
			}
		}
		before = string(pods)
		select {
		case <-ctx.Done():
		case <-time.After(40 * time.Second): // between two looks
		}
	}
}

// No write is lost, although each control plane node reboots four times. Afterwards a pod starts.
func TestWholeRotationOnRealNodes(t *testing.T) {
	needRealNodes(t)
	program.Need(t, "coredns")
	for name, edits := range map[string][]string{"three": nil, "one": {"count: 3", "count: 1"}} {
		t.Run(name, func(t *testing.T) {
			l := newRotationTest(t, "real", edits...)
			l.kubectl("create", "deployment", "web", "--image=registry.k8s.io/pause:3.10.1")
			end := l.startWriter()
			ctx, stop := context.WithCancel(t.Context())
			go l.restartStuckProxies(ctx)
			l.says(l.rotate(), "the old ones do not work any more")
			stop()
			end()
			l.checkOnlyNewCredentialsWork()
			l.works()
		})
	}
}

// The rotation is killed before and after its calls, while a client writes. Then a snapshot from before is restored,
// without the old bundle.
func TestKilledInWholeRotation(t *testing.T) {
	t.Parallel()
	const replica = "store: {replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}\nnetwork:"
	for name, c := range map[string]struct {
		calls, plan string
		edits       []string
	}{
		"one-1.14": {ofTheEstate + `|/secrets/`, "outage: the only control plane node reboots 2 times",
			[]string{"count: 3", "count: 1", "network:", replica,
				"v1.13.5", "v1.14.1", "kubernetes: {", "kubernetes: {encryption: {resources: [configmaps, services, deployments.apps]}, "}},
		"three-1.13": {ofTheEstate, "each control plane node reboots 4 times", nil},
		"buckets":    {ofTheBuckets, "outage: the only control plane node reboots 3 times", []string{"count: 3", "count: 1", "network:", replica}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newRotationTest(t, "simulated", c.edits...)
			l.snapshot = anyTime.FindString(l.bastide(0, "etcd", "snapshot", l.Stage.Env))
			renewed := func() {}
			if name == "one-1.14" {
				l.edit("configmaps, ", "") // these stay encrypted, although the file does not say so any more
				renewed = l.withReaderAndArgoCD()
			}
			l.says(l.bastide(3, "secrets", "rotate", l.Stage.Env), c.plan)
			end := l.startWriter()
			seen := len(changes(t, l.Play))
			report(t, l.Play, "secrets rotate", l.killAgainAndAgain(c.calls), seen)
			end()
			l.bastide(0, "up", l.Stage.Env, "--yes") // the last kill may have come before the last copy
			l.checkOnlyNewCredentialsWork()
			renewed()

			old, err := filepath.Glob(filepath.Join(l.Stage.Env, vault.FileName+".before-*"))
			if err != nil || len(old) != 1 {
				t.Fatalf("the old bundles are %v (%v)", old, err)
			}
			succeeds(t, os.Remove(old[0]))
			l.bastide(0, "restore", l.Stage.Env, "--snapshot", l.snapshot, "--confirm", "life")
			if written := l.value("get", "secrets", "-o", "name"); written != "secret/kept\nsecret/robot" {
				t.Errorf("the restored cluster has the Secrets\n%s", written)
			}
			l.checkOnlyNewCredentialsWork()
		})
	}
}

// withReaderAndArgoCD adds both to the estate. The function that it returns fails unless their credentials are new, and
// the pods of the add-on, but not those of the user.
func (l *rotationTest) withReaderAndArgoCD() (renewed func()) {
	key, err := age.GenerateX25519Identity()
	succeeds(l.t, err)
	l.edit("\nnetwork:",
		"\ngitops: {repository: https://git.example.org/platform}\npeople: [{name: ada, role: reader, ageKey: "+key.Recipient().String()+"}]\nnetwork:")
	l.bastide(0, "up", l.Stage.Env, "--yes")
	l.kubectl("create", "deployment", "web", "--image=registry.k8s.io/pause:3.10.1")
	ada := func(file string) string {
		cmd := l.Command(l.t.Context(), "kubeconfig", l.Stage.Env, "--out", filepath.Join(l.dir, file))
		cmd.Env = append(cmd.Env, vault.IdentityVariable+"="+key.String())
		succeeds(l.t, cmd.Run())
		return "--kubeconfig=" + filepath.Join(l.dir, file)
	}
	reads := func(code int, kubeconfig string) {
		l.bastide(code, "door", l.Stage.Env, "--", program.Need(l.t, "kubectl"), kubeconfig, "--server=https://172.16.0.3:6443",
			"--insecure-skip-tls-verify", "get", "pods")
	}
	password := func() string {
		return l.value("get", "-n", "argocd", "secret", "argocd-redis", "-o", "jsonpath={.data.auth}")
	}
	before := password()
	old := ada("before")
	reads(0, old)
	return func() {
		reads(1, old)
		reads(0, ada("after"))
		if password() == before {
			l.t.Error("Argo CD has its old password")
		}
		for line := range strings.Lines(l.value("get", "deployments,statefulsets", "-A", "-o",
			`jsonpath={range .items[*]}{.metadata.namespace} {.metadata.name} {.spec.template.metadata.annotations}{"\n"}{end}`)) {
			if strings.Contains(line, `"bastide/`) == strings.HasPrefix(line, "default ") {
				l.t.Errorf("restarted or left alone, wrongly: %s", line)
			}
		}
	}
}

// ofTheBuckets are the calls for the lock, the journal, snapshots, and copies of the bundle. Each run repeats most of them.
const ofTheBuckets = "~^/(bastide-|copies/)"

// killAgainAndAgain is chain for a command that makes the same calls in each stage.
func (l *rotationTest) killAgainAndAgain(calls string) (kills int) {
	const most = 500
	nth := 1
	been := map[string]bool{}
	stage := vault.Settled
	for ; kills < most; kills++ {
		k := kill{nth, []string{"before", "after"}[kills%2], calls}
		if !strike(l.t, l.Play, k, "secrets", "rotate", l.Stage.Env, "--yes").killed {
			return kills
		}
		b := l.open()
		at := lastKilled(l.t, l.Play)
		l.t.Logf("%s, in the stage %q: %s", k, b.Stage(), at)
		if b.Stage() == vault.Settled && len(b.RetiredKeys()) > 0 {
			return kills + 1
		}
		where := string(b.Stage()) + " " + at
		switch {
		case k.when == "before":
			continue
		case calls == ofTheBuckets && b.Stage() == stage, been[where]: // each run repeats it, as it does a configuration for the next boot
			nth++
		default:
			nth = 1
		}
		been[where] = true
		stage = b.Stage()
	}
	l.t.Fatalf("the rotation is not over after %d kills", most)
	return kills
}
