package config

import (
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
)

// isOwnRule says whether a document is a firewall rule of bastide's own.
func isOwnRule(d documents.Document) bool {
	return d.Kind() == network.RuleConfigKind && strings.HasPrefix(documentName(d), network.RuleConfigKind+"/"+rulePrefix)
}

// freeze is what a frozen node may get: its own configuration with the file's firewall. Without that, a new
// control plane node could not reach its etcd, and nobody could come in from another address.
func freeze(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	rules := slices.DeleteFunc(slices.Clone(want.Documents()), func(d documents.Document) bool { return !isOwnRule(d) })
	rest := slices.DeleteFunc(slices.Clone(have.Documents()), isOwnRule)
	kept, err = container.New(append(rest, rules...)...)
	return kept, true, err
}

// keep is a configuration as a node can get it that has another one now.
func (c Rendered) keep(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	if c.frozen {
		return freeze(want, have)
	}
	return c.keepCreated(want, have)
}
