package scaleway

import (
	"context"
	"math"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
	"bastide/internal/vault"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// alone finds the ID of a step, and makes changes of databases wait for each other: an
// instance refuses a change while it is busy with another one.
func (c *Cloud) alone(ctx context.Context, j job, step string) (id string, release func(), err error) {
	if id, err = j.id(step); err != nil {
		return "", nil, err
	}
	select {
	case c.oneDatabase <- struct{}{}:
		return id, func() { <-c.oneDatabase }, nil
	case <-ctx.Done():
		return "", nil, ctx.Err()
	}
}

// applyPostgres makes the instance with its one endpoint in the private network
// and brings it to what is wanted, one change at a time. The password that it is
// made with is thrown away: the step of its first user sets the one that is kept.
func (c *Cloud) applyPostgres(ctx context.Context, j job, want blueprint.Postgres) (plan.Observed, error) {
	network, release, err := c.alone(ctx, j, want.Network)
	if err != nil {
		return plan.Observed{}, err
	}
	defer release()
	thrownAway := vault.NewPassword()
	i, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForPostgres,
		claimed(c, j.step, stepTag(j.step), func(ctx context.Context, tags []string) ([]*rdb.Instance, error) {
			all, err := c.resources().ListPostgres(ctx, tags)
			seen, _ := j.known.Get(j.step.ID)
			return slices.DeleteFunc(all, func(i *rdb.Instance) bool { // all but the plan's, or one that this step has created
				other := i.ID != seen.CloudID && (seen.CloudID != "" || len(passwordTags(i.Tags)) > 0)
				return other || i.Status == rdb.InstanceStatusDeleting
			}), err
		}, func(v *rdb.Instance) []string { return v.Tags }),
		func(ctx context.Context) (*rdb.Instance, error) {
			return c.createPostgres(ctx, j, want, network, thrownAway)
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if i, err = c.postgresAtRest(ctx, j.name(), i.ID, fresh, want); err != nil {
		return plan.Observed{}, err
	}
	if i, err = (engineUpgrade{c, j, want, network}).apply(ctx, i); err != nil {
		return plan.Observed{}, err
	}
	if i, err = c.changePostgres(ctx, j, i, want, network); err != nil {
		return plan.Observed{}, err
	}
	want.Address = addressOfPostgres(i, network)
	return j.done(i.ID, "", string(i.Status), want), nil
}

// addressOfPostgres is that of the instance's endpoint in a private network, if it has one.
func addressOfPostgres(i *rdb.Instance, network string) netip.AddrPort {
	inside, _ := within(i, network)
	if inside == nil || inside.IP == nil || inside.Port > math.MaxUint16 {
		return netip.AddrPort{}
	}
	at, _ := netip.AddrFromSlice(*inside.IP)
	return netip.AddrPortFrom(at.Unmap(), uint16(inside.Port))
}

func (c *Cloud) createPostgres(
	ctx context.Context, j job, want blueprint.Postgres, network string, password vault.Secret,
) (*rdb.Instance, error) {
	var encryption *rdb.EncryptionAtRest
	if want.Encrypted {
		encryption = &rdb.EncryptionAtRest{Enabled: true}
	}
	i, err := c.databases.CreateInstance(&rdb.CreateInstanceRequest{Region: c.Region, ProjectID: &c.Project, Name: want.Name,
		Tags: c.tags(j.step), Engine: want.NewEngine(), NodeType: want.Type, IsHaCluster: want.HighAvailability,
		DisableBackup: want.Backup.Disabled, UserName: want.FirstUser, Password: password.Reveal(),
		VolumeType: volumeType(want.IOPS), VolumeSize: scw.Size(want.Size),
		Encryption: encryption, InitEndpoints: []*rdb.EndpointSpec{privateEndpoint(network)}}, scw.WithContext(ctx))
	return i, withhold(err, password)
}

// privateEndpoint asks for an address of IPAM's choice: an address of one's own
// is in no route and in no DNS.
func privateEndpoint(network string) *rdb.EndpointSpec {
	return &rdb.EndpointSpec{PrivateNetwork: &rdb.EndpointSpecPrivateNetwork{PrivateNetworkID: network,
		IpamConfig: &rdb.EndpointSpecPrivateNetworkIpamConfig{}}}
}

// postgresAtRest also ends with an instance whose volume is full when what is
// wanted is a larger one.
func (c *Cloud) postgresAtRest(ctx context.Context, name, id string, fresh bool, want blueprint.Postgres) (*rdb.Instance, error) {
	return api.Until(ctx, c.Caller, api.Wait{What: name, To: "become ready", Limit: resources.ForPostgres, Fresh: fresh},
		c.resources().ReadPostgres(id),
		func(i *rdb.Instance) api.Verdict {
			v := resources.PostgresVerdict(i)
			if cured(i, want) {
				v.Done, v.Failed = true, ""
			}
			return v
		})
}

// cured says that an instance has a full volume and is to get a larger one.
func cured(i *rdb.Instance, want blueprint.Postgres) bool {
	return i.Status == rdb.InstanceStatusDiskFull && estate.Size(resources.SizeOf(i)) < want.Size
}

// volumeType is Scaleway's name for block storage of a speed.
func volumeType(iops int) rdb.VolumeType {
	if iops == 15000 {
		return rdb.VolumeTypeSbs15k
	}
	return rdb.VolumeTypeSbs5k
}

func iopsOfPostgres(i *rdb.Instance) int {
	if i.Volume == nil {
		return 0
	}
	switch i.Volume.Type {
	case rdb.VolumeTypeSbs5k:
		return 5000
	case rdb.VolumeTypeSbs15k:
		return 15000
	}
	return 0 // on the node's own disk
}

func backupOf(i *rdb.Instance) blueprint.BackupSchedule {
	b := i.BackupSchedule
	if b == nil || b.Disabled {
		return blueprint.BackupSchedule{Disabled: true}
	}
	return blueprint.BackupSchedule{EveryHours: int(b.Frequency), KeepDays: int(b.Retention)}
}

// within is the instance's endpoint in a private network, and outside are all
// others: public ones, and those in a network that is not the estate's.
func within(i *rdb.Instance, network string) (inside *rdb.Endpoint, outside []*rdb.Endpoint) {
	all := i.Endpoints
	if len(all) == 0 && i.Endpoint != nil {
		all = []*rdb.Endpoint{i.Endpoint}
	}
	for _, e := range all {
		switch {
		case e == nil:
		case e.PrivateNetwork != nil && e.PrivateNetwork.PrivateNetworkID == network:
			inside = e
		default:
			outside = append(outside, e)
		}
	}
	return inside, outside
}

var postgresHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) error {
		return f.optional("the project's managed databases", c.estate.Services.Postgres != nil, c.findPostgres(ctx, f))
	},
	claim:   (*reader).postgres,
	apply:   applying((*Cloud).applyPostgres),
	remove:  (*Cloud).removePostgres,
	command: deleteInRegion("rdb", "instance"),
}
