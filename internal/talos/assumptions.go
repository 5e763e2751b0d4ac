package talos

import "bastide/internal/outcome/advice"

// billedMeanwhile ends the advice of an up that stops after it has bought servers.
var billedMeanwhile = advice.Sayf("meanwhile Scaleway bills the servers, volumes and everything else created so far, "+
	"which `%s` lists; to stop paying, delete the whole estate with `%s`",
	advice.Bastide("cost", advice.Env), advice.Bastide("destroy", advice.Env))

// doubts names what bastide assumes of Scaleway, if an Instance of a new cluster does not start.
func (m *machineStep) doubts() advice.Advice {
	e := m.c.estate
	if m.node.Metal != nil || m.c.observed.health.Bootstrapped() || m.c.recovery != nil {
		return advice.Advice{}
	}

	_, configured := m.c.fresh.Load(m.node.Name)
	var doubt string
	switch {
	case !configured && e.Public():
		doubt = "its image boots with a public address (public-boot); if not, write `mode: private` under network"
	case !configured:
		doubt = "its image boots in a private network (private-boot); if not, write `mode: public` under network"
	case !e.Public() && !e.PrefersPrivateRoute():
		doubt = "it gets one default route (one-lease); if not, write `preferPrivateRoute: true` under network"
	default:
		doubt = "it runs with encrypted disks and isolated workloads; " +
			"if not, switch off diskEncryption or workloadIsolation under talos"
	}
	return advice.Say("bastide assumes that " + doubt + ", and create the estate again").And(billedMeanwhile)
}
