//go:build linux

package metal

import (
	"errors"
	"os"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/extensions"
)

// runscHandler is what the extension adds to containerd's settings.
const runscHandler = `[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runsc]
runtime_type = "io.containerd.runsc.v1"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runsc.options]
TypeUrl = "io.containerd.runsc.v1.options"
ConfigPath = "/etc/cri/runsc.toml"
`

// runscSettings choose the platform that needs no virtualization.
const runscSettings = `[runsc_config]
platform = "ptrace"
`

// addGVisor gives a node the handler runsc, if its image has the extension and this machine has gVisor.
// Other nodes refuse pods that ask for it.
func addGVisor(root string, layers []*extensions.Layer) error {
	if !slices.ContainsFunc(layers, func(l *extensions.Layer) bool { return l.Metadata.Name == "gvisor" }) {
		return nil
	}
	for _, name := range GVisorPrograms {
		if _, err := os.Stat(root + "/usr/bin/" + name); errors.Is(err, os.ErrNotExist) {
			return nil
		}
	}
	return errors.Join(os.WriteFile(root+"/"+criSettings, []byte(files[criSettings]+runscHandler), 0o644),
		os.WriteFile(root+"/etc/cri/runsc.toml", []byte(runscSettings), 0o644))
}
