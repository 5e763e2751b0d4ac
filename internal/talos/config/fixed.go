package config

import (
	"fmt"
	"net/netip"
	"reflect"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/outcome/advice"
)

// Conflict is a difference between a running control plane and the file that up must not remove.
type Conflict struct {
	what       string
	have, want string
	why        string // it must stay
	where      string // in the file; empty if it is clear
	do         string // for users who need the change anyway
}

// Upgrade says that `bastide upgrade` makes this change.
func (c Conflict) Upgrade() bool {
	return c.what == kubernetesVersion && EarlierMinor("v"+c.have, "v"+c.want)
}

// Lasting reports whether only a new cluster can have the file's value.
func (c Conflict) Lasting() bool { return c.what != kubernetesVersion }

func (c Conflict) Reason() string {
	if c.Upgrade() {
		return fmt.Sprintf("%s is %s and the file says %s, another minor version, which takes an upgrade", c.what, c.have, c.want)
	}
	return fmt.Sprintf("%s is %s and the file says %s, but a running cluster cannot change it: %s", c.what, c.have, c.want, c.why)
}

// UpgradeFirst is what to do about a node that an upgrade of Kubernetes has not reached.
func UpgradeFirst() advice.Advice {
	return advice.Sayf("run `%s`", advice.Bastide("upgrade", advice.Env))
}

// IsUpgradeFirst recognises that advice. Its command alone does not identify it, because advice about the version of
// Talos has the same one.
func IsUpgradeFirst(do advice.Advice) bool { return reflect.DeepEqual(do, UpgradeFirst()) }

// Remedy is what to do.
func (c Conflict) Remedy() advice.Advice {
	if c.Upgrade() {
		return UpgradeFirst()
	}
	return advice.Say("write " + c.have + " back into the file" + c.where + "; " + c.do)
}

// conflicts finds the settings that are decided when a cluster is created, and that differ.
func conflicts(have, want config.Provider) []Conflict {
	if have.K8sNetworkConfig() == nil || want.K8sNetworkConfig() == nil {
		return nil
	}
	old, next := have.K8sNetworkConfig(), want.K8sNetworkConfig()
	var out []Conflict
	if c, found := versionConflict(have, want); found {
		out = append(out, c)
	}
	plugIns := [2]string{plugInText(have), plugInText(want)}
	if want.Machine() != nil && !want.Machine().Type().IsControlPlane() || becameManifests(have, want) {
		plugIns[1] = plugIns[0] // a worker installs none
	}
	for _, c := range []Conflict{
		{"the service range", ranges(old.ServiceCIDRs()), ranges(next.ServiceCIDRs()), "every Service keeps its address", "",
			"for more addresses add a ServiceCIDR object: https://kubernetes.io/docs/tasks/network/extend-service-ip-ranges/"},
		{"the pod range", ranges(old.PodCIDRs()), ranges(next.PodCIDRs()), "every node keeps its part of the range", "",
			"another range needs a new cluster"},
		{"the cluster domain", old.DNSDomain(), next.DNSDomain(), "workloads find each other by names in it", "",
			"another domain needs a new cluster"},
		{"the network plug-in", plugIns[0], plugIns[1],
			"Talos would not remove the old one, and pods would lose their network",
			" (" + plugInFields(have) + ")",
			"another plug-in needs a new cluster"},
	} {
		if c.have != c.want {
			out = append(out, c)
		}
	}
	return out
}

// FlannelFields says what the file of a cluster with flannel has to contain.
const FlannelFields = "`addons: {defaults: false}`, or `addons.cilium.enabled: false` to keep the other default add-ons"

// plugInFields says what the file has to contain for the network plug-in of a node.
func plugInFields(p config.Provider) string {
	if plugIn(p) == constants.FlannelCNI {
		return FlannelFields
	}
	return fmt.Sprintf("addons.cilium.enabled: %t", plugIn(p) == constants.NoneCNI)
}

// plugInText is the network plug-in for users. Talos knows only its own.
func plugInText(p config.Provider) string {
	if name := plugIn(p); name != constants.NoneCNI {
		return name
	}
	return "Cilium or another"
}

func ranges(all []netip.Prefix) string { return strings.Trim(fmt.Sprint(all), "[]") }
