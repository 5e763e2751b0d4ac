package config

import (
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// HasFlannel says whether a node's configuration is that of a cluster with flannel. A control plane node
// names the plug-in. A worker does not, but its firewall has flannel's port open.
func HasFlannel(text []byte) (bool, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return false, err
	}
	if p.Machine() != nil && p.Machine().Type().IsControlPlane() {
		return plugIn(p) == constants.FlannelCNI, nil
	}
	return slices.ContainsFunc(p.Documents(), func(d config.Document) bool {
		named, ok := d.(config.NamedDocument)
		return ok && named.Name() == rulePrefix+"vxlan"
	}), nil
}
