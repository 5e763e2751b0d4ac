package loss

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
)

// UnclaimedPrefix and a volume's ID at Scaleway form an annotation of kube-system. Its value is the time at which a
// rescue left that volume without a claim; any other value means that the user does not want the data.
const UnclaimedPrefix = "unclaimed.bastide/"

// NoteUnclaimed records the volumes that were in use after the etcd snapshot of a rescue, which gives them to no claim.
func NoteUnclaimed(ctx context.Context, api *kube.Client, ids []string) error {
	notes := map[string]string{}
	for _, id := range ids {
		notes[UnclaimedPrefix+id] = time.Now().UTC().Format(time.RFC3339)
	}
	return annotate(ctx, api, notes)
}

// Unclaimed returns the IDs of those volumes that no claim has had since. Some may be deleted by now.
func (r Reading) Unclaimed() (ids []string) {
	for _, key := range slices.Sorted(maps.Keys(r.system.Annotations)) {
		id, isNote := strings.CutPrefix(key, UnclaimedPrefix)
		noted, err := time.Parse(time.RFC3339, r.system.Annotations[key])
		if isNote && err == nil && !r.usedSince(id, noted) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (r Reading) usedSince(id string, since time.Time) bool {
	return slices.ContainsFunc(r.Volumes, func(v core.PersistentVolume) bool {
		changed := v.Status.LastPhaseTransitionTime
		later := v.CreationTimestamp.After(since) || (changed != nil && changed.After(since.Add(clockSkew)))
		return reclaim.AnyHandleOf(&v).ID() == id && (later || v.Status.Phase == core.VolumeBound)
	})
}

// LetUnclaimedGo returns the command with which the user goes on without such a volume.
func LetUnclaimedGo(id string) advice.Command {
	return advice.Kubectl("annotate", "--overwrite", "namespace", "kube-system", UnclaimedPrefix+id+"=let-go")
}

// ClaimUnclaimed returns the command that gives such a volume to a claim, which the user has to fill in.
func ClaimUnclaimed(id string) advice.Command {
	return advice.Bastide("restore", advice.Env, "--namespace", "NAMESPACE", "--claim", "CLAIM", "--volume", id)
}
