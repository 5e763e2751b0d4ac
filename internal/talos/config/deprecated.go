package config

import (
	"fmt"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/runtime"
)

// criFile is the one file of machine.files that Talos adds to the settings of containerd.
const criFile = "/etc/cri/conf.d/20-customization.part"

// usable keeps the warnings of Talos's library that users can act on. The library is that of Talos 1.14,
// and advises documents that earlier versions lack.
func (r rules) usable(warnings []string, p config.Provider) (out []string) {
	newer := r.renderer.estate.Talos.Documents()
	for _, w := range warnings {
		switch {
		case strings.HasPrefix(w, ".machine.files is deprecated"):
			if newer {
				out = append(out, fileSuccessors(p)...)
			}
		case newer || !strings.Contains(w, "CRIBaseRuntimeSpecConfig"):
			out = append(out, w)
		}
	}
	return out
}

// fileSuccessors name the document for each item of machine.files that has one. Files under /var have none.
func fileSuccessors(p config.Provider) (out []string) {
	for _, f := range p.RawV1Alpha1().MachineConfig.MachineFiles {
		if f == nil {
			continue
		}
		name, inEtc := strings.CutPrefix(f.FilePath, "/etc/")
		doc := fmt.Sprintf("kind: EtcFileConfig, name: %q, contents: ...", name)
		mode := ""
		if f.FilePath == criFile {
			doc = "kind: CRICustomizationConfig, name: custom, content: ..."
		} else if _, err := runtime.NewEtcFileConfigV1Alpha1(name).Validate(metalMode{}); err != nil || !inEtc ||
			f.FileOp == "append" {
			continue
		} else if f.FilePermissions != 0o644 {
			mode = ", and its permissions as mode"
		}
		out = append(out,
			fmt.Sprintf("machine.files is deprecated: replace %s with the document `{apiVersion: v1alpha1, %s}`%s",
				f.FilePath, doc, mode))
	}
	return out
}
