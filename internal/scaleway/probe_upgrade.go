package scaleway

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// HolderSpec is what a holder buys.
func HolderSpec(name string) blueprint.Postgres {
	return blueprint.Postgres{Name: name, Type: holderType, Size: estate.Size(holderSize), IOPS: 5000,
		Backup: blueprint.BackupSchedule{Disabled: true}}
}

// ProbeHolder is an empty instance without an endpoint, on which a probe tries the calls of an upgrade. A teardown
// deletes it as a holder, and also its upgraded copy, which inherits the tags.
type ProbeHolder struct {
	upgrade  engineUpgrade
	instance *rdb.Instance
}

// NewProbeHolder creates one with the second newest engine, because the newest cannot be upgraded.
func NewProbeHolder(ctx context.Context, c *Cloud) (ProbeHolder, error) {
	offered, err := c.Offers().PostgresEngines(ctx)
	if err != nil {
		return ProbeHolder{}, err
	}
	var older, newest string
	for _, e := range offered {
		switch {
		case e.Ended:
		case newest == "" || isNewer(e.Name, newest):
			older, newest = newest, e.Name
		case older == "" || isNewer(e.Name, older):
			older = e.Name
		}
	}
	if older == "" {
		return ProbeHolder{}, errors.New("the region offers fewer than two versions of PostgreSQL")
	}

	u := engineUpgrade{Cloud: c, want: blueprint.Postgres{Name: databaseStepOf(c).Name, Engine: older}}
	i, err := u.createHolder(ctx)
	return ProbeHolder{u, i}, err
}

// ProbeCopy is what Scaleway made of an upgrade.
type ProbeCopy struct {
	From, Wanted, Engine string
	Tagged               bool // it has inherited the tags
}

// Upgrade lets Scaleway upgrade a copy, and returns when that is ready.
func (h ProbeHolder) Upgrade(ctx context.Context) (made ProbeCopy, err error) {
	if len(h.instance.UpgradableVersion) == 0 {
		return made, fmt.Errorf("no upgrade of %s is offered", h.instance.Engine)
	}
	u := upgradedCopy{engineUpgrade: h.upgrade, old: h.instance}
	u.want.Engine = orZero(h.instance.UpgradableVersion[0]).Name
	find := func(ctx context.Context) (*rdb.Instance, bool, error) {
		all, err := u.holders(ctx)
		if at := slices.IndexFunc(all, func(i *rdb.Instance) bool { return i.Engine == u.want.Engine }); at >= 0 {
			return all[at], true, err
		}
		return nil, false, err
	}
	i, fresh, err := api.EnsureNew(ctx, u.Caller, resources.ForPostgres, find, u.request)
	if err != nil {
		return made, err
	}

	wait := api.Wait{What: nameOfInstance(i), To: "get " + u.want.Engine, Limit: resources.ForPostgres, Fresh: fresh}
	ready, err := api.Until(ctx, u.Caller, wait, u.resources().ReadPostgres(i.ID), resources.PostgresVerdict)
	if err == nil {
		i = ready
	}
	made = ProbeCopy{From: h.instance.Engine, Wanted: u.want.Engine, Engine: i.Engine, Tagged: isHolderOf(u.Cloud, i)}
	if !made.Tagged { // no teardown would find it, so an interruption must not stop this
		it := Item{Kind: blueprint.KindPostgres, Name: i.Name, CloudID: i.ID}
		err = errors.Join(err, u.Delete(context.WithoutCancel(ctx), Removal{Item: it}))
	}
	return made, err
}

// ProbeMove is a private endpoint before and after a move.
type ProbeMove struct {
	SameAddress, SameID bool
}

// TakeEndpoint moves the private endpoint of an instance to the holder, where it stays.
func (h ProbeHolder) TakeEndpoint(ctx context.Context, instanceID string) (ProbeMove, error) {
	u := h.upgrade
	from, err := u.resources().PostgresReady(ctx, "the database instance "+instanceID, instanceID)
	if err != nil {
		return ProbeMove{}, err
	}
	if _, err := u.move(ctx, from, h.instance); err != nil {
		return ProbeMove{}, err
	}
	to, err := u.resources().PostgresReady(ctx, nameOfInstance(h.instance), h.instance.ID)
	if err != nil {
		return ProbeMove{}, err
	}
	return ProbeMove{SameAddress: privateAddress(from) == privateAddress(to),
		SameID: privateEndpointOf(from).ID == privateEndpointOf(to).ID}, nil
}
