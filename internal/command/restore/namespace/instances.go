package namespace

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// LastUse says when each volume was last attached to a server, by its ID. Kubernetes does not know that, because a
// held volume stays Bound.
type LastUse map[string]time.Time

func (l LastUse) of(v core.PersistentVolume) time.Time { return l[reclaim.HandleOf(&v).ID()] }

// OtherInstances reports whether a kept volume that no claim gets might belong to one of the databases.
func (c *Content) OtherInstances(kept []core.PersistentVolume) bool {
	return slices.ContainsFunc(kept, func(v core.PersistentVolume) bool {
		return c.DatabaseOf(v.Spec.ClaimRef.Name) != nil && !slices.Contains(c.chosenVolumes(), v.Name)
	})
}

func (c *Content) chosenVolumes() (names []string) {
	for _, claim := range c.Claims() {
		names = append(names, claim.Volume)
	}
	return names
}

// UseLaterInstances adds the kept volumes of instances that have joined a deleted database after the snapshot. One of
// them may have become its primary. It replaces no volume that the user has named.
func (c *Content) UseLaterInstances(
	ctx context.Context, api *kube.Client, kept []core.PersistentVolume, used LastUse, named []string,
) error {
	byDatabase := map[*kube.Object][]core.PersistentVolume{}
	for _, v := range kept {
		leftEarlier := used.of(v).Before(c.Taken) || v.Annotations[reclaim.ReplacedAnnotation] != ""
		if database := c.DatabaseOf(v.Spec.ClaimRef.Name); database != nil && !leftEarlier {
			byDatabase[database] = append(byDatabase[database], v)
		}
	}

	earlier, err := Unfinished(ctx, api, c.namespace.GetName())
	if err != nil {
		return err
	}
	if earlier.Snapshot == c.Snapshot {
		return nil // that run has recorded its choice
	}

	var later []string
	for database, volumes := range byDatabase {
		live, err := api.Find(ctx, database)
		if err != nil {
			return unread(nameOf(database), err)
		}
		if live == nil {
			later = append(later, laterInstances(volumes, used, c.chosenVolumes(), named)...)
		}
	}

	slices.Sort(later)
	return c.UseVolumes(ctx, api, later, nil)
}

// laterInstances returns the volumes that were in use together with the chosen ones, and until the end. Those of a
// database that was created again under the same name never were.
func laterInstances(kept []core.PersistentVolume, used LastUse, chosen, named []string) (later []string) {
	byClaim := map[string]core.PersistentVolume{}
	var end time.Time
	use := func(v core.PersistentVolume) {
		byClaim[v.Spec.ClaimRef.Name] = v
		if used.of(v).After(end) {
			end = used.of(v)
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
		joined := v.CreationTimestamp.Time.Before(end) && used.of(v).After(end.Add(-longestShutdown))
		if joined && used.of(v).After(used.of(rival)) && !slices.Contains(named, rival.Name) {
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
