package session

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/addons/restored"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// Restores reads the record of unfinished restores.
func (s *Session) Restores(ctx context.Context) (restores.Record, error) {
	bucket, err := s.Store()
	if err != nil {
		return restores.Record{}, err
	}
	return restores.Read(ctx, bucket)
}

// EndsRestore notes that the run ends an interrupted restore of the cluster. Like that restore, it then waits for no
// workload whose volume is gone. That holds for this survey, and for those after the entry is removed.
func (s *Session) EndsRestore(v *Survey) {
	s.endsRestore.Store(true)
	v.AddOns.Lost = v.lostVolumes(s)
}

func (v *Survey) lostVolumes(s *Session) *restored.LostVolumes {
	return &restored.LostVolumes{
		HasBackup: func(ctx context.Context, claim string) bool { return mayHaveBackup(ctx, s, claim) },
		IsDeleted: func(ctx context.Context, handle string) (bool, error) {
			return v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, handle)
		}}
}

// mayHaveBackup reports false only if no restore can bring the data of a claim back.
func mayHaveBackup(ctx context.Context, s *Session, claim string) bool {
	bucket, err := s.Store()
	if err != nil || s.Estate.CopiesPoints() {
		return true
	}
	records, err := bucket.PointRecords(ctx)
	return err != nil || slices.ContainsFunc(records, func(p store.Point) bool {
		return slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool { return v.Namespace+"/"+v.Claim == claim })
	})
}

// skipRestoredDatabases keeps every plan from creating or opening a database that a restore is replacing, because
// applications would treat it as complete. It asks the bucket only if a database differs from the file.
func (s *Session) skipRestoredDatabases(ctx context.Context, v *Survey) {
	postgres := v.Estate.Services.Postgres
	if postgres == nil || v.Inventory.LeftOut.OfKind(blueprint.KindPostgresDatabase) != nil {
		return
	}

	differing := slices.DeleteFunc(slices.Clone(postgres.Databases), v.databaseMatches)
	if len(differing) == 0 {
		return
	}

	record, err := s.Restores(ctx)
	// An error does not end the survey. If the instance exists, every database that differs is then held.
	_, instanceExists := v.Live.Get(blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(v.Estate.Name)))

	for _, name := range differing {
		entry := record.Database(name)
		why := advice.Sayf("its restore is unfinished; continue that with `%s`", entry.Resume()).Text
		if err != nil && instanceExists {
			why = "a restore of it may be unfinished: " + err.Error()
		} else if !record.ReplacesDatabase(name) {
			continue
		}

		v.skipDatabase(name)
		if !entry.Reached(restores.Replaced) { // up and restore finish that themselves
			v.Held = append(v.Held, "the database "+name+" and its rights stay as they are, because "+why)
			if err == nil || !instanceExists {
				v.NamedRestores = append(v.NamedRestores, entry.Name())
			}
		}
	}

	v.Live.Pending = append(v.Live.Pending, v.Held...)
}

// databaseMatches reports whether a database exists, and the file's users have the file's permissions in it.
func (v *Survey) databaseMatches(name string) bool {
	_, exists := v.Live.Get(blueprint.ID(blueprint.KindPostgresDatabase, name))
	return exists && !slices.ContainsFunc(v.Graph.Steps, func(step blueprint.Step) bool {
		want, _ := step.Spec.(blueprint.PostgresUser)
		have, _ := v.Live.Steps[step.ID].Spec.(blueprint.PostgresUser)
		return want.Privileges[name] != have.Privileges[name]
	})
}

// skipDatabase makes a database count as up to date, with the permissions that it has.
func (v *Survey) skipDatabase(name string) {
	for _, step := range v.Graph.Steps {
		if _, exists := v.Live.Get(step.ID); !exists && step.ID == blueprint.ID(blueprint.KindPostgresDatabase, name) {
			v.Live.Steps[step.ID] = plan.Observed{Step: step.ID, Settled: true, Spec: step.Spec}
		}

		want, isUser := step.Spec.(blueprint.PostgresUser)
		if !isUser {
			continue
		}
		have, _ := v.Live.Steps[step.ID].Spec.(blueprint.PostgresUser)
		want.Privileges = maps.Clone(want.Privileges)
		delete(want.Privileges, name)
		if permission := have.Privileges[name]; permission != "" {
			want.Privileges[name] = permission
		}

		step.Spec = want
		v.Graph.Replace(step)
	}
}

// readBesideNamesakes reads the estate, and finds out what it shares with other estates of the same name. While a
// rebuild is unfinished, the file's DNS records pass to this estate, whichever command continues the rebuild.
func (s *Session) readBesideNamesakes(ctx context.Context, r Request) (*Survey, error) {
	v, err := s.read(ctx, r)
	if err != nil {
		return v, err
	}
	if r.Purpose == ForAddresses {
		return v, nil
	}

	v.Inventory.AskNamesakes(ctx, v.Cloud, v.Graph)
	if !v.Inventory.ContestsRecords {
		return v, nil
	}
	if record, _ := s.Restores(ctx); !record.Rebuilds() { // without the bucket, the other estate keeps the records
		return v, nil
	}

	scaleway.RecordMarks{Cloud: v.Cloud}.TakeOver()
	v, err = s.read(ctx, r)
	if err != nil {
		return v, err
	}

	v.Inventory.AskNamesakes(ctx, v.Cloud, v.Graph)
	return v, nil
}

// noteHeldAddOns counts the held add-ons as work that the plan leaves out. A restore names them in its result instead.
func (v *Survey) noteHeldAddOns() {
	if v.Request.Spares {
		return
	}

	for _, hold := range restored.HoldsIn(v.Live) {
		v.Held = append(v.Held, hold.String())
		v.Live.Pending = append(v.Live.Pending, hold.String())
	}
}
