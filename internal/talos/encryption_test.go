package talos

import (
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestWeakUUID(t *testing.T) {
	for uuid, weak := range map[string]bool{
		"a7ab9055-5fe2-4009-afd0-7787399e6755": false, "": true, "03000200-0400-0500-0006-000700080009": true,
		"00000000-0000-0000-0012-3456789abcde": false, "00000000-0000-0000-0002-3456789abcde": true, // 18 and 19 of 36
	} {
		if WeakUUID(uuid) != weak {
			t.Errorf("%q is weak: %t", uuid, !weak)
		}
	}
}

func TestPlainDisksAreListedWithTheirCommand(t *testing.T) {
	c := &Cluster{estate: &estate.Estate{Talos: estate.Talos{DiskEncryption: new(false)}}}
	seen := Seen{sights: []sight{{node: estate.Node{Name: "web-1"}, runs: runs{plain: true}}, {node: estate.Node{Name: "web-2"}},
		{node: estate.Node{Name: "edge-1", Metal: &estate.Metal{Unencrypted: true}}, runs: runs{plain: true}}}}
	if got := c.plainDisks(seen); got != nil {
		t.Errorf("a file with diskEncryption: false says %q", got)
	}
	c.estate.Talos.DiskEncryption = nil
	if got := c.plainDisks(seen); len(got) != 1 || !strings.Contains(got[0], "disks of web-1 are not") ||
		!strings.HasSuffix(got[0], "bastide node replace ENV NODE") {
		t.Errorf("it says %q", got)
	}
}
