package namespace

import (
	"context"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

// elections returns one for each missing database of CloudNativePG that has several instances, and gets a retained
// volume. The labels of a restore point are as old as its data, so they need none.
func (s *Survey) elections() (all []cnpg.Election) {
	for _, database := range slices.Concat(s.missing, s.forUp) {
		if kindOf(database) != cnpg.Kind {
			continue
		}

		e := cnpg.Election{API: s.API, Manager: manager, Cluster: database}
		retained := false
		for _, c := range s.claims {
			if cnpg.ClusterOf(c) != database.GetName() {
				continue
			}

			e.Claims = append(e.Claims, c.Object)
			retained = retained || c.retained
		}

		if retained && e.HasChoice() {
			all = append(all, e)
		}
	}
	return all
}

// elect labels the primary of a database. If that fails, --partial keeps the labels of the snapshot.
func (s *Survey) elect(ctx context.Context, database string) error {
	all := s.elections()
	i := slices.IndexFunc(all, func(e cnpg.Election) bool { return e.Cluster.GetName() == database })
	_, err := all[i].Run(ctx)
	if err == nil || ctx.Err() != nil {
		return err
	}

	what := unknownPrimary(database)
	if !s.Partial {
		return outcome.Fail(what, err.Error(), advice.Sayf("look for the cause with `%s`, and run the command again; "+
			"--partial starts the primary of the etcd snapshot, which discards the rows that only a later primary has",
			advice.Kubectl("events", "--namespace", s.name())))
	}

	s.answers.Lock()
	defer s.answers.Unlock()
	s.answers.unelected = append(s.answers.unelected, what+", so its last rows might be lost: "+err.Error())
	return nil
}

func unknownPrimary(database string) string {
	return "could not find out which instance of the database " + database + " was the primary"
}
