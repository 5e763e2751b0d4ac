package api_test

import (
	"io/fs"
	"sync"
	"testing"

	"bastide/internal/sim/api"
	"bastide/internal/sim/hardware"
)

// folders has the content of attached volumes, by the IDs of server and volume.
type folders struct {
	hardware.Machines
	sync.Map
}

func (f *folders) PlugVolume(server, volume string, content []byte) error {
	f.Store(server+volume, string(content))
	return nil
}

func (f *folders) ReadVolume(server, volume string) ([]byte, error) {
	content, ok := f.Load(server + volume)
	if !ok {
		return nil, fs.ErrNotExist
	}
	return []byte(str(content)), nil
}

func (f *folders) UnplugVolume(server, volume string) error {
	f.Delete(server + volume)
	return nil
}

func TestWhatAServerWritesFollowsItsVolume(t *testing.T) {
	nodes := &folders{}
	r := newRegion(t, func(o *api.Options) {
		nodes.Machines = o.Machines
		o.Machines = nodes
	})
	attach := func(volume, want string) (server string) {
		t.Helper()
		server = str(r.do("POST", servers, body{"name": "s", "project": project, "commercial_type": "PLAY2-NANO",
			"image": r.image("instance_sbs")}), "server", "id")
		r.untilStatus(volumes+"/"+volume, "available")
		r.do("POST", servers+"/"+server+"/attach-volume", body{"volume_id": volume, "volume_type": "sbs_volume"})
		if got, err := nodes.ReadVolume(server, volume); err != nil || string(got) != want {
			t.Fatalf("the server has %q (%v), want %q", got, err, want)
		}
		return server
	}
	volume := str(r.do("POST", volumes, body{"project_id": project, "from_empty": body{"size": 1e9}}), "id")
	first := attach(volume, "")
	nodes.Store(first+volume, "1")
	snapshot := str(r.do("POST", snapshots, body{"project_id": project, "volume_id": volume}), "id")
	nodes.Store(first+volume, "1 2")
	r.untilStatus(snapshots+"/"+snapshot, "available")
	attach(str(r.do("POST", volumes, body{"project_id": project, "from_snapshot": body{"snapshot_id": snapshot}}), "id"), "1")

	r.do("POST", servers+"/"+first+"/detach-volume", body{"volume_id": volume})
	if _, has := nodes.Load(first + volume); has {
		t.Error("the server still has the detached volume")
	}
	second := attach(volume, "1 2")
	nodes.Store(second+volume, "1 2 3")
	r.do("DELETE", servers+"/"+second, nil)
	third := attach(volume, "1 2 3")

	nodes.Delete(third + volume)
	if status, _ := r.refused("POST", snapshots, body{"project_id": project, "volume_id": volume}); status < 400 {
		t.Errorf("a snapshot of unreadable files: status %d", status)
	}
}
