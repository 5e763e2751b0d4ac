package restore

import (
	"slices"
	"strings"

	"bastide/internal/operation/restore/namespace"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
)

// peerWarnings explains the risk of restoring only some claims of an application, and names the command for all of
// them.
func (r *claimRestore) peerWarnings(peers namespace.Peers) []string {
	if len(peers.Claims) == 0 {
		return nil
	}

	names := strings.Join(peers.Claims, ", ")
	risk := "The same application also uses " + names + ". If its instances replicate their data, " +
		"the others might overwrite the restored data, or stop replicating"
	if peers.Replicated {
		risk = "This is unsafe, because the same database also uses " + names + ". " +
			"Its instances would overwrite the restored data, or stop replicating"
	}

	if len(r.Volumes) > 0 && len(peers.Volumes) < len(peers.Claims) {
		return []string{risk, "To read that data without replacing any, put it into a new claim with --as"}
	}

	from := restores.Source{Volumes: slices.Concat(r.Volumes, peers.Volumes), Point: r.Point, Replica: r.fromReplica()}
	all := slices.Sorted(slices.Values(slices.Concat(r.Claims, peers.Claims)))
	together := restores.ForClaims(r.Namespace, all, from)
	return []string{risk, advice.Sayf("To restore them together, run `%s`", together.Command()).Text}
}
