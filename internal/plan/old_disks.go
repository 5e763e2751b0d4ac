package plan

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// StartsFromOldDisks says that a node has yet to start, with a disk that an earlier server had.
func (l Live) StartsFromOldDisks(g *blueprint.Graph, node string) bool {
	_, started := l.Steps[blueprint.ID(blueprint.KindPower, node)]
	return !started && slices.ContainsFunc(g.Steps, func(s blueprint.Step) bool {
		return s.Node == node && l.isOldDisk(s.ID)
	})
}

func (l Live) isOldDisk(step string) bool {
	v, _ := l.Steps[step].Spec.(blueprint.Volume)
	return v.Used
}

// EtcdAwaitsServers says that new control plane servers have to run before a plan can tell whether etcd exists.
func (p Plan) EtcdAwaitsServers() bool {
	unknown := func(a Action) bool { return a.Step.Kind == blueprint.KindEtcdBootstrap }
	return slices.ContainsFunc(p.Having(Wait), unknown) && slices.ContainsFunc(p.Having(Create), func(a Action) bool {
		return a.Step.Kind == blueprint.KindPower && a.Step.Turns.Role == estate.RoleControlPlane
	})
}

// rollbackNotes warns of each new server with an old system disk. Only that disk knows whether its node was rolled
// back, and nothing can read it before it boots.
func rollbackNotes(live Live, actions []Action) []string {
	var nodes []string
	for _, a := range actions {
		s, _ := a.Step.Spec.(blueprint.Server)
		if a.Op == Create && len(s.Volumes) > 0 && live.isOldDisk(s.Volumes[0]) {
			nodes = append(nodes, a.Step.Node)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	return []string{"a new server boots the highest version of Talos on its old disk: if you rolled back " +
		strings.Join(nodes, " or ") + ", this undoes the rollback, and up then prints the command that repeats it"}
}
