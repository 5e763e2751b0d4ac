package scaleway

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/account/v3"
	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// These are the calls of bastide probe that no step makes alone. They return Scaleway's errors as they
// are, because a refusal is an answer.

// TryMail creates a security group without the block on outgoing mail, and reads whether it has it anyway.
func (c *Cloud) TryMail(ctx context.Context, step blueprint.Step) (blocked bool, err error) {
	g, err := api.Ensure(ctx, c.Caller, resources.ForGroup,
		claimed(c, step, stepTag(step), c.resources().ListSecurityGroups,
			func(v *instance.SecurityGroup) []string { return v.Tags }),
		func(ctx context.Context) (*instance.SecurityGroup, error) {
			r, err := c.instances.CreateSecurityGroup(&instance.CreateSecurityGroupRequest{Zone: c.Zone, Project: &c.Project,
				Name: step.Name,
				Tags: c.tags(step), Stateful: true, InboundDefaultPolicy: instance.SecurityGroupPolicyDrop,
				OutboundDefaultPolicy: instance.SecurityGroupPolicyAccept, EnableDefaultSecurity: new(false)},
				scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return resources.Given(r.SecurityGroup)
		})
	if err != nil {
		return false, err
	}
	if g, err = c.resources().WaitGroup(ctx, "the security group "+step.Name, g.ID, true); err != nil {
		return false, notAnAnswer(err)
	}
	return g.EnableDefaultSecurity, nil
}

// notAnAnswer strips the type from the error of a call that only prepares or observes an experiment. Otherwise Declined
// would take it for Scaleway's answer to the experiment itself.
func notAnAnswer(err error) error {
	if !Declined(err) {
		return err
	}
	return errors.New(err.Error())
}

// TryRules replaces the rules of a security group by n rules that let nothing in.
func (c *Cloud) TryRules(ctx context.Context, group string, n int) error {
	rules := make([]blueprint.Rule, n)
	for i := range rules {
		rules[i] = blueprint.Rule{Action: "drop", Protocol: "TCP", Direction: "inbound",
			Range:    netip.MustParsePrefix("192.0.2.0/24"),
			PortFrom: 1000 + i, PortTo: 1000 + i}
	}
	return c.applyRules(ctx, group, rules)
}

// OthersHaveRules reports whether a security group of another estate of the project has rules.
func (c *Cloud) OthersHaveRules(ctx context.Context) (bool, error) {
	groups, err := across(ctx, c, c.all(),
		func(there *resources.Client, ctx context.Context, _ []string) ([]*instance.SecurityGroup, error) {
			return there.ListSecurityGroups(ctx, nil)
		})
	if err != nil {
		return false, err
	}
	for _, g := range groups {
		if !ofSomeEstate(g.Tags) || c.marked(g.Tags) {
			continue
		}
		if rules, err := c.in(g.Zone).resources().ListRules(ctx, g.ID); err != nil || len(rulesOf(rules)) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// TryComment adds a TXT record with a comment to the file's zone, and reads whether it has the comment.
func (c *Cloud) TryComment(ctx context.Context) (kept bool, err error) {
	zone := c.dnsZone()
	comment := strings.Join(append([]string{recordMark(c.estate), hostWord}, c.extraTags...), " ")
	find := func(ctx context.Context) (*domain.Record, bool, error) {
		all, err := c.resources().ListRecords(ctx, zone)
		if own := c.probeRecords(all, zone); err == nil && len(own) > 0 {
			return own[0], true, nil
		}
		return nil, false, err
	}
	err = c.changeZone(ctx, zone, []*domain.RecordChange{{Add: &domain.RecordChangeAdd{Records: []*domain.Record{
		{Name: c.estate.Name, Type: domain.RecordTypeTXT, Data: `"` + c.comment() + `"`, TTL: 60, Comment: &comment}}}}})
	if err != nil && !api.Uncertain(err) {
		return false, err
	}
	record, found, unseen := api.LookAgain(ctx, c.Caller, api.ForVisible, find)
	if !found {
		return false, errors.Join(errors.New("the zone does not show the new record"), err, unseen)
	}
	return c.ownRecord(record) && isHost(record), nil
}

// TrySecretName deletes the secret of a step, and creates one with the same name.
func (c *Cloud) TrySecretName(ctx context.Context, step blueprint.Step, id string) error {
	if err := c.Delete(ctx, Removal{Item: Item{Kind: blueprint.KindSecret, Name: step.Name, CloudID: id}}); err != nil {
		return notAnAnswer(err)
	}
	want := step.Spec.(blueprint.Secret)
	return errOf(api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, step, stepTag(step), func(ctx context.Context, tags []string) ([]*secret.Secret, error) {
			all, err := c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{Tags: tags})
			return slices.DeleteFunc(all, func(s *secret.Secret) bool { return s.ID == id }), notAnAnswer(err)
		}, func(v *secret.Secret) []string { return v.Tags }),
		func(ctx context.Context) (*secret.Secret, error) {
			return c.secrets.CreateSecret(&secret.CreateSecretRequest{Region: c.Region, ProjectID: c.Project, Name: want.Name,
				Path: &want.Path,
				Type: secret.SecretType(want.Type), Tags: c.tags(step)}, scw.WithContext(ctx))
		}))
}

// TryNameFilter lists the applications of IAM with the end of one's name, and reports whether that finds it.
func (c *Cloud) TryNameFilter(ctx context.Context) (loose bool, err error) {
	project, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: c.Project}, scw.WithContext(ctx))
	if err != nil {
		return false, err
	}
	list := func(name *string) ([]*iam.Application, error) {
		return api.List(ctx, c.Caller, "applications", func(p api.Page) (*iam.ListApplicationsResponse, error) {
			return c.iam.ListApplications(&iam.ListApplicationsRequest{OrganizationID: project.OrganizationID, Name: name,
				Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *iam.ListApplicationsResponse) ([]*iam.Application, uint64) {
			return r.Applications, uint64(r.TotalCount)
		})
	}
	all, err := list(nil)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(all, func(a *iam.Application) bool { return len([]rune(a.Name)) > 3 })
	if i < 0 {
		return false, errors.New("the organization has no application to look for")
	}
	found, err := list(new(string([]rune(all[i].Name)[1:])))
	return slices.ContainsFunc(found, func(a *iam.Application) bool { return a.ID == all[i].ID }), err
}

// TryAttach attaches a load balancer to a private network as the cloud controller does, without an address.
func (c *Cloud) TryAttach(ctx context.Context, balancer, network string) error {
	return c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) error {
		return errOf(c.balancers.AttachPrivateNetwork(&lb.ZonedAPIAttachPrivateNetworkRequest{Zone: c.Zone, LBID: balancer,
			PrivateNetworkID: network}, scw.WithContext(ctx)))
	})
}

// TryDemotion takes the rank of an admin from a user of a database, and reads whether the user still has it.
func (c *Cloud) TryDemotion(ctx context.Context, database, user string) (admin bool, err error) {
	if err := c.resources().OnPostgres(ctx, "the database", database, func(ctx context.Context) error {
		return errOf(c.databases.UpdateUser(&rdb.UpdateUserRequest{Region: c.Region, InstanceID: database, Name: user,
			IsAdmin: new(false)}, scw.WithContext(ctx)))
	}); err != nil {
		return false, err
	}
	_, _, err = api.LookAgain(ctx, c.Caller, c.Pace.Settle, func(ctx context.Context) (*rdb.User, bool, error) {
		u, found, err := c.resources().FindUser(ctx, database, user)
		if err == nil && !found {
			err = fmt.Errorf("the database has no user %s", user)
		}
		admin = found && u.IsAdmin
		return u, !admin, err
	})
	return admin, notAnAnswer(err)
}

// HasGateway reports whether the estate's gateway exists.
func (c *Cloud) HasGateway(ctx context.Context) (bool, error) {
	all, err := c.resources().ListGateways(ctx, c.markTags())
	for _, g := range all {
		if c.marked(g.Tags) {
			return true, err
		}
	}
	return false, err
}
