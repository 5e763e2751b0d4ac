//go:build cluster || soak

package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/sim/nodetest"
	"bastide/internal/tier"
)

// smallEstate lacks network, pools and addons.
const smallEstate = `apiVersion: bastide/v1
kind: Estate
name: old
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.13.5, snapshot: talos-v1.13.5-old}
kubernetes: {version: 1.36.3}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
`

const (
	privateNetwork = "network: {cidr: 172.16.0.0/22}\n"
	noDefaults     = "addons: {defaults: false}\n"
)

// region is a simulated region that today's binary serves, with an environment for it.
type region struct {
	*testing.T
	*rehearsal.Play
	env string
}

func openRegion(t *testing.T, file string) region {
	nodetest.Kubernetes(t)
	today := tier.Binary()
	if today == "" {
		today = buildIn(t, "../..")
	}
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, estate.FileName), []byte(file), 0o600))
	e, err := estate.Load(dir)
	check(t, err)
	stage, err := rehearsal.Build(e, filepath.Join(dir, "stage"), time.Now())
	check(t, err)
	play, err := rehearsal.Open(t.Context(), stage, today, 20, "--offline")
	check(t, err)
	t.Cleanup(func() { check(t, play.Close()) })
	return region{t, play, stage.Env}
}

// buildIn builds the binary of a checkout.
func buildIn(t *testing.T, checkout string) string {
	program := filepath.Join(t.TempDir(), "bastide")
	build := exec.Command("go", "build", "-buildvcs=false", "-o", program, "./cmd/bastide")
	build.Dir = checkout
	build.Env = append(build.Environ(), "CGO_ENABLED=0") // the race detector sets it, and all would be compiled again
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build in %s: %v\n%s", checkout, err, out)
	}
	return program
}

// ends runs a command and checks its exit code.
func (r region) ends(want outcome.Code, args ...string) (stdout, stderr string) {
	r.Helper()
	var out, messages bytes.Buffer
	cmd := r.Command(r.Context(), args...)
	cmd.Stdout, cmd.Stderr = &out, &messages
	err := cmd.Run()
	if cmd.ProcessState.ExitCode() != int(want) {
		r.Fatalf("%s %v: %v, want exit code %d\n%s%s", r.Program, args, err, want, &out, &messages)
	}
	return out.String(), messages.String()
}

// edit changes the environment's file.
func (r region) edit(from, to string) {
	r.Helper()
	file := filepath.Join(r.env, estate.FileName)
	text := string(read(r.T, file))
	if !strings.Contains(text, from) {
		r.Fatalf("the file does not have %q", from)
	}
	check(r.T, os.WriteFile(file, []byte(strings.Replace(text, from, to, 1)), 0o600))
}

func (r region) cloud() *scw.Client {
	client, err := scw.NewClient(scw.WithAPIURL(r.Access.URL), scw.WithAuth(r.Access.AccessKey, r.Access.SecretKey), scw.WithDefaultZone(scw.ZoneFrPar1))
	check(r.T, err)
	return client
}

// pollInterval is the pause between two looks at a resource that changes.
var pollInterval = 50 * time.Millisecond

// stop switches off the servers whose names begin with a text.
func (r region) stop(name string) (stopped []*instance.Server) {
	r.Helper()
	instances := instance.NewAPI(r.cloud())
	list, err := instances.ListServers(&instance.ListServersRequest{})
	check(r.T, err)
	for _, s := range list.Servers {
		if strings.HasPrefix(s.Name, name) {
			check(r.T, instances.ServerActionAndWait(&instance.ServerActionAndWaitRequest{ServerID: s.ID, Zone: s.Zone,
				Action: instance.ServerActionPoweroff, RetryInterval: &pollInterval}))
			stopped = append(stopped, s)
		}
	}
	if len(stopped) == 0 {
		r.Fatalf("there is no server %s", name)
	}
	return stopped
}

// hasFlannelAlone fails unless the cluster fits its file, and runs flannel and no add-on.
func (r region) hasFlannelAlone() {
	r.Helper()
	r.ends(outcome.Done, "plan", r.env, "--exit-code")
	out, _ := r.ends(outcome.Done, "door", r.env, "--", "kubectl", "get", "daemonsets,deployments", "--all-namespaces", "--output", "name")
	if want := "daemonset.apps/kube-flannel\ndaemonset.apps/kube-proxy\ndeployment.apps/coredns\n"; out != want {
		r.Fatalf("the cluster runs\n%swant\n%s", out, want)
	}
}
