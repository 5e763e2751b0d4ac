package talos

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

func TestALocalVolumeIsKnownByItsDisk(t *testing.T) {
	claim := &core.ObjectReference{Namespace: "shop", Name: "db"}
	first := localDisk{"server-1", "partition-1"}
	swapped := localDisk{"server-1", "partition-2"}
	for name, c := range map[string]struct {
		v           localVolume
		record      string
		lost, label bool
	}{
		"a new installation":      {v: localVolume{claim: claim, recorded: first, present: first}, label: true},
		"older than the records":  {v: localVolume{claim: claim, present: first}, record: first.String(), label: true},
		"a new disk and no claim": {v: localVolume{recorded: first, present: swapped}, record: swapped.String(), label: true},
		"a new disk":              {v: localVolume{claim: claim, recorded: first, present: swapped}, lost: true},
		"a new server":            {v: localVolume{claim: claim, recorded: first, present: localDisk{server: "server-2"}}, lost: true},
		"no server":               {v: localVolume{claim: claim, noServer: true}, lost: true},
		"no answer":               {v: localVolume{claim: claim, recorded: first, present: localDisk{server: "server-1"}}},
	} {
		v := c.v
		v.Name = "data"
		v.node = "edge-1"
		v.inFile = true
		v.bound = v.claim != nil
		v.ready = v.present.partition != ""
		records, labels := localChanges(kube.Node{Name: v.node}, []localVolume{v})
		if _, lost := v.loss(nil); lost != c.lost || records[v.name()] != c.record || (labels[v.Label()] != nil) != c.label {
			t.Errorf("%s: lost %t, records %v, labels %v", name, lost, records, labels)
		}
	}
}

func TestALocalVolumeGetsASecondPartitionOnlyIfNoDataIsMissed(t *testing.T) {
	claim := &core.ObjectReference{Namespace: "shop", Name: "db"}
	first := localDisk{"server-1", "partition-1"}
	accepted := localDisk{"server-1", nextPartition}
	for name, c := range map[string]struct {
		v           localVolume
		seals       string
		lost, label bool
	}{
		"a first partition":       {v: localVolume{ready: true}, seals: "map[data:true]"},
		"it is sealed":            {v: localVolume{ready: true, sealed: true}, label: true},
		"older than the seals":    {v: localVolume{claim: claim, ready: true, labelled: true}, seals: "map[data:true]", label: true},
		"the disk is gone":        {v: localVolume{claim: claim, recorded: first, sealed: true, labelled: true}, lost: true},
		"the record is gone too":  {v: localVolume{claim: claim, sealed: true}, lost: true},
		"nobody had claimed it":   {v: localVolume{recorded: first, sealed: true, labelled: true}, seals: "map[data:false]"},
		"the loss is accepted":    {v: localVolume{claim: claim, recorded: accepted, sealed: true}, seals: "map[data:false]"},
		"the new partition":       {v: localVolume{claim: claim, recorded: accepted, ready: true}, seals: "map[data:true]"},
		"accepted on the old one": {v: localVolume{claim: claim, recorded: localDisk{"server-0", nextPartition}, sealed: true}, lost: true},
	} {
		v := c.v
		v.Name = "data"
		v.node = "edge-1"
		v.inFile = true
		v.sealable = true
		v.absent = !v.ready
		v.present.server = first.server
		if v.ready {
			v.present = first
		}
		seals := fmt.Sprint(sealChanges(v.node, []localVolume{v}))
		if seals != cmp.Or(c.seals, "map[]") || v.lost() != c.lost || v.usable() != c.label {
			t.Errorf("%s: seals %s, lost %t, label %t", name, seals, v.lost(), v.usable())
		}
	}
}

func TestALocalVolumeStaysWhileItsClaimIsUnknown(t *testing.T) {
	const active = "{apiVersion: v1alpha1, kind: UserVolumeConfig, name: bastide-data, provisioning: {maxSize: 1GB}}"
	for volume, held := range map[string]bool{"data": false, "other": true} {
		n := estate.Node{Name: "edge-1", Metal: &estate.Metal{Volumes: []estate.LocalVolume{{Name: volume}}}}
		live := plan.Live{Unreachable: map[string]string{}}
		keepUnreadVolumes(&live, Seen{sights: []sight{{node: n, texts: reach.Texts{Active: []byte(active)}}}}, errors.New("no answer"))
		if why := live.Unreachable[blueprint.ID(blueprint.KindMachine, n.Name)]; (why != "") != held {
			t.Errorf("with %s in the file: %q", volume, why)
		}
	}
}

func TestTheLossOfAReleasedVolumeIsReported(t *testing.T) {
	v := localVolume{node: "edge-1", inFile: true, joined: true, absent: true, claim: &core.ObjectReference{Namespace: "shop", Name: "db"}}
	v.Name = "data"
	if p, lost := v.loss(nil); !lost || !strings.Contains(p.Advice.Text, "delete pv edge-1.data") {
		t.Errorf("its disk is gone: lost %t, advice %q", lost, p.Advice.Text)
	}
	v.inFile = false
	v.joined = false
	v.nodeLeft = true
	if p, lost := v.loss(nil); lost {
		t.Errorf("the user has removed its server, and status says: %s", p.What)
	}
}

func TestAClaimWithoutItsNodeLearnsWhichVolumesThereAre(t *testing.T) {
	claim := &core.ObjectReference{Namespace: "shop", Name: "db"}
	left := localVolume{node: "edge-3", claim: claim, bound: true, nodeLeft: true}
	released := localVolume{node: "edge-1", claim: claim, inFile: true}
	free := localVolume{node: "edge-2", inFile: true}

	text := left.claimAgain([]localVolume{left, released}).Text
	if !strings.Contains(text, "the released volume edge-1") || !strings.Contains(text, "first add one") {
		t.Errorf("with a released volume: %s", text)
	}
	if text := left.claimAgain([]localVolume{left, free}).Text; !strings.HasPrefix(text, "to start with") {
		t.Errorf("with a free volume: %s", text)
	}
}
