package talos

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// localReading is what the last Observe found out about the local volumes.
type localReading struct {
	volumes []localVolume
	err     error
}

// find returns the zero value if a user volume is no local volume.
func (r localReading) find(node, userVolume string) (none localVolume) {
	for _, v := range r.volumes {
		if v.node == node && v.UserVolume() == userVolume {
			return v
		}
	}
	return none
}

// observeLocalClaims adds to a plan what the claims of local volumes need and have lost.
func (c LocalVolumes) observeLocalClaims(ctx context.Context, live *plan.Live, g *blueprint.Graph, seen Seen) {
	if len(seen.known) == 0 {
		keepUnreadVolumes(live, seen, errors.New("the Kubernetes API does not answer"))
		return
	}
	all, err := c.readLocalVolumes(ctx, seen.known)
	if err != nil {
		keepUnreadVolumes(live, seen, err)
	} else if !c.Reach.WithoutTalos() {
		err = c.readPartitions(ctx, all, seen.answers)
	}
	if err != nil && c.estate.HasLocalVolumes() {
		live.Warnings = append(live.Warnings, "could not check the disks of the local volumes: "+kube.Why(err))
	}
	c.observed.local = localReading{all, err}

	refuseLeavingVolumes(live, g, all)
	c.observeLocalLabels(live, seen.known, all)
	live.Warnings = append(live.Warnings, lossLines(all)...)
}

func (seen Seen) answers(node string) bool {
	return slices.ContainsFunc(seen.sights, func(s sight) bool {
		return s.node.Name == node && s.contact.State == reach.Ours && s.err == nil
	})
}

// refuseLeavingVolumes refuses to take a volume from its claim. The pod would fail only at its next start.
func refuseLeavingVolumes(live *plan.Live, g *blueprint.Graph, all []localVolume) {
	for _, v := range all {
		step, planned := g.Step(blueprint.ID(blueprint.KindMachine, v.node))
		if !planned || !v.bound || v.inFile || v.nodeLeft {
			continue
		}
		live.Steps[step.ID] = plan.Observed{Step: step.ID, Spec: step.Spec,
			Broken: "the local volume " + v.Name + " cannot leave the file or change its name, because the claim " +
				v.claimName() + " uses it",
			Remedy: advice.Sayf("write it in metal.volumes again; or, to give up its data, remove the claim's workload, "+
				"and run `%s`", v.deleteClaim())}
	}
}

// keepUnreadVolumes holds back a node that would lose a volume whose claim is not known.
func keepUnreadVolumes(live *plan.Live, seen Seen, why error) {
	for _, s := range seen.sights {
		if s.node.Metal == nil || s.texts.Active == nil {
			continue
		}
		disks, _ := config.StorageOf(s.texts.Active) // the comparison reports an error
		for _, name := range disks.Partitions {
			stays := slices.ContainsFunc(s.node.LocalVolumes(), func(v estate.LocalVolume) bool {
				return v.UserVolume() == name
			})
			if name, local := strings.CutPrefix(name, estate.LocalVolumePrefix); local && !stays {
				id := blueprint.ID(blueprint.KindMachine, s.node.Name)
				delete(live.Steps, id)
				live.Unreachable[id] = "the local volume " + name + " has left the file, and may have a claim: " +
					kube.Why(why)
			}
		}
	}
}

func (v localVolume) deleteClaim() advice.Command {
	return advice.Kubectl("delete", "pvc", v.claim.Name, "--namespace", v.claim.Namespace)
}
