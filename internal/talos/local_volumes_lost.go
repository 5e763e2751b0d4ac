package talos

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// LostClaim is a claim whose local volume is gone.
type LostClaim struct {
	problem.Problem
	Namespace string // where pods wait; empty if the claim was deleted
}

// LostLocalClaims returns those that the last Observe has found. After an error, there may be more.
func (c LocalVolumes) LostLocalClaims() (lost []LostClaim, unread error) {
	all := c.observed.local.volumes
	for _, v := range all {
		if p, is := v.loss(all); is && v.bound {
			lost = append(lost, LostClaim{p, v.claim.Namespace})
		} else if is {
			lost = append(lost, LostClaim{Problem: p})
		}
	}
	return lost, c.observed.local.err
}

// LostLocalLines reads them again at the end of a run, which does not wait for their pods.
func (c LocalVolumes) LostLocalLines(ctx context.Context) []string {
	if !slices.ContainsFunc(c.observed.local.volumes, func(v localVolume) bool { return v.bound }) &&
		!c.estate.HasLocalVolumes() {
		return nil
	}
	known, err := c.Reach.KubernetesNodes(ctx)
	var all []localVolume
	if err == nil {
		all, err = c.readLocalVolumes(ctx, known)
	}
	if err == nil {
		err = c.readPartitions(ctx, all, func(node string) bool { k, _ := nodeNamed(known, node); return k.Ready })
	}
	if err != nil {
		return append(lossLines(all), "could not check the disks of the local volumes: "+kube.Why(err))
	}
	return lossLines(all)
}

// DiskGone asks the node of a local volume whether the disk with its data is gone. The Node's label says so only after
// the next `up`. It returns an error if the disk may be intact, but pods cannot have it now.
func (c LocalVolumes) DiskGone(ctx context.Context, volume string) (bool, error) {
	known, err := c.Reach.KubernetesNodes(ctx)
	if err != nil {
		return false, err
	}
	all, err := c.readLocalVolumes(ctx, known)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(all, func(v localVolume) bool { return v.name() == volume })
	if i < 0 {
		return false, nil // not one of the estate's
	}

	v := &all[i]
	if !v.inFile || v.noServer {
		return true, nil
	}
	if k, _ := nodeNamed(known, v.node); !k.Ready {
		return false, fmt.Errorf("%s is not ready", v.node)
	}
	if err := c.readPartitions(ctx, all[i:i+1], func(string) bool { return true }); err != nil {
		return false, err
	}
	gone := v.lost() || v.absent
	if !gone && (!v.ready || !v.labelled) {
		return false, fmt.Errorf("%s does not offer it yet", v.node)
	}
	return gone, nil
}

// lossLines also has a line for a claim whose node is about to be removed.
func lossLines(all []localVolume) (lines []string) {
	for _, v := range all {
		if p, is := v.loss(all); is {
			lines = append(lines, p.What+": "+p.Why+"; "+p.Advice.Text)
		} else if v.bound && v.nodeLeft {
			lines = append(lines, fmt.Sprintf("the claim %s loses its data with %s, and its pods cannot start afterwards; "+
				"then, %s", v.claimName(), v.node, v.claimAgain(all).Text))
		}
	}
	return lines
}

// loss says what has happened to the data of a claim, and how its pods can run again.
func (v localVolume) loss(all []localVolume) (p problem.Problem, is bool) {
	left := v.bound && v.nodeLeft && !v.joined
	if !left && !v.lost() {
		return p, false
	}
	p = problem.Problem{Cause: problem.VolumeDeleted, Subject: "the local volume " + v.name(),
		What: "the claim " + v.claimName() + " has lost its data"}
	p.Why = "the disk of its local volume " + v.name() + " is gone"
	switch {
	case left:
		p.Why = "its local volume " + v.name() + " was on a node that has left the estate"
		p.Advice = v.claimAgain(all)
	case !v.bound:
		p.What = "the released local volume " + v.name() + " has lost its data"
		p.Why = "its disk is gone, with what the claim " + v.claimName() + " had left there"
		p.Advice = advice.Sayf("to offer an empty volume in its place, run `%s`, then `%s`",
			advice.Kubectl("delete", "pv", v.name()), advice.Up())
	case v.noServer || !v.joined:
		p.Advice = advice.Sayf("run `%s`, which keeps its pods from starting on an empty volume, and says how to go on",
			advice.Up())
	case v.absent && (!v.labelled || (v.sealed && !v.leavesFolder)):
		p.Why = "Talos does not find the disk of its local volume " + v.name() + ", so its pods wait"
		p.Advice = advice.Sayf("to accept an empty volume, on a new disk if the old one has failed, run `%s`, then `%s`; "+
			restoreFirst, v.recordCommand(localDisk{v.present.server, nextPartition}), advice.Up())
	case v.labelled:
		p.Why += ", and its pods may be running on an empty one"
		p.Advice = advice.Sayf("stop them, and run `%s`, which keeps them from starting, and says how to go on",
			advice.Up())
	default:
		p.Why += ", so its pods wait"
		p.Advice = advice.Sayf("to accept an empty volume, run `%s`, then `%s`; "+restoreFirst,
			v.recordCommand(v.present), advice.Kubectl("label", "node", v.node, v.Label()+"=true"))
	}
	return p, true
}

func (v localVolume) recordCommand(disk localDisk) advice.Command {
	return advice.Kubectl("patch", "configmap", disksConfigMap, "--namespace", "kube-system", "--patch",
		fmt.Sprintf(`{"data":{%q:%q}}`, v.name(), disk))
}

const restoreFirst = "if you have a backup, stop the application first, " +
	"and see docs/other-data.md#restore-the-volume"

// claimAgain says how a claim whose node has left gets one of the other volumes.
func (v localVolume) claimAgain(all []localVolume) advice.Advice {
	var first string
	for _, other := range all {
		if other.inFile && !other.bound && other.claim != nil && other.claimName() == v.claimName() && !other.lost() {
			first += "the released volume " + other.name() + " may have older data of this claim; "
		}
	}
	if !slices.ContainsFunc(all, func(other localVolume) bool { return other.inFile && other.claim == nil }) {
		first += "no local volume is free, so first add one to the file; "
	}
	return advice.Sayf("%sto start with a free volume of another node, run `%s`, then `%s`, then `%s`; "+restoreFirst,
		first, v.deleteClaim(), advice.Kubectl("delete", "pv", v.name()), advice.Up())
}
