package loss

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
)

// RecordEmptied notes each lost database that a plan is about to create, so that its loss is still known afterwards.
// It first ends the losses whose instance is back.
func RecordEmptied(ctx context.Context, s *session.Session, v *session.Survey, p plan.Plan) error {
	if err := endReturned(ctx, s, v, p); err != nil {
		return err
	}

	now := Present{Databases: map[string]bool{}, Wants: Wishes{}.Wants}
	for _, a := range p.Having(plan.Create) {
		if a.Step.Kind == blueprint.KindPostgresDatabase {
			now.Databases[a.Step.Name] = false
		}
	}
	if len(now.Databases) == 0 || !s.Estate.TakesPoints() {
		return nil
	}
	bucket, err := s.Store()
	if err != nil {
		return err
	}
	records, err := bucket.PointRecords(ctx)
	if err != nil || len(Find(records, now)) == 0 {
		return err
	}
	record := store.EmptyDatabases{Store: bucket}
	if r := ReadIfUp(ctx, v); r.Unread == nil { // otherwise an earlier loss may have been let go, and this one counts
		now.LetGo = r.system.Annotations
		if now.Emptied, err = record.Read(ctx); err != nil {
			return err
		}
	}
	gone := ""
	if instanceOf(v) == "" {
		if gone, err = (scaleway.DatabaseBackups{Cloud: v.Cloud}).LastInstance(ctx); err != nil {
			return err
		}
	}
	for _, l := range Find(records, now) {
		if first := len(l.Lives) == 1; first && gone != "" {
			if err := record.Add(ctx, store.InstanceNoteKey(l.Name), gone); err != nil {
				return err
			}
		}
		if err := record.Add(ctx, l.Name, l.Original().Points[0].ID); err != nil {
			return err
		}
	}
	return nil
}

// endReturned reads the record only if the plan changes the database's users or databases, as it does for an instance
// that was handed back.
func endReturned(ctx context.Context, s *session.Session, v *session.Survey, p plan.Plan) error {
	if !slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Op != plan.Keep && a.Step.Kind.Facts().PartOf == blueprint.KindPostgres
	}) {
		return nil
	}

	emptied, _ := ReadEmptied(ctx, s) // status reports a record that cannot be read
	for database := range emptied {
		if !hasReturned(emptied, database, v) {
			continue
		}
		bucket, err := s.Store()
		if err != nil {
			return err
		}
		if err := (store.EmptyDatabases{Store: bucket}).Remove(ctx, database); err != nil {
			return err
		}
	}
	return nil
}

// withoutReturned returns the record without the databases whose instance is back.
func withoutReturned(emptied map[string]string, v *session.Survey) map[string]string {
	rest := maps.Clone(emptied)
	maps.DeleteFunc(rest, func(database, _ string) bool { return hasReturned(emptied, database, v) })
	return rest
}

func hasReturned(emptied map[string]string, database string, v *session.Survey) bool {
	gone := emptied[store.InstanceNoteKey(database)]
	return gone != "" && gone == instanceOf(v)
}

// instanceOf returns the ID of the estate's database instance, if it has one.
func instanceOf(v *session.Survey) string {
	return v.Live.Steps[blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(v.Estate.Name))].CloudID
}
