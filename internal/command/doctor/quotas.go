package doctor

import (
	"context"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// recoveryQuotas says whether a restore of the newest point and a rebuild would fit. A restore of etcd alone buys
// nothing, and a rebuild needs a replica. unlisted is why the points could not be read.
func recoveryQuotas(
	ctx context.Context, cloud *scaleway.Cloud, v *session.Survey, taken points.List, unlisted error,
) (all []ui.RecoveryQuota) {
	newest, hasPoint := taken.Newest()
	restores := hasPoint || v.Estate.TakesPoints()
	rebuilds := v.Estate.Store.Replica != nil
	if !restores && !rebuilds {
		return nil
	}
	var claims []preflight.Storage
	for _, volume := range newest.Volumes {
		claims = append(claims, preflight.Storage{Zone: volume.Zone, Size: estate.Size(volume.Size), Volumes: 1})
	}
	room, err := preflight.ReadHeadroom(ctx, cloud, v.Estate, v.Graph, claims)
	add := func(recovery string, f preflight.Fit, needsPoint bool) {
		switch {
		case err != nil:
			f = preflight.Fit{Unchecked: err.Error()}
		case !needsPoint || len(f.Exceeded) > 0:
		case unlisted != nil:
			f = preflight.Fit{Unchecked: "the restore points could not be read"}
		case !hasPoint:
			f = preflight.Fit{Unchecked: "no restore point tells the size of the volumes yet"}
		}
		all = append(all, recoveryQuota(recovery, f))
	}
	if restores {
		add("restore", room.Restore(), true)
	}
	if rebuilds {
		add("rebuild", room.Rebuild(), v.Estate.CopiesPoints())
	}
	return all
}

func recoveryQuota(recovery string, f preflight.Fit) ui.RecoveryQuota {
	q := ui.RecoveryQuota{Recovery: recovery, Unread: f.Unchecked, OnlyIn: f.OnlyIn}
	for _, p := range f.Exceeded {
		p.Cause = problem.QuotaTooSmall
		q.Findings = append(q.Findings, p.Problem)
	}
	return q
}
