package talos

import (
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/plan"
	"bastide/internal/talos/talostest"
)

// The installer may run twice in one boot only if the first run certainly left the disk alone.
func TestWhatAFailedInstallerLeft(t *testing.T) {
	const start = "2026/01/02 03:04:05 running Talos installer v1.13.5\n"
	const invalid = "machine configuration is invalid: 1 error occurred:\n\t* no disk\n\n\n"
	const usage = "Usage:\n  installer install [flags]\n\nGlobal Flags:\n      --zero   write zeros\n\n"
	for name, c := range map[string]struct {
		run     installerRun
		says    string
		nothing bool
	}{
		"invalid, with usage": {installerRun{output: start + "Error: " + invalid + usage + invalid, exit: 1, ended: true},
			"exit code 1: machine configuration is invalid: 1 error occurred: * no disk", true},
		"a full disk": {installerRun{output: start + "failed to install bootloader: no space left on device\n", exit: 1, ended: true},
			"exit code 1: failed to install bootloader: no space left on device", false},
		"killed":  {installerRun{output: start, exit: 137, ended: true}, "running Talos installer", false},
		"refused": {installerRun{broke: status.Error(codes.PermissionDenied, "not authorized")}, "not authorized", true},
		"another one": {installerRun{broke: status.Error(codes.FailedPrecondition, "another installation/upgrade is already in progress")},
			"in progress", false},
		"a broken tunnel": {installerRun{broke: status.Error(codes.Unavailable, "EOF")}, "EOF", false},
		"no end":          {installerRun{output: start}, "did not say", false},
	} {
		if err := c.run.failure(); err == nil || !strings.Contains(err.Error(), c.says) || c.run.wroteNothing() != c.nothing {
			t.Errorf("%s: %v; it wrote nothing: %v", name, err, c.run.wroteNothing())
		}
	}
}

// runsOld gives the control plane a version, and the configuration of the first release.
func (s *scene) runsOld(version string) {
	for _, id := range controlPlane {
		s.farm.with(strings.TrimPrefix(id, "machine/"), func(n *fakeNode) {
			n.version = version
			n.active = talostest.WithoutDisk(s.t, n.active)
			n.stored = n.active
		})
	}
}

func TestOldEtcdStopsAtALaterPatchRelease(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.runsOld("v1.13.0")
	s.estate.Talos.Version = "v1.14.1"
	refused := s.upgrade().Having(plan.Refuse)
	if len(refused) != len(controlPlane) || !strings.Contains(refused[0].Reason, "etcd is too old") {
		t.Fatalf("refused are %+v", refused)
	}
	_, stop, _ := strings.Cut(refused[0].Remedy.Text, "--to ")
	stop, _, _ = strings.Cut(stop, "`")
	s.estate.Talos.Version = stop
	if refused := s.upgrade().Having(plan.Refuse); len(refused) > 0 {
		t.Errorf("the advised %s is refused: %s", stop, refused[0].Reason)
	}
	for _, id := range controlPlane {
		s.farm.with(strings.TrimPrefix(id, "machine/"), func(n *fakeNode) { n.version = stop })
	}
	s.estate.Talos.Version = "v1.14.1"
	if refused := s.upgrade().Having(plan.Refuse); len(refused) > 0 {
		t.Errorf("from %s it is still refused: %s", stop, refused[0].Reason)
	}
}

// talosctl upgrades these nodes, so up has to name a disk before.
func TestUpPreparesAnUpgradeByHand(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Talos.Version, s.estate.Kubernetes.Version = "v1.12.7", "1.35.4"
	s.farm = newFarm(t, s.estate, s.bundle)
	s.rerun().up().runsOld("v1.12.7")

	s.estate.Talos.Version = "v1.14.1"
	remedy := s.rerun().refused()[0].Remedy.Text
	for _, want := range []string{"write v1.12.7 back into the file, run `bastide up ", "talosctl ENV upgrade -n 172.16.", ":v1.13.",
		"only then write v1.13.", "--to v1.14.1` comes last"} {
		if !strings.Contains(remedy, want) {
			t.Errorf("%q lacks %q", remedy, want)
		}
	}
	s.estate.Talos.Version = "v1.12.7"
	if got := s.rerun().machines(plan.Update); got != len(controlPlane) {
		t.Fatalf("up changes %d nodes", got)
	}
	s.must(controlPlane...)
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		if !strings.Contains(string(n.active), "size: '>= 1GB'") || n.boot != 0 {
			t.Errorf("after up and %d reboots, the node must name a disk", n.boot)
		}
	})
}
