package scaleway_test

import (
	"errors"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
)

// delivered is a world whose server of Elastic Metal has never booted, because Scaleway refuses the rescue
// system before an installation.
func delivered(t *testing.T) (w *world, id string) {
	w = newWorld(t, metalEstate())
	w.did(w.region.LoadFaults(fault.Script{Metal: fault.Metal{Uninstalled: "refused"}}))
	if err := w.up(t.Context(), w.cloud()); !errors.Is(err, blueprint.ErrNoRescue) {
		t.Fatalf("%v, want a refused rescue boot", err)
	}
	return w, w.find(metalServer).CloudID
}

// sent counts the calls of one action since a mark.
func (w *world) sent(mark int, action string) (n int) {
	for _, r := range w.region.Requests(0)[mark:] {
		if r.Method == "POST" && strings.HasSuffix(r.Path, action) {
			n++
		}
	}
	return n
}

// Ubuntu is installed once, also if the answer is lost, and never over data.
func TestUbuntuIsInstalledOnABlankServer(t *testing.T) {
	t.Parallel()
	w, id := delivered(t)
	w.did(w.region.LoadFaults(fault.Script{Metal: fault.Metal{Uninstalled: "refused"},
		HTTP: []fault.HTTPRule{{Method: "POST", Path: "/baremetal/**/install", When: fault.When{Nth: 1}, ApplyThenDrop: true}}}))
	for range 2 {
		w.did(w.cloud().MetalBoot().InstallUbuntu(t.Context(), id, []string{sshKey}))
	}
	if note := must(w.cloud().MetalBoot().Disk(t.Context(), id))(w); !note.Installed || w.sent(0, "/install") != 1 {
		t.Errorf("%+v after %d installations", note, w.sent(0, "/install"))
	}
	if login := must(w.cloud().MetalBoot().Rescue(t.Context(), id, []string{sshKey}))(w); login.Password == "" {
		t.Error("the password is lost")
	}

	metal := baremetal.NewAPI(w.console())
	own := must(metal.GetServer(&baremetal.GetServerRequest{Zone: zone, ServerID: id}))(w).Install
	must(metal.InstallServer(&baremetal.InstallServerRequest{Zone: zone, ServerID: id, OsID: own.OsID, Hostname: "mine", SSHKeyIDs: own.SSHKeyIDs}))(w)
	wantError(t, w.cloud().MetalBoot().InstallUbuntu(t.Context(), id, []string{sshKey}), outcome.Failed, "may hold data")
	if note := must(w.cloud().MetalBoot().Disk(t.Context(), id))(w); note.Blank || note.Installed {
		t.Errorf("a person's installation is taken for bastide's: %+v", note)
	}
}

// A reboot that shows no effect is sent twice. One that has no login in its answer is sent once.
func TestAtMostTwoRebootsAreSent(t *testing.T) {
	t.Parallel()
	w, id := delivered(t)
	answer := map[string]string{"id": id, "status": "ready", "boot_type": "rescue"}
	ignored := fault.HTTPRule{Method: "POST", Path: "/baremetal/**/reboot", Status: 200, Body: answer}
	mark := len(w.region.Requests(0))
	w.did(w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{ignored}}))
	if _, err := w.cloud().MetalBoot().Rescue(t.Context(), id, []string{sshKey}); !errors.Is(err, blueprint.ErrNoRescue) ||
		w.sent(mark, "/reboot") != 2 {
		t.Errorf("%v after %d reboots", err, w.sent(mark, "/reboot"))
	}

	mark = len(w.region.Requests(0))
	w.did(w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{ignored,
		{Method: "GET", Path: "/baremetal/**/servers/*", When: fault.When{From: 3}, Status: 200, Body: answer}}}))
	if login, err := w.cloud().MetalBoot().Rescue(t.Context(), id, []string{sshKey}); err != nil ||
		login.User != "rescue" || w.sent(mark, "/reboot") != 1 {
		t.Errorf("%v, %v after %d reboots", login, err, w.sent(mark, "/reboot"))
	}

	w.did(w.region.LoadFaults(fault.Script{}))
	w.did(w.cloud().MetalBoot().NoteDisk(t.Context(), id, blueprint.DiskNote{}))
	wantError(t, w.cloud().MetalBoot().InstallUbuntu(t.Context(), id, []string{sshKey}), outcome.Failed, "may hold data")
}

// A written disk stays as long as the file asks for it in any way.
func TestAnotherPositionNeedsReinstall(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.mustUp()
	rule := &w.estate.Pools[0].Metal.Disk
	*rule = estate.MetalDisk{Position: 2} // an older tag has no position
	w.wantConverged()
	w.did(w.cloud().MetalBoot().NoteDisk(t.Context(), w.find(metalServer).CloudID,
		blueprint.DiskNote{Path: "/dev/sda", ID: "A", Asked: 1, Position: 1, Of: 2}))
	if a := w.action("metal-disk/staging-edge-1"); a.Op != plan.Refuse || !strings.Contains(a.Reason, "--reinstall staging-edge-1") {
		t.Errorf("%s: %s", a.Op, a.Reason)
	}
	rule.Position = 1
	w.wantConverged()
}
