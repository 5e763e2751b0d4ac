package talos

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

// Risks are the notes of a plan about dangers to its nodes that bastide cannot prevent.
func Risks(e *estate.Estate, p plan.Plan) []string {
	r := risks{estate: e, actions: map[string]plan.Action{}}
	for _, a := range p.Actions {
		r.actions[a.Step.ID] = a
	}
	var notes []string
	note := func(before string, applies func(estate.Node) bool, after string) {
		if names := r.nodes(applies); len(names) > 0 {
			notes = append(notes, before+some(names)+after)
		}
	}
	note("a disk of ", r.writesUsedServer, " counts as empty if it has no partition and no signature of a file system; "+
		"if a program keeps data on such a raw disk, copy that data first")
	note("anybody at an address in admin.cidrs can configure ", r.opensMetal,
		" before bastide does; keep only addresses that you trust there")
	note("before Talos 1.14, a worker joins without its taints, so any pod can start on ", r.joinsUntainted,
		" until up has set them; look at the pods there afterwards")
	note("a wrong setting on ", r.changesOnlyAPI,
		" stops the only Kubernetes API; if that happens, undo the change and run up, which can take five minutes")
	note("do not stop or reset a server while it installs Talos, because it may not boot again: ", r.installs, "")
	return notes
}

type risks struct {
	estate  *estate.Estate
	actions map[string]plan.Action // by step ID
}

func (r risks) nodes(chosen func(estate.Node) bool) (names []string) {
	for _, n := range r.estate.Nodes() {
		if chosen(n) {
			names = append(names, n.Name)
		}
	}
	return names
}

func (r risks) creates(kind blueprint.Kind, name string) bool {
	return r.actions[blueprint.ID(kind, name)].Op == plan.Create
}

// writesUsedServer leaves out a server that the plan orders, which has no data of the user.
func (r risks) writesUsedServer(n estate.Node) bool {
	return r.creates(blueprint.KindMetalDisk, n.Name) && !r.creates(blueprint.KindMetalServer, n.Name)
}

func (r risks) opensMetal(n estate.Node) bool { return r.creates(blueprint.KindMetalDisk, n.Name) }

// joinsUntainted leaves out a new cluster, which has no pods of the user yet.
func (r risks) joinsUntainted(n estate.Node) bool {
	return n.Role == estate.RoleWorker && len(n.Taints) > 0 && !r.estate.Talos.Documents() &&
		r.creates(blueprint.KindMachine, n.Name) && !r.creates(blueprint.KindEtcdBootstrap, r.estate.Name)
}

// changesOnlyAPI also holds while the plan adds further control plane nodes. bastide checks the fields and types of
// Kubernetes's settings, but only the first node that gets a value shows whether it works.
func (r risks) changesOnlyAPI(n estate.Node) bool {
	a := r.actions[blueprint.ID(blueprint.KindMachine, n.Name)]
	if a.Op != plan.Update || a.Disruption == plan.None || a.Disruption == plan.Brief {
		return false
	}
	return slices.Equal([]string{n.Name}, r.nodes(func(other estate.Node) bool {
		return other.Role == estate.RoleControlPlane && !r.creates(blueprint.KindMachine, other.Name)
	}))
}

// installs says that the installer runs. It overwrites the boot loader in place.
func (r risks) installs(n estate.Node) bool {
	return r.actions[blueprint.ID(blueprint.KindTalos, n.Name)].Op == plan.Update
}

// idleLogins is the line of a plan for a node that would not use a changed login for a registry. Talos restarts
// containerd for one only since 1.14.
func idleLogins(change config.Change, running string) []string {
	if !change.Logins || change.Mode == config.WithReboot || (estate.Talos{Version: running}).Documents() {
		return nil
	}
	return []string{advice.Sayf("before Talos 1.14, a changed login for a registry needs a reboot; afterwards run `%s`",
		advice.Bastide("node", "reboot", advice.Env, "NODE")).Text}
}
