package observer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
)

// Effect is something that a plan has to announce.
type Effect struct {
	What    Happening
	Subject string // as a plan would name it

	node   string   // that it happened on
	addOn  string   // that the subject belongs to
	causes []string // objects whose controllers may have done it
}

func (e Effect) String() string { return e.Subject + " " + string(e.What) }

// Happening is the kind of an effect.
type Happening string

// The kinds of effects.
const (
	Rebooted    Happening = "has rebooted or left"
	Replaced    Happening = "has had pods replaced"
	Stopped     Happening = "has had pods stopped"
	Started     Happening = "has started"
	Killed      Happening = "was killed"
	Deleted     Happening = "is gone"
	VolumeLost  Happening = "is gone with its data"
	FieldsLost  Happening = "has lost fields"
	Readdressed Happening = "has another address"
)

func (c client) effectsSince(ctx context.Context, before, after *state) ([]Effect, error) {
	var all []Effect
	for uid, old := range before.objects {
		now, stays := after.objects[uid]
		stays = stays && now.Metadata.DeletionTimestamp == nil
		if old.Metadata.DeletionTimestamp == nil {
			all = append(all, effectsOn(old, now, stays, before, after)...)
		}
	}

	created := slices.Concat(slices.Collect(maps.Values(after.objects)), c.jobsSince(ctx, before.jobsVersion))
	for _, job := range created {
		if _, old := before.objects[job.Metadata.UID]; job.Kind == "Job" && !old && len(job.Metadata.OwnerReferences) == 0 {
			all = append(all, Effect{What: Started, Subject: job.name(), addOn: after.addOnOf(job)})
		}
	}

	existed := map[string]bool{}
	for _, old := range before.objects {
		existed[old.name()] = true
	}
	for r, addOn := range before.addOns {
		endedHook := r.Kind == "Job" && !existed[r.String()] // an inventory lists it after its deletion
		if endedHook || after.addOnOf(object{Kind: r.Kind, Metadata: r.meta()}) != "" {
			continue
		}
		exists, err := c.exists(ctx, r)
		if err != nil {
			return nil, err
		}
		if !exists {
			all = append(all, Effect{What: Deleted, Subject: r.String(), addOn: addOn})
		}
	}

	all = append(all, effectsAtScaleway(before, after)...)
	slices.SortFunc(all, func(a, b Effect) int { return cmp.Compare(a.String()+a.node, b.String()+b.node) })
	return slices.CompactFunc(all, func(a, b Effect) bool { return a.String() == b.String() && a.node == b.node }), nil
}

func effectsAtScaleway(before, after *state) (all []Effect) {
	for id, name := range before.volumes {
		if _, stays := after.volumes[id]; !stays {
			all = append(all, Effect{What: VolumeLost, Subject: "volume " + name})
		}
	}
	for step, id := range after.addresses {
		if old := before.addresses[step]; old != "" && old != id {
			all = append(all, Effect{What: Readdressed, Subject: step})
		}
	}
	return all
}

// effectsOn compares one object with itself.
func effectsOn(old, now object, stays bool, before, after *state) []Effect {
	e := Effect{Subject: old.name(), addOn: before.addOnOf(old)}
	switch {
	case old.Kind == "Node" && old.is("Ready") && (!stays || now.Status.NodeInfo.BootID != old.Status.NodeInfo.BootID):
		e.What = Rebooted
		e.node = old.Metadata.Name
	case old.Kind == "Pod" && old.is("Ready") && !stays:
		return endOf(old, before, after)
	case old.Kind == "Job" && !stays && old.Status.Ready > 0:
		e.What = Killed
	case strings.HasPrefix(old.Kind, "PersistentVolume") && !stays:
		e.What = VolumeLost
	case old.custom && stays && e.addOn == "" && lacksFields(now.Spec, old.Spec):
		e.What = FieldsLost
	default:
		return nil
	}
	return []Effect{e}
}

// endOf says whose pod has ended, unless that workload was already rolling out.
func endOf(pod object, before, after *state) []Effect {
	workload := pod
	owners := before.owners(pod)
	e := Effect{What: Replaced}
	e.node, _ = pod.Spec["nodeName"].(string)
	for _, owner := range owners {
		if slices.Contains([]string{"Deployment", "StatefulSet", "DaemonSet"}, owner.Kind) {
			workload = owner
		}
		if owner.Kind == "Job" { // it is judged by itself
			return nil
		}
		if owner.custom {
			e.causes = append(e.causes, owner.name())
		}
		e.addOn = cmp.Or(before.addOnOf(owner), e.addOn)
	}
	e.Subject = workload.name()
	e.addOn = cmp.Or(e.addOn, before.addOnOf(pod))

	now := after.objects[workload.Metadata.UID]
	if workload.rollsOut() && now.Metadata.Generation == workload.Metadata.Generation {
		return nil
	}
	if now.replicas() < workload.replicas() {
		e.What = Stopped
		e.causes = slices.Concat(e.causes, before.autoscalersOf(workload), after.autoscalersOf(workload))
	}
	return []Effect{e}
}

func (o object) replicas() float64 {
	n, _ := o.Spec["replicas"].(float64)
	return n
}

func (o object) rollsOut() bool {
	s := o.Status
	return s.ObservedGeneration < o.Metadata.Generation || s.UpdatedReplicas != s.Replicas ||
		float64(s.Replicas) != o.replicas() || s.UpdatedNumberScheduled != s.DesiredNumberScheduled
}

func (s *state) autoscalersOf(workload object) (names []string) {
	for _, o := range s.objects {
		target, _ := o.Spec["scaleTargetRef"].(map[string]any)
		if target["name"] == workload.Metadata.Name && o.Metadata.Namespace == workload.Metadata.Namespace {
			names = append(names, o.name())
		}
	}
	return names
}

// lacksFields reports whether old has a field, at any depth, that now lacks.
func lacksFields(now, old map[string]any) bool {
	for key, value := range old {
		inner, isMap := value.(map[string]any)
		still, has := now[key]
		if stillInner, _ := still.(map[string]any); !has || (isMap && lacksFields(stillInner, inner)) {
			return true
		}
	}
	return false
}
