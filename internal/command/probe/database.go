package probe

import (
	"context"
	"slices"

	"bastide/internal/plan/blueprint"
)

func databaseUser(ctx context.Context, l *lab) (answer, error) {
	if slices.Contains(l.Paid, Private) { // the database takes any free address, so it comes after the last booked one
		if _, err := l.endpoint.ensure(ctx, l.endpointStep(blueprint.KindAddress)); err != nil {
			return answer{}, err
		}
	}

	b := l.private
	database, err := b.ensure(ctx, b.database())
	if err != nil {
		return answer{}, err
	}
	admin, err := b.Cloud.TryDemotion(ctx, database.CloudID, firstUser)
	switch {
	case err != nil:
		return judgeRefusal(b.Cloud, "could not change the first user", err)
	case admin:
		return wrong("Scaleway accepted the change, and the user is still an admin")
	}
	return holds("the first user is no admin any more")
}

func (b *variant) database() blueprint.Step {
	return b.step(blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(b.estate.Name)))
}
