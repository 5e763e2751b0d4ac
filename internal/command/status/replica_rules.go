package status

import (
	"context"
	"fmt"
	"strings"
	"time"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
)

const subjectReplicaRules = "the lifecycle rules of the replica"

// replicaRulesPatience is short, because the listing of the off-site copies may wait for the replica too.
const replicaRulesPatience = 5 * time.Second

// replicaRules is what is known of the replica's lifecycle rules.
type replicaRules struct {
	harms   []store.Harm
	keyless bool // as most users are
	unread  bool // no fault: the key needs only rights to objects, and not every provider has such rules
}

func readReplicaRules(ctx context.Context, s *session.Session) replicaRules {
	if s.Estate.Store.Replica == nil {
		return replicaRules{}
	}
	replica, err := s.ReplicaStore()
	if err != nil {
		return replicaRules{keyless: true}
	}

	ctx, cancel := context.WithTimeout(ctx, replicaRulesPatience)
	defer cancel()
	harms, err := store.Lifecycle{Store: replica}.HarmsToCopies(ctx)
	return replicaRules{harms: harms, unread: err != nil}
}

// replicaRules adds the rules that end off-site copies. The replica is the user's bucket, so up does not change it.
func (j *judge) replicaRules() {
	if j.replica.keyless || j.replica.unread {
		j.out.Gaps.DoubtSubjects(subjectReplicaRules)
	}
	if j.replica.unread {
		j.out.Pending = append(j.out.Pending,
			"could not read "+subjectReplicaRules+", so check at its provider that none deletes the copies")
	}

	var rules []string
	for _, harm := range j.replica.harms {
		rules = append(rules, fmt.Sprintf("the lifecycle rule %q, which %s", harm.ID, harm.Does))
	}
	if len(rules) > 0 {
		j.add(newFinding(rankRest, problem.SafeguardMissing, subjectReplicaRules,
			"the replica has "+strings.Join(rules, ", and ")).advise(advice.Say(
			"at the replica's provider, remove that or limit it to other folders; bastide prunes its copies itself")))
	}
}
