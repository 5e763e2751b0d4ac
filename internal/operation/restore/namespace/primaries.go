package namespace

import (
	"context"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

// electionOf returns the election among the restored claims of an object, and whether it is needed.
func (s *Survey) electionOf(o *kube.Object) (e cnpg.Election, needed bool) {
	if !cnpg.IsDatabase(o) {
		return e, false
	}

	e = cnpg.Election{API: s.API, Manager: manager, Cluster: o}
	hasData := false
	for _, c := range s.claims {
		if cnpg.ClusterOf(c) != o.GetName() {
			continue
		}

		e.Claims = append(e.Claims, c.Object)
		hasData = hasData || c.hasData()
		if c.from != nil {
			e.FromPoint = append(e.FromPoint, c.GetName())
		}
	}

	return e, hasData && e.IsNeeded()
}

func (s *Survey) elections() (all []cnpg.Election) {
	for _, o := range s.missing {
		if e, needed := s.electionOf(o); needed {
			all = append(all, e)
		}
	}
	return all
}

// prepareDatabase edits a manifest before it is created, if it is that of a database.
func (s *Survey) prepareDatabase(manifest *kube.Object) error {
	if s.createsFenced(manifest) {
		cnpg.MarkFenced(manifest)
	}

	e, _ := s.electionOf(manifest)
	return e.PrepareManifest(s.warn)
}

// startDatabases resumes the databases that this restore has created.
func (s *Survey) startDatabases(ctx context.Context) error {
	if !slices.ContainsFunc(s.Content.objects, cnpg.IsDatabase) {
		return nil
	}

	all, _, err := cnpg.List(ctx, s.API, s.name(), manager)
	if err != nil {
		return err
	}

	for _, d := range all {
		if !d.Paused() || !managedBy(d.Object, creator) {
			continue
		}
		if err := d.ResumeWithoutFailover(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *Survey) warn(lines ...string) {
	s.answers.Lock()
	defer s.answers.Unlock()
	s.answers.warnings = append(s.answers.warnings, lines...)
}

// elect labels the primary of a database. If that fails, --partial keeps the labels of the etcd snapshot.
func (s *Survey) elect(ctx context.Context, database string) error {
	all := s.elections()
	i := slices.IndexFunc(all, func(e cnpg.Election) bool { return e.Cluster.GetName() == database })
	result, err := all[i].Run(ctx) // an interrupted election still returns its warnings
	if err == nil || ctx.Err() != nil {
		s.warn(result.Warnings...)
		return err
	}

	what := unknownPrimary(database)
	if !s.Partial {
		return outcome.Fail(what, err.Error(), advice.Sayf("look for the cause with `%s`, and run the command again; "+
			"--partial starts the primary of the etcd snapshot, which discards the rows that only a later primary has",
			advice.Kubectl("events", "--namespace", s.name())))
	}

	s.warn(what + ", so its last rows might be lost: " + err.Error())
	return nil
}

func unknownPrimary(database string) string {
	return "could not find out which instance of the database " + database + " was the primary"
}
