package config

import (
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/runtime"
)

// A keeper takes one setting from the configuration that a node has into the one that it should get.
type keeper func(want, have config.Provider) (kept config.Provider, changed bool, err error)

// keepCreated is a configuration for a node that has another one. The node keeps what only a new disk can change, and
// the settings that the file omits, so that no default reboots it.
func (c Rendered) keepCreated(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	keepers := []keeper{keepDedicated, keepSelector, keepEncryption, keepNoDisk, keepLocalEncryption, keepSeals}
	if c.omitted.Encryption {
		keepers = append(keepers, keepKeys)
	}
	if c.omitted.Isolation {
		keepers = append(keepers, keepIsolation)
	}
	if c.omitted.PrivateRoute {
		keepers = append(keepers, keepRoute)
	}

	for _, keep := range keepers {
		var differs bool
		if want, differs, err = keep(want, have); err != nil {
			return nil, false, err
		}
		changed = changed || differs
	}
	return want, changed, nil
}

func isProfile(d documents.Document) bool { return d.Kind() == runtime.SecurityProfileConfigKind }

func withoutProfile(p config.Provider) []documents.Document {
	return slices.DeleteFunc(slices.Clone(p.Documents()), isProfile)
}

// keepIsolation leaves a node its SecurityProfileConfig, or none.
func keepIsolation(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	if isolatesWorkloads(want) && isolatesWorkloads(have) {
		return want, false, nil
	}

	docs := withoutProfile(want)
	if i := slices.IndexFunc(have.Documents(), isProfile); i >= 0 {
		docs = append(docs, have.Documents()[i])
	} else if len(docs) == len(want.Documents()) {
		return want, false, nil
	}
	kept, err = container.New(docs...)
	return kept, true, err
}

// LackedDefaults returns the fields whose default a node with another configuration lacks, but would get if new.
func (c Rendered) LackedDefaults(text []byte) (fields []string) {
	if c.frozen || c.provider == nil || slices.Equal(text, c.bytes) {
		return nil
	}
	have, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil
	}

	if c.omitted.Isolation && isolatesWorkloads(c.provider) && !isolatesWorkloads(have) {
		fields = append(fields, "talos.workloadIsolation")
	}
	if c.omitted.PrivateRoute && privateRoutes(have) == 0 {
		fields = append(fields, "network.preferPrivateRoute")
	}
	return fields
}
