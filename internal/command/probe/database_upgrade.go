package probe

import (
	"context"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// holderStep stands for an instance of upgradeDetached in the price and the quotas. It is never applied.
func (b *variant) holderStep(suffix string) blueprint.Step {
	return b.extraStep(suffix, func(name string) blueprint.Spec { return scaleway.HolderSpec(name) })
}

// upgradeDetached has an instance of its own, because the file's engine may be the newest.
func upgradeDetached(ctx context.Context, l *lab) (answer, error) {
	cloud := l.private.Cloud
	showProgress(ctx, "creating an empty database server")
	holder, err := scaleway.NewProbeHolder(ctx, cloud)
	if err != nil {
		return answer{}, cloud.Failed("could not create an empty instance", err)
	}
	l.holder = &holder

	showProgress(ctx, "waiting for the upgrade")
	switch made, err := holder.Upgrade(ctx); {
	case err != nil:
		return judgeRefusal(cloud, "could not upgrade the instance", err)
	case made.Engine != made.Wanted:
		return wrong("the copy has %s in place of %s", made.Engine, made.Wanted)
	case !made.Tagged:
		return wrong("the upgraded copy lacks the tags of its source")
	default:
		return holds("the copy of an instance with %s has %s and the same tags", made.From, made.Engine)
	}
}

// endpointMove comes last in its set, because nobody can log in afterwards.
func endpointMove(ctx context.Context, l *lab) (answer, error) {
	for _, x := range l.running {
		if x.Set == Database && x.Name != "endpoint-move" {
			l.waitFor(ctx, x.Name)
		}
	}
	if l.holder == nil {
		return answer{}, inconclusiveError("upgrade-detached has created no second instance")
	}
	b := l.private
	database, exists := b.Get(b.database().ID)
	if !exists {
		return answer{}, inconclusiveError("database-user has created no instance")
	}

	showProgress(ctx, "moving the endpoint")
	switch moved, err := l.holder.TakeEndpoint(ctx, database.CloudID); {
	case err != nil:
		return judgeRefusal(b.Cloud, "could not move the endpoint", err)
	case !moved.SameAddress:
		return wrong("the endpoint got another address")
	case !moved.SameID:
		return holds("the endpoint kept its address, and got another ID")
	}
	return holds("the endpoint kept its address and its ID")
}
