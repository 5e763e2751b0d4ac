package probe

import (
	"context"

	"bastide/internal/scaleway"
)

func quotaNames(ctx context.Context, l *lab) (answer, error) {
	cloud := l.private.Cloud
	all, err := cloud.Quotas(ctx)
	if err != nil {
		return answer{}, err
	}
	for _, names := range [][]string{scaleway.AddressQuota, scaleway.RuleQuota} {
		if _, found := all.Of(string(cloud.Zone), names...); !found {
			return wrong("none of %d quotas has a name like %q", len(all), names[0])
		}
	}
	return holds("both are among %d quotas", len(all))
}
