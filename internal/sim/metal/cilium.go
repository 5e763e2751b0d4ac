package metal

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// The images of the real Cilium. Values of the chart have to name them: under Cilium's own names, nodes
// get a stand-in.
const (
	CiliumImage         = "region.test/real-cilium"
	CiliumOperatorImage = "region.test/real-cilium-operator"
)

// ciliumMinor is the version in tools/cilium. It runs with the charts of that minor version.
const ciliumMinor = "1.20"

// ciliumBuilt are the programs that make cilium builds, and ciliumPackaged those of this machine.
var (
	ciliumBuilt = []string{"cilium-agent", "cilium-operator-generic", "cilium-dbg", "cilium-cni",
		"cilium-health-responder", "cilium-sysctlfix"}
	ciliumPackaged = []string{"clang-19", xtables, "ipset", "ip", "bash", "cp", "mv", "rm", "mkdir", "grep",
		"mount", "nsenter"}
)

// xtables is iptables, under all its names.
const xtables = "xtables-nft-multi"

// GVisorPrograms are those of the extension siderolabs/gvisor. Both are static.
var GVisorPrograms = []string{"runsc", "containerd-shim-runsc-v1"}

// findOptional adds the programs of the real Cilium and of gVisor that are there.
func findOptional(find func(name string) (string, error), programs map[string]string) {
	for _, name := range slices.Concat(ciliumBuilt, ciliumPackaged, GVisorPrograms) {
		if file, err := find(name); err == nil {
			programs[name] = file
		}
	}
}

// RunsCilium returns an error if nodes cannot run the real Cilium with a version of its chart.
func RunsCilium(programs map[string]string, version string) error {
	if minor(version) != ciliumMinor {
		return fmt.Errorf("real nodes run Cilium %s, and not %s", ciliumMinor, version)
	}
	if missing := missingForCilium(programs); len(missing) > 0 {
		return fmt.Errorf("this machine lacks %s: run `make cilium`", strings.Join(missing, ", "))
	}
	return nil
}

func missingForCilium(programs map[string]string) []string {
	return slices.DeleteFunc(slices.Concat(ciliumBuilt, ciliumPackaged), func(name string) bool {
		return programs[name] != ""
	})
}

// RaisesLimits says whether pods can get the capability SYS_RESOURCE. Containers and CI machines often lack
// it, and a pod that asks for it then does not start.
func RaisesLimits() bool {
	const sysResource = 24
	status, _ := os.ReadFile("/proc/self/status")
	for line := range strings.Lines(string(status)) {
		if set, is := strings.CutPrefix(line, "CapBnd:"); is {
			bits, err := strconv.ParseUint(strings.TrimSpace(set), 16, 64)
			return err == nil && bits&(1<<sysResource) != 0
		}
	}
	return false
}
