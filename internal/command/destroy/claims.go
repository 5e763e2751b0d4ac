package destroy

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// forClaims limits the wait for the names of claims, which destroy can do without.
const forClaims = 5 * time.Second

// ClaimOf returns the claim of a kept volume as NAMESPACE/NAME. It is empty if none is known.
func (d Teardown) ClaimOf(it Item) string { return d.claims[it.CloudID] }

// claims are the volumes of the cluster's claims.
type claims struct {
	scaleway.ClaimVolumes
	names map[string]string // NAMESPACE/NAME, by the ID of the volume
}

// readClaims asks the cluster, and the restore points, which still know the claims when the cluster is gone. If a
// source cannot be read, a volume keeps its name at Scaleway, and stays unless that name proves whose it is.
func (s *Destroyer) readClaims(ctx context.Context, inv *scaleway.Inventory, stored bool) claims {
	if s.claims != nil {
		return *s.claims
	}
	doubtful := scaleway.ForeignVolumes{Cloud: s.cloud}.HasDoubtfulVolumes(inv)
	isVolume := func(it Item) bool { return it.Kind == blueprint.KindClusterVolume }
	if !doubtful && !slices.ContainsFunc(inv.Items, isVolume) {
		return claims{}
	}

	s.claims = &claims{names: map[string]string{}}
	if stored {
		s.addRecordedClaims(ctx)
	}
	if inv.HasServers() && !s.NoCluster {
		if err := s.addBoundClaims(ctx, inv, doubtful); err != nil && doubtful && ctx.Err() == nil {
			s.Notice("the cluster does not say which volumes its claims have, so a volume that was renamed stays")
		}
	}
	return *s.claims
}

func (s *Destroyer) addRecordedClaims(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, forClaims)
	defer cancel()

	bucket, err := s.Store()
	if err != nil {
		return
	}
	points, err := bucket.PointRecords(ctx)
	if err != nil {
		return
	}

	for _, p := range points {
		for _, v := range p.Volumes {
			s.claims.names[v.VolumeID] = v.Namespace + "/" + v.Claim
			s.claims.Recorded = append(s.claims.Recorded, v.VolumeID)
		}
	}
}

// addBoundClaims reads the PersistentVolumes. Unless the answer decides about a volume, it only gives names, which are
// not worth a long wait, a prompt for the age key, or opening a door that is shut.
func (s *Destroyer) addBoundClaims(ctx context.Context, inv *scaleway.Inventory, decides bool) error {
	limit := forClaims
	if decides {
		limit = forCluster
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	cluster := s
	if s.addOns == nil {
		cluster = &Destroyer{Session: s.Session, silent: !decides}
		defer cluster.leaveCluster()
		if err := cluster.connect(ctx, inv); err != nil {
			return err
		}
	}

	api, err := cluster.addOns.API()
	if err != nil {
		return err
	}
	defer api.Close()

	volumes, _, err := reclaim.List(ctx, api)
	if err != nil {
		return err
	}
	for _, v := range volumes {
		if !reclaim.OfDriver(&v) {
			continue
		}
		id := reclaim.HandleOf(&v).ID()
		s.claims.InUse = append(s.claims.InUse, id)
		if claim := v.Spec.ClaimRef; claim != nil && v.Status.Phase == core.VolumeBound {
			s.claims.names[id] = claim.Namespace + "/" + claim.Name
		}
	}
	return nil
}
