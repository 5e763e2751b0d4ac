package scaleway

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
	"bastide/internal/vault"
)

// ErrDatabaseReaddressed is among the causes of a failed upgrade if the database is back at another address.
var ErrDatabaseReaddressed = errors.New("the database has a new address")

// ErrDatabaseCutOff is among the causes of an upgrade that has ended while the holder may have the endpoint.
var ErrDatabaseCutOff = errors.New("the database may have no endpoint")

const (
	holderType = "DB-DEV-S"
	holderSize = 10 * scw.GB
)

// engineUpgrade gives the database a newer engine. Scaleway upgrades a copy, which lacks all later writes. So:
//
//  1. the endpoint moves to a new holder, and the instance restarts, which stops every client;
//  2. Scaleway makes the copy, and bastide configures and checks it;
//  3. the endpoint moves to the copy. This call is the commit; before it, a failure moves the endpoint back;
//  4. the instance with the endpoint is tagged, and the holder is deleted.
//
// The former instance keeps its data, and is never deleted.
type engineUpgrade struct {
	*Cloud
	job     job
	want    blueprint.Postgres
	network string
}

// apply does what the plan has shown: it begins, continues or undoes an upgrade. It returns the database afterwards.
func (u engineUpgrade) apply(ctx context.Context, i *rdb.Instance) (*rdb.Instance, error) {
	seen, _ := u.job.known.Get(u.job.step.ID)
	planned, _ := seen.Spec.(blueprint.Postgres)
	due := isNewer(u.want.Engine, planned.Engine) && isNewer(u.want.Engine, i.Engine)
	state := upgradeState(seen.Status)
	if !due && state != holderLeft && state != parked {
		return i, nil
	}

	holders, err := u.holders(ctx)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(holders, func(h *rdb.Instance) bool { return parks(h, i) })
	switch {
	case at >= 0 && hasPrivateEndpoint(i):
		return nil, u.secondEndpoint(i)
	case at >= 0 && due:
		return u.proceed(ctx, i, holders[at])
	case at >= 0:
		if err := u.undo(ctx, i, holders[at]); err != nil {
			return nil, u.stillParked(err, i, holders[at])
		}
		return u.finish(ctx, i.ID)
	case state == parked && !hasPrivateEndpoint(i):
		return nil, u.unfinished(errors.New("the endpoint has moved since the plan"))
	case len(holders) > 0:
		if planned.Network == "" { // a person has handed over an instance without an endpoint
			if _, err := u.alter(ctx, u.job.name(), i.ID, u.insideOpen(u.network)); err != nil {
				return nil, err
			}
		}
		if i, err = u.finish(ctx, i.ID); err != nil {
			return nil, err
		}
	}
	if !due {
		return i, nil
	}
	return u.begin(ctx, i)
}

func (u engineUpgrade) holders(ctx context.Context) ([]*rdb.Instance, error) {
	all, err := u.resources().ListPostgres(ctx, []string{tagHolderOf + u.estate.Name})
	return holdersAmong(u.Cloud, all), err
}

// begin first closes all other ways in, and gives the database a volume that Scaleway can upgrade.
func (u engineUpgrade) begin(ctx context.Context, old *rdb.Instance) (*rdb.Instance, error) {
	before := postgresSpec(old)
	before.Name = u.want.Name
	before.Size = u.want.Size
	before.IOPS = u.want.IOPS
	old, err := u.changePostgres(ctx, u.job, old, before, u.network)
	if err != nil {
		return nil, err
	}
	holder, err := u.createHolder(ctx, tagHolds+old.ID, tagFormerAddress+privateAddress(old))
	if err != nil {
		return nil, u.Failed("could not create the empty instance for the upgrade; the database still serves", err)
	}

	if refused, err := u.move(ctx, old, holder); refused {
		return nil, u.giveUp(ctx, old, holder, err)
	} else if err != nil {
		return nil, u.unfinished(err)
	}
	return u.proceed(ctx, u.reread(ctx, old), u.reread(ctx, holder))
}

// reread returns the earlier reading if it fails, because only advice depends on the newer one.
func (u engineUpgrade) reread(ctx context.Context, i *rdb.Instance) *rdb.Instance {
	if now, err := u.resources().ReadPostgres(i.ID)(ctx); err == nil {
		return now
	}
	return i
}

// createHolder returns the holder when it is ready, and has no endpoint.
func (u engineUpgrade) createHolder(ctx context.Context, moreTags ...string) (*rdb.Instance, error) {
	// The name tells this holder from an earlier one that a listing still shows.
	name := u.want.Name + "-holder-" + strings.ToLower(rand.Text()[:6])
	tags := slices.Concat([]string{tagHolderOf + u.estate.Name}, moreTags, u.extraTags)
	thrownAway := vault.NewPassword()
	holder, err := api.Ensure(ctx, u.Caller, resources.ForPostgres,
		func(ctx context.Context) (*rdb.Instance, bool, error) {
			all, err := u.holders(ctx)
			if at := slices.IndexFunc(all, func(h *rdb.Instance) bool { return h.Name == name }); at >= 0 {
				return all[at], true, err
			}
			return nil, false, err
		},
		func(ctx context.Context) (*rdb.Instance, error) {
			i, err := u.databases.CreateInstance(&rdb.CreateInstanceRequest{Region: u.Region, ProjectID: &u.Project,
				Name: name, Tags: tags, Engine: u.want.Engine, NodeType: holderType, DisableBackup: true,
				UserName: "holder", Password: thrownAway.Reveal(), VolumeType: rdb.VolumeTypeSbs5k,
				VolumeSize: holderSize}, scw.WithContext(ctx))
			return i, withhold(err, thrownAway)
		})
	if err != nil {
		return nil, err
	}
	if _, err := u.postgresAtRest(ctx, nameOfInstance(holder), holder.ID, true, blueprint.Postgres{}); err != nil {
		return nil, err
	}
	return u.alter(ctx, nameOfInstance(holder), holder.ID, u.outsideClosed(u.network))
}

// proceed goes on from a parked endpoint.
func (u engineUpgrade) proceed(ctx context.Context, old, holder *rdb.Instance) (*rdb.Instance, error) {
	upgraded, err := upgradedCopy{u, old, holder}.prepare(ctx)
	if err != nil {
		return nil, u.giveUp(ctx, old, holder, err)
	}

	if refused, err := u.move(ctx, holder, upgraded); refused {
		return nil, u.giveUp(ctx, old, holder, err)
	} else if err != nil { // the commit may yet take effect, so there is no way back
		return nil, u.unfinished(err)
	}
	return u.finish(ctx, upgraded.ID)
}

// move passes the private endpoint on, and waits until both instances show that. refused says that Scaleway has
// accepted no request, so that nothing can move later.
func (u engineUpgrade) move(ctx context.Context, from, to *rdb.Instance) (refused bool, err error) {
	refused = true
	_, err = u.alter(ctx, nameOfInstance(to), to.ID, alteration{to: "get the endpoint", made: hasPrivateEndpoint,
		ask: func(ctx context.Context, _ *rdb.Instance) error {
			source, err := u.resources().PostgresReady(ctx, nameOfInstance(from), from.ID)
			if err != nil || !hasPrivateEndpoint(source) { // it may be on its way
				refused = refused && err != nil
				return err
			}
			err = errOf(u.databases.MigrateEndpoint(&rdb.MigrateEndpointRequest{Region: u.Region,
				EndpointID: privateEndpointOf(source).ID, InstanceID: to.ID}, scw.WithContext(ctx)))
			refused = refused && err != nil && !api.Uncertain(err) && ctx.Err() == nil
			return err
		}})
	if err != nil {
		return refused, err
	}

	wait := api.Wait{What: nameOfInstance(from), To: "lose the endpoint", Limit: resources.ForPostgres}
	_, err = api.Until(ctx, u.Caller, wait, u.resources().ReadPostgres(from.ID), func(i *rdb.Instance) api.Verdict {
		return api.Verdict{Done: !hasPrivateEndpoint(i), Status: string(i.Status)}
	})
	return false, err
}

// undo gives the former instance its endpoint back. It first lets any lag pass: after a killed commit, the endpoint
// has to stay on the copy, which may have new writes. move takes it only from the holder.
func (u engineUpgrade) undo(ctx context.Context, old, holder *rdb.Instance) error {
	if err := api.Sleep(ctx, u.Pace.Settle); err != nil {
		return err
	}
	_, err := u.move(ctx, holder, old)
	return err
}

// closeCopies removes the public endpoint that Scaleway gives to copies that have not become the database. A failure
// must not keep the database from serving, and each plan names a copy that still has one.
func (u engineUpgrade) closeCopies(ctx context.Context, database, holder *rdb.Instance) {
	all, _ := u.resources().ListPostgres(ctx, []string{tagUpgrade + holder.ID})
	for _, i := range all {
		isCopy := i.ID != database.ID && i.ID != tagged(holder.Tags, tagHolds)
		if !isCopy || tagged(i.Tags, tagUpgrade) != holder.ID || api.Leaving(string(i.Status)) {
			continue
		}
		_, _ = u.alter(ctx, nameOfInstance(i), i.ID, u.outsideClosed(u.network))
	}
}

// giveUp undoes an upgrade that has failed, and returns the step's error.
func (u engineUpgrade) giveUp(ctx context.Context, old, holder *rdb.Instance, cause error) error {
	if ctx.Err() != nil {
		return u.stillParked(cause, old, holder)
	}
	if err := u.undo(ctx, old, holder); err != nil {
		return u.stillParked(errors.Join(cause, err), old, holder)
	}
	back, err := u.finish(ctx, old.ID)
	if err != nil {
		return errors.Join(err, cause)
	}

	why := u.reason(cause)
	what := fmt.Sprintf("the database was not upgraded, and serves with %s and all its data", old.Engine)
	if now := privateAddress(back); now != tagged(holder.Tags, tagFormerAddress) {
		what += ", but at the new address " + now
		cause = errors.Join(cause, ErrDatabaseReaddressed)
	}
	return outcome.Fail(what, why, advice.Sayf("remove the cause, or write engine: %s in services.postgres; then run "+
		"`%s`. Its plan lists any copy that the attempt has left", old.Engine, advice.Up())).Because(cause)
}

// unfinished is the error if the endpoint's place is unknown. It may be on the copy, so only a new reading can tell
// whether it is safe to move it back.
func (u engineUpgrade) unfinished(cause error) error {
	return u.cutOff(cause, advice.Advice{})
}

// stillParked is the error if this run has not committed the upgrade.
func (u engineUpgrade) stillParked(cause error, old, holder *rdb.Instance) error {
	return u.cutOff(cause, unpark(old, holder))
}

func (u engineUpgrade) cutOff(cause error, byHand advice.Advice) error {
	byHand = byHand.Or(advice.Sayf("if up is blocked, `%s` says how to give the endpoint back",
		advice.Bastide("status", advice.Env)))
	return outcome.Fail("the upgrade of the database is unfinished, and clients may not reach it", u.reason(cause),
		endUpgrade().And(byHand)).Because(errors.Join(cause, ErrDatabaseCutOff))
}

func (u engineUpgrade) reason(cause error) string {
	if errors.Is(cause, context.Canceled) {
		return "the run was interrupted"
	}
	why, _ := outcome.Explain(u.Failed("", cause))
	return why
}

func (u engineUpgrade) secondEndpoint(old *rdb.Instance) error {
	remove := advice.Command{"scw", "rdb", "endpoint", "delete", privateEndpointOf(old).ID, "instance-id=" + old.ID,
		"region=" + string(u.Region)}
	return outcome.Fail("the upgrade of the database cannot go on",
		nameOfInstance(old)+" has got another endpoint, so an upgraded copy may lack writes",
		advice.Sayf("run `%s`, write engine: %s in services.postgres, and run `%s`; then raise the engine again",
			remove, old.Engine, advice.Up()))
}

// finish makes the instance with the endpoint recognisable without the holders, and deletes them. A holder that stays
// must not keep the new address and certificate from the applications; each plan lists it, and each run tries again.
func (u engineUpgrade) finish(ctx context.Context, id string) (*rdb.Instance, error) {
	holders, err := u.holders(ctx)
	if err != nil {
		return nil, err
	}
	i, err := u.resources().PostgresReady(ctx, u.job.name(), id)
	if err != nil {
		return nil, err
	}
	if !hasPrivateEndpoint(i) {
		return nil, u.unfinished(fmt.Errorf("the endpoint has left %s since the plan", nameOfInstance(i)))
	}

	what := fmt.Sprintf("the database serves with %s, but could not be tagged after the upgrade", i.Engine)
	i, err = u.retag(ctx, i, func(i *rdb.Instance) []string {
		tags := withTags(withoutTag(withoutTag(i.Tags, tagUpgrade), tagEndpoint), tagEndpoint+privateEndpointOf(i).ID)
		for _, holder := range holders {
			if former := tagged(holder.Tags, tagFormerAddress); former != privateAddress(i) {
				tags = withTags(tags, tagFormerAddress+former)
			}
		}
		return tags
	})
	if err != nil {
		return nil, outcome.Fail(what, u.reason(err), advice.Sayf("keep that engine in the file, and run `%s`",
			advice.Up())).Because(err)
	}
	for _, holder := range holders {
		u.closeCopies(ctx, i, holder)
		it := Item{Kind: blueprint.KindPostgres, Name: holder.Name, CloudID: holder.ID}
		if err := u.removePostgres(ctx, it); err != nil && ctx.Err() != nil {
			return nil, err
		}
	}
	return i, nil
}

func (u engineUpgrade) retag(
	ctx context.Context, i *rdb.Instance, wanted func(*rdb.Instance) []string,
) (*rdb.Instance, error) {
	return u.alter(ctx, nameOfInstance(i), i.ID, alteration{to: "take its tags",
		made: func(i *rdb.Instance) bool { return sameTags(i.Tags, wanted(i)) },
		ask: func(ctx context.Context, i *rdb.Instance) error {
			request := &rdb.UpdateInstanceRequest{Region: u.Region, InstanceID: i.ID, Tags: new(wanted(i))}
			return errOf(u.databases.UpdateInstance(request, scw.WithContext(ctx)))
		}})
}

func withoutTag(tags []string, key string) []string {
	return slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return strings.HasPrefix(tag, key) })
}

func nameOfInstance(i *rdb.Instance) string {
	return fmt.Sprintf("the database instance %s (%s)", i.Name, i.ID)
}
