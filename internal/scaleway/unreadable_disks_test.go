//go:build cluster || soak

package scaleway_test

import (
	"strings"
	"testing"

	"bastide/internal/plan"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// Only the first server of an encrypted disk can read it. If that server is gone, a person deletes the disk.
func TestDisksThatNoServerCanRead(t *testing.T) {
	t.Parallel()
	e := privateEstate(1)
	e.Talos.DiskEncryption = true
	w := newWorld(t, e)
	w.mustUp()
	w.wantConverged()
	servers := instance.NewAPI(w.console())
	server := w.find("server/staging-system-1").CloudID
	must(servers.ServerAction(&instance.ServerActionRequest{ServerID: server, Action: instance.ServerActionPoweroff}))(t)
	must(servers.WaitForServer(&instance.WaitForServerRequest{ServerID: server}))(t)
	if err := servers.DeleteServer(&instance.DeleteServerRequest{ServerID: server}); err != nil {
		t.Fatal(err)
	}
	disk := w.find("volume/staging-system-1").CloudID
	if a := w.action("volume/staging-system-1"); a.Op != plan.Refuse || !strings.Contains(a.Reason, "`scw block volume delete "+disk+" zone=fr-par-1`") {
		t.Fatalf("%s: %s", a.Op, a.Reason)
	}
	if err := block.NewAPI(w.console()).DeleteVolume(&block.DeleteVolumeRequest{VolumeID: disk}); err != nil {
		t.Fatal(err)
	}
	w.mustUp()
	w.wantConverged()
}
