package offers

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/account/v3"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Quotas are the limits of an organization.
type Quotas []*iam.Quotum

// Quota is one limit.
type Quota struct {
	Limit     int
	Unlimited bool
	Where     string // the zone or region that it counts in; empty for the whole organization
}

// Covers says whether resources in a zone count for the quota.
func (q Quota) Covers(zone string) bool {
	return q.Where == "" || zone == q.Where || strings.HasPrefix(zone, q.Where+"-")
}

// Scaleway publishes only the titles of these quotas. The API's names may be others, and then they are unknown.
var (
	AddressQuota  = []string{"Instances IPs", "Instance IPs", "compute_ips"}
	RuleQuota     = []string{"Security Rules", "security_group_rules"}
	StorageQuota  = []string{"Block Storage total size in GB", "SbsVolumeSizeGb"} // a user reports the second
	VolumeQuota   = []string{"Volumes"}
	SnapshotQuota = []string{"Snapshots"}
)

// TypeQuota is the name of the quota of an Instance type.
func TypeQuota(kind string) string { return "cp_servers_type_" + strings.ReplaceAll(kind, "-", "_") }

// Quotas reads all quotas. That takes the permission sets ProjectReadOnly and OrganizationReadOnly.
func (c *Client) Quotas(ctx context.Context) (Quotas, error) {
	project, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: c.Project}, scw.WithContext(ctx))
	if err != nil {
		return nil, c.CannotTell("could not read the project "+c.Project, err)
	}
	return api.ListBy(ctx, c.Caller, "quotas", func(q *iam.Quotum) string {
		return q.Name
	}, func(p api.Page) (*iam.ListQuotaResponse, error) {
		return c.iam.ListQuota(&iam.ListQuotaRequest{OrganizationID: project.OrganizationID, Page: p.Number,
			PageSize: p.Size}, p.With)
	}, func(r *iam.ListQuotaResponse) ([]*iam.Quotum, uint64) { return r.Quota, r.TotalCount })
}

var notInQuotaNames = regexp.MustCompile(`[^a-z0-9]`)

// Of finds the limit in a zone of the quota that has one of the names or titles.
func (all Quotas) Of(zone string, names ...string) (Quota, bool) {
	bare := func(name string) string { return notInQuotaNames.ReplaceAllString(strings.ToLower(name), "") }
	for _, name := range names {
		name = bare(name)
		i := slices.IndexFunc(all, func(q *iam.Quotum) bool { return bare(q.Name) == name || bare(q.PrettyName) == name })
		if name != "" && i >= 0 {
			return limitIn(all[i], zone)
		}
	}
	return Quota{}, false
}

// limitIn is the limit of the smallest place that has the zone. An account can have none of a type in one zone,
// and many in the next.
func limitIn(q *iam.Quotum, zone string) (best Quota, found bool) {
	limits := q.Limits
	if len(limits) == 0 {
		limits = []*iam.QuotumLimit{{Limit: q.Limit, Unlimited: q.Unlimited}} //nolint:staticcheck // older answers have only these
	}
	for _, l := range limits {
		if l == nil || l.Limit == nil && !orZero(l.Unlimited) {
			continue
		}
		here := Quota{Limit: int(min(orZero(l.Limit), 1<<30)), Unlimited: orZero(l.Unlimited),
			Where: string(orZero(l.Zone)) + string(orZero(l.Region))}
		if here.Covers(zone) && (!found || len(here.Where) > len(best.Where)) {
			best, found = here, true
		}
	}
	return best, found
}

// OutsideOrganization says that a project is known to be deleted or in another organization, so it shares no quota.
func (c *Client) OutsideOrganization(ctx context.Context, project string) bool {
	own, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: c.Project}, scw.WithContext(ctx))
	if err != nil {
		return false
	}
	other, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: project}, scw.WithContext(ctx))
	return api.NotFound(err) || err == nil && other.OrganizationID != own.OrganizationID
}
