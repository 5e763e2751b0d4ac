package talos

import (
	"bytes"
	"testing"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
)

// secondVolume is a node whose EPHEMERAL is on /dev/sdc, with a volume of a pod on /dev/sdb.
func secondVolume(size uint64, content string) []resource.Resource {
	system := block.NewSystemDisk(block.NamespaceName, block.SystemDiskID)
	system.TypedSpec().DevPath = "/dev/sda"
	own := block.NewVolumeStatus(block.NamespaceName, "EPHEMERAL")
	own.TypedSpec().ParentLocation = "/dev/sdc"
	found := block.NewDiscoveredVolume(block.NamespaceName, "sdb")
	found.TypedSpec().DevPath, found.TypedSpec().Name = "/dev/sdb", content
	out := []resource.Resource{system, own, found}
	for id, size := range map[string]uint64{"sda": 40e9, "sdb": size, "sdc": 40e9} {
		d := block.NewDisk(block.NamespaceName, id)
		d.TypedSpec().DevPath, d.TypedSpec().Size = "/dev/"+id, size
		out = append(out, d)
	}
	return out
}

func TestAResetSparesTheVolumesOfPods(t *testing.T) {
	t.Parallel()
	const node = "staging-cp-2"
	s := newScene(t)
	s.estate.ControlPlane.Ephemeral = &estate.Disk{Size: 40e9}
	s.rerun().up()
	for _, c := range []struct {
		name           string
		size           uint64
		content        string
		earlier, reset bool // the node has the selector without an upper bound
	}{
		{"raw, of the same size", 40e9, "", false, false},
		{"a partition table", 40e9, "gpt", false, false},
		{"a file system", 40e9, "ext4", false, true},
		{"raw and larger", 100e9, "", false, true},
		{"raw and larger, on an older node", 100e9, "", true, false},
	} {
		s.farm.with(node, func(n *fakeNode) {
			n.disks = func() []resource.Resource { return secondVolume(c.size, c.content) }
			if c.earlier {
				n.active = bytes.Replace(n.active, []byte(" && disk.size <= 44u * GB"), nil, 1)
			}
		})
		before := s.count("Reset")
		err := s.cluster.Reset(t.Context(), node, func(string) {})
		if reset := s.count("Reset") > before; reset != c.reset || (reset && err != nil) {
			t.Fatalf("%s: reset %t: %v", c.name, reset, err)
		}
		if !c.reset {
			s.refuses(err, outcome.Refused, "Talos could overwrite another volume", "/dev/sdb", "detach")
		}
	}
}

func TestGrowthOfASecondVolume(t *testing.T) {
	t.Parallel()
	const file = "apiVersion: v1alpha1\nkind: VolumeConfig\nname: EPHEMERAL\nprovisioning: {grow: true}\n"
	const etcd = "---\napiVersion: v1alpha1\nkind: VolumeConfig\nname: ETCD\nprovisioning: {maxSize: 4GB}\n"
	for name, c := range map[string]struct {
		node       estate.Node
		text       string
		has, wants uint64
		unused     bool
	}{
		"as created":           {estate.Node{Ephemeral: &estate.Disk{}}, file, 40e9 - 2<<20, 40e9, false},
		"one more GB":          {estate.Node{Ephemeral: &estate.Disk{}}, file, 40e9 - 2<<20, 41e9, true},
		"the system disk":      {estate.Node{}, file, 15.4e9, 20e9, false},
		"beside etcd":          {estate.Node{}, file + etcd, 11.4e9, 20e9, false},
		"beside etcd, 5 GB up": {estate.Node{}, file + etcd, 11.4e9, 25e9, true},
	} {
		s := sight{node: c.node, runs: runs{ephemeral: c.has}, texts: reach.Texts{Active: []byte(c.text)}}
		if got := s.unused(c.wants); got != c.unused {
			t.Errorf("%s: unused space: %t", name, got)
		}
	}
}
