package talos

import (
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/diagnosis"
)

// inNewCluster reports whether the estate has no data yet that destroy would lose.
func (m *machineStep) inNewCluster() bool {
	return !m.c.observed.health.Bootstrapped() && m.c.recovery == nil &&
		!m.c.Observed().Has(diagnosis.Off, diagnosis.DiskLeft, diagnosis.DiskLocked, diagnosis.Stopped)
}

// billedMeanwhile ends the advice of an up that stops after it has bought servers.
func (m *machineStep) billedMeanwhile() advice.Advice {
	if !m.inNewCluster() {
		return advice.Say("meanwhile Scaleway bills this node")
	}
	return advice.Sayf("meanwhile Scaleway bills the servers, volumes and everything else created so far, "+
		"which `%s` lists; to stop paying, delete the whole estate with `%s`",
		advice.Bastide("cost", advice.Env), advice.Bastide("destroy", advice.Env))
}

// doubts names what bastide assumes of Scaleway, if an Instance of a new cluster does not start.
func (m *machineStep) doubts() advice.Advice {
	e := m.c.estate
	if m.node.Metal != nil || m.silence.Hopeless != nil || !m.inNewCluster() {
		return advice.Advice{}
	}

	_, configured := m.c.fresh.Load(m.node.Name)
	var doubt string
	switch {
	case !configured && m.last != "" && !silentBehindBastion(m.silence): // it has booted
		return m.billedMeanwhile()
	case !configured && e.Public():
		doubt = "its image boots with a public address (public-boot); if not, write `mode: private` under network"
	case !configured:
		doubt = "its image boots in a private network (private-boot); if not, write `mode: public` under network"
	case !e.Public() && !e.PrefersPrivateRoute():
		doubt = "it gets one default route (one-lease); if not, remove network.preferPrivateRoute"
	case e.PrefersPrivateRoute():
		doubt = "it keeps its address when it asks for a second DHCP lease, and runs with encrypted disks and isolated " +
			"workloads (private-config); if not, switch off preferPrivateRoute, diskEncryption or workloadIsolation"
	default:
		doubt = "it runs with encrypted disks and isolated workloads (public-config); " +
			"if not, switch off diskEncryption or workloadIsolation under talos"
	}
	return advice.Say("bastide assumes that " + doubt + ", and create the estate again").And(m.billedMeanwhile())
}
