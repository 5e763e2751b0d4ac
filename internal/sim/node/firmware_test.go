package node

import (
	"fmt"
	"testing"
)

func TestWhichEntryAnInstallerKeeps(t *testing.T) {
	for _, c := range []struct {
		kexec      bool
		installers []string // they run in one boot of v1.13.5
		want       string   // the next entry and the other one
	}{
		{false, []string{"v1.13.5"}, "v1.13.5~1 v1.13.5~0"},
		{true, []string{"v1.14.1"}, "v1.14.1~0 v1.13.5~0"},
		{false, []string{"v1.14.1", "v1.14.1"}, "v1.14.1~1 v1.13.5~0"},
		{true, []string{"v1.14.1", "v1.14.1"}, "v1.14.1~1 v1.14.1~0"},
		{false, []string{"v1.14.1", "v1.13.5"}, "v1.13.5~1 v1.14.1~0"},
		{false, []string{"v1.13.5", "v1.13.5", "v1.14.1"}, "v1.14.1~0 v1.13.5~2"}, // the running entry is gone
	} {
		running := &installed{Version: "v1.13.5"}
		d := &disk{table: table{Boot: running}, dir: t.TempDir(), running: running, kexec: c.kexec}
		for _, version := range c.installers {
			if err := d.addEntry(&installed{Version: version}); err != nil {
				t.Fatal(err)
			}
		}
		if got := fmt.Sprintf("%s~%d %s~%d", d.Boot.Version, d.Boot.Suffix, d.Previous.Version, d.Previous.Suffix); got != c.want {
			t.Errorf("%+v: the disk has %s", c, got)
		}
	}
}
