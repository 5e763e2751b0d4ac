package restore

import (
	"context"

	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/outcome/advice"
)

// forgottenVolumes returns a row for the waiting volumes of deleted claims that are newer than a snapshot, if any.
func (c cluster) forgottenVolumes(ctx context.Context, v *operation.Survey, d *Data) ([]Change, error) {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	volumes, _, err := reclaim.List(ctx, api)
	waiting := reclaim.WaitingIn(volumes)
	if err != nil || len(waiting) == 0 {
		return nil, err
	}

	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return nil, err
	}
	then, err := typedObjects(d.file, keys, isVolumeOrClaim)

	var forgotten []string
	for _, w := range waiting {
		if then["persistentvolumes/"+w.Name] == nil {
			forgotten = append(forgotten, w.Name+" of "+w.Claim())
		}
	}
	if err != nil || len(forgotten) == 0 {
		return nil, err
	}

	note := advice.Sayf("the backup is older than %s, so afterwards only `%s` lists them, and only the undo lets you "+
		"restore them", few(forgotten), advice.Bastide("doctor", advice.Env))
	return []Change{{What: "newer deleted volumes", Afterwards: "stay at Scaleway", Meanwhile: "not in use",
		Note: note.Text}}, nil
}
