package namespace

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
)

// DatabaseOf returns the database of CloudNativePG that would give a claim this name, or nil.
func (c *Content) DatabaseOf(claim string) *kube.Object {
	name := cnpg.ClusterNamedBy(claim)
	for _, o := range c.objects {
		if o.GetName() == name && kindOf(o) == cnpg.Kind {
			return o
		}
	}
	return nil
}

// UseLaterInstances adds the kept volumes of instances that have joined a deleted database after the snapshot. One of
// them may have become its primary. It replaces no volume that the user has named.
func (c *Content) UseLaterInstances(
	ctx context.Context, api *kube.Client, kept []core.PersistentVolume, named []string,
) error {
	byDatabase := map[*kube.Object][]core.PersistentVolume{}
	for _, v := range kept {
		if database := c.DatabaseOf(v.Spec.ClaimRef.Name); database != nil && v.Annotations[replacedAnnotation] == "" {
			byDatabase[database] = append(byDatabase[database], v)
		}
	}
	if len(byDatabase) == 0 {
		return nil
	}

	if earlier, err := Unfinished(ctx, api, c.namespace.GetName()); err != nil || earlier.Snapshot == c.Snapshot {
		return err // that run has noted its choice
	}

	var chosen, later []string
	for _, claim := range c.Claims() {
		chosen = append(chosen, claim.Volume)
	}
	for database, volumes := range byDatabase {
		live, err := api.Find(ctx, database)
		if err != nil {
			return unread(nameOf(database), err)
		}
		if live == nil {
			later = append(later, laterInstances(volumes, chosen, named)...)
		}
	}

	slices.Sort(later)
	return c.UseVolumes(ctx, api, later, nil)
}

// laterInstances returns the volumes that were in use together with the chosen ones, and until the end. Those of a
// database that was created again under the same name never were.
func laterInstances(kept []core.PersistentVolume, chosen, named []string) (later []string) {
	const shutdown = time.Hour // twice the operator's default of stopDelay

	byClaim := map[string]core.PersistentVolume{}
	var end time.Time
	use := func(v core.PersistentVolume) {
		byClaim[v.Spec.ClaimRef.Name] = v
		if releasedAt(v).After(end) {
			end = releasedAt(v)
		}
	}

	for _, v := range kept {
		if slices.Contains(chosen, v.Name) {
			use(v)
		}
	}

	slices.SortFunc(kept, func(a, b core.PersistentVolume) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	})
	for _, v := range kept {
		rival := byClaim[v.Spec.ClaimRef.Name]
		joined := v.CreationTimestamp.Time.Before(end) && releasedAt(v).After(end.Add(-shutdown))
		if joined && releasedAt(v).After(releasedAt(rival)) && !slices.Contains(named, rival.Name) {
			use(v)
		}
	}

	for _, v := range byClaim {
		if !slices.Contains(chosen, v.Name) {
			later = append(later, v.Name)
		}
	}
	return later
}

func releasedAt(v core.PersistentVolume) (at time.Time) {
	if v.Status.LastPhaseTransitionTime != nil {
		at = v.Status.LastPhaseTransitionTime.Time
	}
	return at
}
