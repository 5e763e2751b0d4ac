package talos

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

func TestASilentServerIsAdvisedItsNextDisk(t *testing.T) {
	for note, want := range map[blueprint.DiskNote]string{
		{Position: 1, Of: 2}: " --disk-position 2", {Position: 2, Of: 2}: " --disk-position 1", {Path: "/dev/sda"}: " --disk-position 1",
		{Position: 1, Of: 1}: "",
	} {
		for _, state := range []reach.State{"", reach.Unreachable, reach.Refusing} {
			m := &machineStep{c: &Cluster{estate: &estate.Estate{}}, node: estate.Node{Name: "edge-1", Metal: &estate.Metal{}},
				disk: note, last: string(state), silence: reach.Contact{State: state}}
			if err := m.expired(time.Minute); !strings.HasSuffix(err.Error(), "bastide up ENV --reinstall edge-1"+want) {
				t.Errorf("%+v: %v", note, err)
			}
		}
	}
}
