package probe

import (
	"context"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// group is a closed security group that no server uses.
func (b *variant) group(suffix string) blueprint.Step {
	return b.extraStep(suffix, func(name string) blueprint.Spec {
		spec := b.namedStep(blueprint.KindSecurityGroup, "nodes").Spec.(blueprint.SecurityGroup)
		spec.Name = name
		return spec
	})
}

func mail(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	// If an ordinary group can be created, a refusal is about mail.
	if _, err := b.ensure(ctx, b.group("first")); err != nil {
		return answer{}, err
	}
	switch blocked, err := b.Cloud.TryMail(ctx, b.group("mail")); {
	case err != nil:
		return judgeRefusal(b.Cloud, "could not create a security group that lets mail out", err)
	case blocked:
		return wrong("Scaleway accepted the group, and blocks its mail anyway")
	}
	return holds("the group lets mail out")
}

// ruleQuota is Scaleway's published quota of rules.
const ruleQuota = 500

func rulesPerGroup(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	switch others, err := b.Cloud.OthersHaveRules(ctx); {
	case err != nil:
		return answer{}, err
	case others:
		return answer{},
			inconclusiveError("an estate of the project has rules, and a full quota could make its next change fail")
	}
	const each = ruleQuota * 3 / 5
	for i, suffix := range []string{"first", "second"} {
		group, err := b.ensure(ctx, b.group(suffix))
		if err != nil {
			return answer{}, err
		}
		// The quota is free again at once. If that fails, the teardown frees it.
		defer func() { _ = b.Cloud.TryRules(ctx, group.CloudID, 0) }()
		switch err := b.Cloud.TryRules(ctx, group.CloudID, each); {
		case i > 0 && scaleway.OverQuota(err):
			return wrong("one group took %d rules, and %s", each, reason(b.Cloud.Failed("a second one did not", err)))
		case err != nil:
			return answer{}, b.Cloud.Failed("could not fill a security group", err)
		}
	}
	return holds("two groups took %d rules each", each)
}
