package config

import (
	"bytes"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
)

// Release is a change of the version of Kubernetes.
type Release struct{ From, To string }

// onlyRelease returns the change of the version, if the old configuration is the wanted one once its images have the
// new tag. text is the old one.
func onlyRelease(text []byte, old, wanted view) (none Release) {
	version := func(v view) string {
		_, tag, _ := strings.CutLast(v.K8sKubeletConfig().Image(), ":v")
		return tag
	}
	if old.K8sKubeletConfig() == nil || wanted.K8sKubeletConfig() == nil {
		return none
	}
	r := Release{version(old), version(wanted)}
	if r.From == r.To || r.From == "" {
		return none
	}

	raised, err := configloader.NewFromBytes(bytes.ReplaceAll(text, []byte(":v"+r.From+"\n"), []byte(":v"+r.To+"\n")))
	if err != nil {
		return none
	}
	if same, err := sameDigest(raised, wanted); err != nil || !same {
		return none
	}
	return r
}
