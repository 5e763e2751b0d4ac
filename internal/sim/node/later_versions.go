package node

import (
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
)

// libraryMinor is the minor version of Talos's library. A node of a later version has the life cycle of etcd
// of Talos 1.15. Otherwise it behaves like the library's, runs any Kubernetes, and stores documents of any kind.
const libraryMinor = 14

func laterThanLibrary(version string) bool {
	minor := 0
	_, _ = fmt.Sscanf(version, "v1.%d.", &minor)
	return minor > libraryMinor
}

// becameSensitive reports whether a version after the library's shows a type of resource only to admins. The release
// notes of Talos 1.15 say so.
func becameSensitive(version, resourceType string) bool {
	return laterThanLibrary(version) &&
		slices.Contains([]string{runtime.MetaKeyType, k8s.StaticPodType, k8s.ManifestType}, resourceType)
}

// decodeConfig reads a configuration as a version of Talos does.
func decodeConfig(version string, raw []byte) (config.Provider, error) {
	cfg, err := configloader.NewFromBytes(raw)
	if err == nil || !laterThanLibrary(version) {
		return cfg, err
	}
	const marker = "\n---\n"
	known := slices.DeleteFunc(strings.Split(string(raw), marker), func(doc string) bool {
		_, err := configloader.NewFromBytes([]byte(doc))
		return err != nil && strings.Contains(err.Error(), "not registered")
	})
	if cfg, err = configloader.NewFromBytes([]byte(strings.Join(known, marker))); err != nil {
		return nil, err
	}
	return container.NewReadonly(raw, cfg.Documents()...)
}
