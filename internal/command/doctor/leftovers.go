package doctor

import (
	"context"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons"
	"bastide/internal/backup/points"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store/restores"
)

// leftovers finds the volumes and load balancers that the cluster no longer uses.
type leftovers struct {
	services []core.Service
	volumes  []core.PersistentVolume
	claims   []core.PersistentVolumeClaim
	restores restores.Record
	points   points.List
}

// clusterLeftovers reads the record of restores after Scaleway, and before Kubernetes. So the new volume of a restore
// that ends meanwhile is covered by the record, or by its PersistentVolume.
func (e *examination) clusterLeftovers(ctx context.Context) (_ []problem.Problem, err error) {
	suspects := slices.DeleteFunc(e.survey.Inventory.ClusterResources(), func(r scaleway.ClusterResource) bool {
		return slices.ContainsFunc(e.uses, func(u addons.Use) bool {
			return u.Handle.ID() == r.ID && (u.Claim != "" || u.Kind == blueprint.KindClusterBalancer)
		})
	})
	if len(suspects) == 0 || e.usesErr != nil {
		return nil, e.usesErr
	}
	var l leftovers
	if l.points, err = points.Read(ctx, e.session); err != nil {
		return nil, err
	}
	if l.restores, err = e.session.Restores(ctx); err != nil {
		return nil, err
	}
	api, err := e.survey.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	if l.volumes, l.claims, err = reclaim.List(ctx, api); err != nil {
		return nil, err
	}
	if l.services, err = api.List[core.Service](ctx); err != nil {
		return nil, err
	}
	return l.find(suspects), nil
}

func (l *leftovers) find(suspects []scaleway.ClusterResource) (found []problem.Problem) {
	for _, r := range suspects {
		judge := l.volume
		if r.Kind == blueprint.KindClusterBalancer {
			judge = l.balancer
		}
		why, fix := judge(r)
		if why == "" {
			continue
		}
		if l.restores.MayNeedVolumes() {
			fix = advice.Sayf("keep it for now, because an unfinished restore may need it; see `%s`",
				advice.Bastide("status", advice.Env))
		}
		found = append(found, problem.Problem{Subject: r.Called, What: r.Called, Advice: fix,
			Why: "it costs " + r.Monthly.Euros(2) + " euros a month, and " + why})
	}
	return found
}

// balancer has no reason for one whose Service exists. The name of a load balancer ends with that Service's UID.
func (l *leftovers) balancer(r scaleway.ClusterResource) (why string, fix advice.Advice) {
	for _, s := range l.services {
		if s.Spec.Type == core.ServiceTypeLoadBalancer && strings.HasSuffix(r.Name, string(s.UID)) {
			return "", fix
		}
	}
	return "its Service is gone", advice.Sayf("if you do not need it (its public address stays): %s", r.Delete)
}

// volume has no reason for one that is in use, or that the storage driver is creating or deleting.
func (l *leftovers) volume(r scaleway.ClusterResource) (why string, fix advice.Advice) {
	for _, c := range l.claims {
		if c.Spec.VolumeName == "" && strings.HasSuffix(r.Name, string(c.UID)) {
			return "", fix
		}
	}
	why = "no PersistentVolume has it"
	deletion := r.Delete
	for _, v := range l.volumes {
		if reclaim.AnyHandleOf(&v).ID() != r.ID {
			continue
		}
		if !l.abandoned(v) {
			return "", fix
		}
		why = "its PersistentVolume " + v.Name + " is Released, because " + whyReleased(v)
		deletion = advice.Sequence(advice.Kubectl("delete", "persistentvolume", v.Name), deletion)
	}
	why += "; " + l.savedIn(r.ID) + "; restore --claim accepts its ID as --volume"
	if r.Attached {
		return why, advice.Say("a server still has it; if no pod uses it, detach it, and run doctor again")
	}
	return why, advice.Sayf("if you do not need its data: %s", deletion)
}

// abandoned says that a PersistentVolume has outlived its claim, and that no other claim waits for it.
func (l *leftovers) abandoned(v core.PersistentVolume) bool {
	expires := reclaim.IsWaiting(&v) && !reclaim.Waiting{PersistentVolume: v}.KeptForever()
	return reclaim.StateOf(&v).Kept() && !expires &&
		!slices.ContainsFunc(l.claims, func(c core.PersistentVolumeClaim) bool { return c.Spec.VolumeName == v.Name })
}

func whyReleased(v core.PersistentVolume) string {
	claim := "its claim"
	if ref := v.Spec.ClaimRef; ref != nil {
		claim = "the claim " + ref.Namespace + "/" + ref.Name
	}
	if reclaim.StateOf(&v) == reclaim.Replaced {
		return "a restore gave " + claim + " another volume"
	}
	return claim + " was deleted"
}

// savedIn says which point has the data of a volume.
func (l *leftovers) savedIn(id string) string {
	for _, p := range slices.Backward(l.points.In(points.Whole, points.Partial)) {
		for _, v := range p.Volumes {
			if v.VolumeID == id {
				return "the restore point " + p.ID + " has what " + v.Namespace + "/" + v.Claim + " had on it at that time"
			}
		}
	}
	return "no usable restore point has its data, so this may be the only copy"
}
