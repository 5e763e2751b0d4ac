package scaleway

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
	"bastide/internal/vault"
)

// forUpgrade is how long Scaleway may take to upgrade a copy. A small one took three minutes.
const forUpgrade = 6 * time.Hour

// upgradedCopy makes the instance that takes the place of the old one, while the holder has the endpoint.
type upgradedCopy struct {
	engineUpgrade
	old, holder *rdb.Instance
}

// prepare returns the copy when it can take the endpoint.
func (u upgradedCopy) prepare(ctx context.Context) (*rdb.Instance, error) {
	old, err := u.retag(ctx, u.old, func(i *rdb.Instance) []string {
		return withTags(withoutTag(i.Tags, tagUpgrade), tagUpgrade+u.holder.ID)
	})
	if err != nil {
		return nil, err
	}
	u.old = old
	if err := u.endConnections(ctx); err != nil {
		return nil, err
	}

	i, fresh, err := api.EnsureNew(ctx, u.Caller, resources.ForPostgres, u.find, u.request)
	if err != nil {
		return nil, err
	}
	wait := api.Wait{What: nameOfInstance(i), To: "get " + u.want.Engine, Limit: forUpgrade, Fresh: fresh}
	i, err = api.Until(ctx, u.Caller, wait, u.resources().ReadPostgres(i.ID), resources.PostgresVerdict)
	if err != nil {
		return nil, err
	}
	if i, err = u.configure(ctx, i); err != nil {
		return nil, err
	}
	if err := u.setPasswords(ctx, i); err != nil {
		return nil, err
	}
	return i, u.check(ctx, i)
}

// endConnections restarts the old instance before it is copied. Scaleway does not say that a connection ends when its
// endpoint moves, and the copy would lack what such a connection writes.
func (u upgradedCopy) endConnections(ctx context.Context) error {
	if _, copied, err := u.find(ctx); copied || err != nil {
		return err
	}
	accepted := false
	_, err := u.alter(ctx, nameOfInstance(u.old), u.old.ID, alteration{to: "restart",
		made: func(i *rdb.Instance) bool {
			accepted = accepted || i.Status == rdb.InstanceStatusRestarting // the answer may have been lost
			return accepted
		},
		ask: func(ctx context.Context, i *rdb.Instance) error {
			request := &rdb.RestartInstanceRequest{Region: u.Region, InstanceID: i.ID}
			err := errOf(u.databases.RestartInstance(request, scw.WithContext(ctx)))
			accepted = err == nil
			return err
		}})
	if err != nil {
		return err
	}
	if err := api.Sleep(ctx, u.Pace.Settle); err != nil { // until the restart shows
		return err
	}
	_, err = u.resources().PostgresReady(ctx, nameOfInstance(u.old), u.old.ID)
	return err
}

// configure makes the file's changes while there is still a way back, because the new engine may lack a setting. Also,
// Scaleway's copy has no standby, and adding one later would disturb the clients again.
func (u upgradedCopy) configure(ctx context.Context, i *rdb.Instance) (_ *rdb.Instance, err error) {
	for _, a := range slices.Concat([]alteration{u.outsideClosed(u.network)}, propertyChanges(u.Cloud, u.want)) {
		if a.made(i) {
			continue
		}
		if i, err = u.alter(ctx, nameOfInstance(i), i.ID, a); err != nil {
			return nil, err
		}
	}
	return u.retag(ctx, i, func(i *rdb.Instance) []string {
		return withTags(withoutTag(i.Tags, tagUpgradedFrom), tagUpgradedFrom+u.old.ID+"/"+i.ID)
	})
}

func (u upgradedCopy) is(i *rdb.Instance) bool {
	return i.ID != u.old.ID && tagged(i.Tags, tagUpgrade) == u.holder.ID && i.Engine == u.want.Engine &&
		u.ours(i.Tags, u.job.step) && !api.Leaving(string(i.Status))
}

func (u upgradedCopy) find(ctx context.Context) (*rdb.Instance, bool, error) {
	all, err := u.resources().ListPostgres(ctx, []string{tagUpgrade + u.holder.ID})
	if at := slices.IndexFunc(all, u.is); at >= 0 {
		return all[at], true, err
	}
	return nil, false, err
}

func (u upgradedCopy) request(ctx context.Context) (*rdb.Instance, error) {
	offers := u.old.UpgradableVersion
	at := slices.IndexFunc(offers, func(v *rdb.UpgradableVersion) bool { return orZero(v).Name == u.want.Engine })
	if at < 0 {
		return nil, fmt.Errorf("no upgrade to %s is offered any more", u.want.Engine)
	}
	workflow := &rdb.UpgradeInstanceRequestMajorUpgradeWorkflow{UpgradableVersionID: offers[at].ID}
	return u.databases.UpgradeInstance(&rdb.UpgradeInstanceRequest{Region: u.Region, InstanceID: u.old.ID,
		MajorUpgradeWorkflow: workflow}, scw.WithContext(ctx))
}

// setPasswords sets the stored passwords again, because Scaleway says that PostgreSQL 16 does not read their former
// format. It leaves a password that is being changed to the step of its user.
func (u upgradedCopy) setPasswords(ctx context.Context, i *rdb.Instance) error {
	users, err := u.resources().ListDatabaseUsers(ctx, i.ID)
	if err != nil {
		return err
	}
	for _, user := range users {
		store, stored := u.job.known.Get(blueprint.ID(blueprint.KindPostgresSecret, user.Name))
		if !stored || store.CloudID == "" {
			continue
		}
		j := job{blueprint.Step{Kind: blueprint.KindPostgresUser, Name: user.Name}, u.job.known}
		p := &password{c: u.Cloud, job: j, store: store.CloudID}
		versions, err := p.versions(ctx)
		if err != nil {
			return err
		}
		v, _ := last(versions)
		if !v.ours || !v.live || !v.enabled || v.password != passwordTags(i.Tags)[user.Name] {
			continue
		}
		reveal := func(ctx context.Context) (vault.Secret, error) { return p.reveal(ctx, v) }
		if err := u.userAs(ctx, j, i.ID, user.IsAdmin, false, reveal); err != nil {
			return err
		}
	}
	return nil
}

// check fails unless the copy can have all that the old instance has.
func (u upgradedCopy) check(ctx context.Context, i *rdb.Instance) error {
	old, err := u.resources().PostgresReady(ctx, nameOfInstance(u.old), u.old.ID)
	if err != nil {
		return err
	}
	had, err := u.contents(ctx, old)
	if err != nil {
		return err
	}
	has, err := u.contents(ctx, i)
	if err != nil {
		return err
	}

	lacks := slices.DeleteFunc(had, func(part string) bool { return slices.Contains(has, part) })
	switch {
	case len(old.Endpoints) > 0:
		return fmt.Errorf("%s has got another endpoint, so its copy may lack writes", nameOfInstance(old))
	case !u.is(i):
		return fmt.Errorf("%s lacks the tags or the engine of the upgraded copy", nameOfInstance(i))
	case len(lacks) > 0:
		return fmt.Errorf("the upgraded copy, %s, lacks %s", nameOfInstance(i), strings.Join(lacks, ", "))
	}
	return nil
}

// contents names what an upgrade has to keep. Privileges are left out, because PostgreSQL 17 has one more.
func (u upgradedCopy) contents(ctx context.Context, i *rdb.Instance) (parts []string, err error) {
	databases, err := u.resources().ListDatabases(ctx, i.ID)
	if err != nil {
		return nil, err
	}
	for _, d := range databases {
		parts = append(parts, "the database "+d.Name)
	}
	users, err := u.resources().ListDatabaseUsers(ctx, i.ID)
	for _, user := range users {
		parts = append(parts, "the user "+user.Name)
	}
	if orZero(i.Encryption).Enabled {
		parts = append(parts, "encryption")
	}
	return parts, err
}
