package scaleway

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/account/v3"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// published are Scaleway's quotas of Instances by type: of a new account, and of
// one whose owner's identity is verified. 0 means that it takes the verification.
// (scaleway/docs-content, organization-quotas.mdx, 29 Oct 2025)
var published = map[string][2]int{
	"DEV1-S": {10, 20}, "DEV1-M": {8, 15}, "DEV1-L": {5, 10}, "DEV1-XL": {0, 6},
	"PLAY2-PICO": {10, 15}, "PLAY2-NANO": {5, 10}, "PLAY2-MICRO": {3, 5},
	"GP1-XS": {1, 4}, "GP1-S": {0, 4}, "GP1-M": {0, 3}, "GP1-L": {0, 2}, "GP1-XL": {0, 1},
	"PRO2-XXS": {1, 5}, "PRO2-XS": {0, 4}, "PRO2-S": {0, 4}, "PRO2-M": {0, 3}, "PRO2-L": {0, 1},
	"POP2-2C-8G": {1, 5}, "POP2-4C-16G": {0, 4}, "POP2-8C-32G": {0, 2}, "POP2-16C-64G": {0, 2}, "POP2-32C-128G": {0, 1},
	"POP2-HC-2C-4G": {1, 5}, "POP2-HC-4C-8G": {0, 4}, "POP2-HC-8C-16G": {0, 2}, "POP2-HC-16C-32G": {0, 2}, "POP2-HC-32C-64G": {0, 1},
	"POP2-HM-2C-16G": {1, 5}, "POP2-HM-4C-32G": {0, 4}, "POP2-HM-8C-64G": {0, 2}, "POP2-HM-16C-128G": {0, 2}, "POP2-HM-32C-256G": {0, 1},
	"POP2-HN-3": {0, 2}, "POP2-HN-5": {0, 2},
	"BASIC2-A2C-4G": {6, 20}, "BASIC2-A2C-8G": {6, 20}, "BASIC2-A4C-8G": {6, 20}, "BASIC2-A4C-16G": {5, 20},
	"BASIC2-A8C-16G": {5, 20}, "BASIC2-A8C-32G": {5, 20}, "BASIC2-A16C-32G": {3, 15}, "BASIC2-A16C-64G": {3, 15},
}

// raise is the advice for a quota that is too small.
const raise = "verify your identity or ask Scaleway's support for more in the console (Organization, Quotas), " +
	"or change type or count in the file"

// createdServers are the names of the servers that a plan creates or gives another type, by type. They are
// those of some zones.
func createdServers(p plan.Plan, zones ...scw.Zone) map[string][]string {
	out := map[string][]string{}
	for _, a := range p.Actions {
		if s, ok := a.Step.Spec.(blueprint.Server); ok && slices.Contains(zones, scw.Zone(s.Zone)) && (a.Op == plan.Create || a.Stops()) {
			out[s.Type] = append(out[s.Type], a.Step.Name)
		}
	}
	return out
}

// CheckQuota compares the servers that a plan makes with what the account may
// have, before anything is bought. It refuses only what Scaleway itself says is
// too much. Where the key may not read the quotas, the published ones are a
// warning: Scaleway raises them on request.
func (c *Cloud) CheckQuota(ctx context.Context, p plan.Plan) (warnings []string, err error) {
	if err := c.checkMetalQuota(ctx, p); err != nil {
		return nil, err
	}
	created := createdServers(p, c.used()...)
	if len(created) == 0 {
		return nil, nil
	}
	all, err := across(ctx, c, c.used(), (*Cloud).listServers)
	if err != nil {
		return nil, err
	}
	have := map[string]int{}
	for _, s := range all {
		have[s.CommercialType]++
	}
	limits := c.quotas(ctx)
	for _, t := range slices.Sorted(maps.Keys(created)) {
		more := len(created[t])
		wanted := have[t] + more
		needs := fmt.Sprintf("the plan creates %d Instances of the type %s and the project has %d", more, t, have[t])
		if limit, known := limits[quotaName(t)]; known {
			if wanted > limit {
				return nil, outcome.Refuse(fmt.Sprintf("the account can have only %d %s", limit, t), needs, raise)
			}
			continue
		}
		if q, known := published[t]; known && wanted > q[0] {
			warnings = append(warnings,
				fmt.Sprintf("%s; a new account may have %d, one with a verified identity %d, and yours could not be read: %s", needs, q[0],
					q[1], raise))
		}
	}
	return warnings, nil
}

// quotaName is what the API calls the quota of an Instance type.
func quotaName(kind string) string {
	return "cp_servers_type_" + strings.ReplaceAll(kind, "-", "_")
}

// quotas are the account's limits by name, as far as the key may read them.
func (c *Cloud) quotas(ctx context.Context) map[string]int {
	out := map[string]int{}
	project, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: c.Project}, scw.WithContext(ctx))
	if err != nil {
		return out
	}
	r, err := c.iam.ListQuota(&iam.ListQuotaRequest{OrganizationID: project.OrganizationID}, scw.WithContext(ctx), scw.WithAllPages())
	if err != nil {
		return out
	}
	for _, q := range r.Quota {
		if q == nil {
			continue
		}
		limit := q.Limit // of limits by place the smallest counts
		for _, l := range q.Limits {
			if l != nil && l.Limit != nil && (limit == nil || *l.Limit < *limit) {
				limit = l.Limit
			}
		}
		if limit != nil {
			out[q.Name] = int(*limit)
		}
	}
	return out
}

// CheckStock refuses a plan that would make servers of a type that the zone does
// not have or has run out of, before anything is made: Scaleway tells only when
// the server is made or started, half way through. What is scarce is a warning.
func (c *Cloud) CheckStock(ctx context.Context, p plan.Plan) (warnings []string, err error) {
	if warnings, err = c.CheckOffers(ctx, p); err != nil {
		return nil, err
	}
	for _, zone := range c.used() {
		scarce, err := c.in(zone).checkStock(ctx, createdServers(p, zone))
		if err != nil {
			return nil, err
		}
		warnings = append(warnings, scarce...)
	}
	return warnings, nil
}

// checkStock looks for types in one zone.
func (c *Cloud) checkStock(ctx context.Context, wanted map[string][]string) (warnings []string, err error) {
	if len(wanted) == 0 {
		return nil, nil
	}
	stock, err := c.Stock(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range slices.Sorted(maps.Keys(wanted)) {
		what := fmt.Sprintf("cannot create %s", strings.Join(wanted[t], ", "))
		do := "choose another type or zone in the file, or try again later"
		switch stock[t] {
		case "":
			return nil, outcome.Refuse(what, fmt.Sprintf("%s does not offer the type %s", c.Zone, t), "choose another type or zone in the file")
		case instance.ServerTypesAvailabilityShortage:
			return nil, outcome.Refuse(what, fmt.Sprintf("%s is out of stock in %s", t, c.Zone), do)
		case instance.ServerTypesAvailabilityScarce:
			warnings = append(warnings, fmt.Sprintf("%s is almost out of stock in %s; %s may not get one", t, c.Zone, strings.Join(wanted[t], ", ")))
		}
	}
	return warnings, nil
}

// Stock reads the availability of every type in the zone.
func (c *Cloud) Stock(ctx context.Context) (map[string]instance.ServerTypesAvailability, error) {
	type named struct {
		name  string
		stock instance.ServerTypesAvailability
	}
	id := func(v *named) string { return v.name }
	all, err := api.ListBy(ctx, c.Caller, "Instance types", id, func(p api.Page) (*instance.GetServerTypesAvailabilityResponse, error) {
		return c.instances.GetServerTypesAvailability(
			&instance.GetServerTypesAvailabilityRequest{Zone: c.Zone, Page: p.Number, PerPage: p.Size}, p.With)
	}, func(r *instance.GetServerTypesAvailabilityResponse) (names []*named, total uint64) {
		for name, s := range r.Servers {
			if s != nil {
				names = append(names, &named{name, s.Availability})
			}
		}
		return names, uint64(r.TotalCount)
	})
	out := map[string]instance.ServerTypesAvailability{}
	for _, v := range all {
		out[v.name] = v.stock
	}
	return out, err
}
