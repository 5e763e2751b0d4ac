// Package podprocess runs the container of `bastide maintain --in-cluster` as a process of this machine. The process
// gets the pod's files, variables and network, but no namespaces and no limits.
package podprocess

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
)

// Recognize says whether a pod is bastide's own. Other programs have a flag --in-cluster too.
func Recognize(p *core.Pod) bool {
	if len(p.Spec.Containers) != 1 {
		return false
	}
	args := p.Spec.Containers[0].Args
	return slices.Contains(args, "--in-cluster") && args[0] == "maintain"
}

// Folder has a pod's volumes, each under its name.
type Folder string

// Locate rewrites a path in one of the container's mounts. Other texts stay as they are.
func (f Folder) Locate(c *core.Container, text string) string {
	out := text
	longest := 0
	for _, m := range c.VolumeMounts {
		rest, ok := strings.CutPrefix(text+"/", strings.TrimSuffix(m.MountPath, "/")+"/")
		if ok && len(m.MountPath) > longest {
			longest = len(m.MountPath)
			out = filepath.Join(string(f), m.Name, m.SubPath, rest)
		}
	}
	return out
}

// Environ is the whole environment of the process. The region's variables come last, so that they win.
func (f Folder) Environ(c *core.Container, own map[string]string, region []string) []string {
	out := []string{"HOME=" + string(f)}
	for _, name := range slices.Sorted(maps.Keys(own)) {
		if !strings.HasPrefix(name, "LD_") && !strings.HasPrefix(name, "DYLD_") { // these load other code
			out = append(out, name+"="+f.Locate(c, own[name]))
		}
	}
	return append(out, region...)
}
