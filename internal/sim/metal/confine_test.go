//go:build linux && soak

package metal

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestNoNodeBootsInTheHostsControlGroup(t *testing.T) {
	if err := Able(); err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
	hosts, err := ownGroups()
	if err != nil {
		t.Fatal(err)
	}
	own, err := makeGroups("confined")
	if err != nil {
		t.Fatal(err)
	}
	defer removeGroups(own)
	for name, c := range map[string]struct {
		groups []group
		want   string
	}{
		"only groups of v1":        {slices.DeleteFunc(slices.Clone(own), group.unified), "it has no group of version 2"},
		"the host's groups":        {hosts, "it has no group of version 2"},
		"groups that it is not in": {own, "their root is not"},
	} {
		dir := t.TempDir()
		err := aside(func() error {
			if err := unix.Unshare(unix.CLONE_NEWNS | unix.CLONE_NEWCGROUP); err != nil {
				return err
			}
			return ownsGroups(c.groups, dir)
		})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
