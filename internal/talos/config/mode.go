package config

import (
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
)

// Mode is how a running node gets a change. bastide stages one only right before a reboot: otherwise
// the running configuration is not the stored one.
type Mode string

const (
	Quietly       Mode = "without a restart"
	WithoutReboot Mode = "without reboot"
	WithReboot    Mode = "with reboot"
)

// modeOf is the mode that a change needs. Only an upgrade reads the installer, and labels belong
// to the Node object: no program restarts for them.
func modeOf(have, want view) (Mode, error) {
	was := have.RawV1Alpha1()
	next := want.RawV1Alpha1()
	if have.newer && want.newer && was != nil && next != nil && was.MachineConfig != nil && next.MachineConfig != nil {
		next = next.DeepCopy()
		next.MachineConfig.MachineToken = was.MachineConfig.MachineToken // Talos 1.14 takes another one at once
	}
	if reboots(was, next) || isolatesWorkloads(have) != isolatesWorkloads(want) {
		return WithReboot, nil
	}
	quiet, err := onlyIn(have, want, func(from, to *v1alpha1.MachineConfig) {
		to.MachineInstall = from.MachineInstall
		to.MachineNodeLabels, to.MachineNodeAnnotations = from.MachineNodeLabels, from.MachineNodeAnnotations
		if !want.newer { // Talos 1.14 starts the kubelet with the taints
			to.MachineNodeTaints = from.MachineNodeTaints
		}
	})
	if quiet {
		return Quietly, nil
	}
	return WithoutReboot, err
}

// isolatesWorkloads says whether the kubelet and the pods run in the namespaces of Talos's sandboxd. Talos accepts a
// change of this at once, but starts sandboxd only when it boots. Until then, containerd could not start again.
func isolatesWorkloads(p config.Provider) bool {
	profile := p.SecurityProfileConfig()
	return profile != nil && profile.WorkloadIsolation()
}
