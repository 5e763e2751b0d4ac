package scaleway

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// findInstance returns the estate's database instance, or nil if it has none. It refuses if that is unclear, or if an
// upgrade has parked the endpoint: the upgraded copy would lack what is changed now.
func findInstance(ctx context.Context, c *Cloud) (*rdb.Instance, error) {
	f := &found{}
	i, err := f.readInstance(ctx, c)
	if f.upgrade == parked {
		return nil, outcome.Refuse("the database of "+c.estate.Name+" cannot be used", WhyParked,
			// A restore point stores this text, so it must not have a command that loses writes after the upgrade.
			endUpgrade().And(advice.Sayf("if up is blocked, see `%s`", advice.Bastide("status", advice.Env))))
	}
	return i, err
}

func (f *found) readInstance(ctx context.Context, c *Cloud) (*rdb.Instance, error) {
	err := api.All(ctx,
		into(&f.instances, func(ctx context.Context) ([]*rdb.Instance, error) {
			return c.resources().ListPostgres(ctx, nil)
		}),
		func(ctx context.Context) error { return networkHandler.list(c, ctx, f) },
		func(ctx context.Context) error {
			// Without Secret Manager, the choice refuses more often. That is no reason to take no dump.
			ctx = api.Optional(ctx)
			f.secrets, _ = c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{Tags: c.markTags()})
			_ = c.findPasswords(ctx, f)
			return nil
		})
	if err != nil {
		return nil, err
	}

	i, unclear, err := chooseDatabase(ctx, c, f)
	if err != nil {
		return nil, err
	}
	if unclear != nil {
		return nil, outcome.Refuse("cannot tell which instance is the database of "+c.estate.Name, unclear.why, unclear.fix)
	}
	return i, nil
}

// setDatabaseCopiesAside leaves only the estate's database among the instances with its tags, and those that are empty
// or on their way out.
func (f *found) setDatabaseCopiesAside(ctx context.Context, c *Cloud) error {
	chosen, unclear, err := chooseDatabase(ctx, c, f)
	if err != nil {
		return err
	}
	if unclear != nil {
		f.copies.doubts[databaseStepOf(c).ID] = *unclear
	}

	f.databases = slices.DeleteFunc(f.databases, func(i *postgresFound) bool {
		switch {
		case i.Instance == chosen:
			err = i.unread
			return false
		case api.Leaving(string(i.Status)):
			return chosen != nil || unclear != nil
		case chosen != nil && i.isBlank() && !orZero(i.CreatedAt).Before(orZero(chosen.CreatedAt)):
			return false
		}
		f.copies.items = append(f.copies.items, databaseCopy(c, f, i.Instance, chosen))
		return true
	})
	for _, holder := range holdersAmong(c, f.instances) {
		f.copies.items = append(f.copies.items, holderItem(c, f, holder, chosen))
	}
	f.copies.items = append(f.copies.items, leftCopies(c, f)...)
	return err
}

// findDumpedEngine reads the engine for an instance that replaces a lost one. Scaleway does not say that it loads a
// dump into another version, and a load that fails can cost the dump.
func (f *found) findDumpedEngine(ctx context.Context, c *Cloud) error {
	p := c.estate.Services.Postgres
	stays := func(i *postgresFound) bool { return !api.Leaving(string(i.Status)) }
	if p == nil || p.Engine != "" || slices.ContainsFunc(f.databases, stays) {
		return nil
	}
	return c.partial.read(ctx, Databases, func(ctx context.Context) error {
		last, err := DatabaseBackups{c}.lastSource(ctx)
		if err != nil {
			return err
		}
		f.dumpedEngine = last.engine
		return nil
	})
}

// isBlank reports whether nobody has got a password or a database on an instance. A lost answer can leave one.
func (i *postgresFound) isBlank() bool {
	hasDatabase := slices.ContainsFunc(i.databases, func(d *rdb.Database) bool { return d.Name != ofInstance })
	return i.Status == rdb.InstanceStatusReady && i.unread == nil && !i.closed && !hasDatabase &&
		len(passwordTags(i.Tags)) == 0
}

// specInNetwork is postgresSpec with the estate's network, if the instance has an endpoint there.
func specInNetwork(c *Cloud, f *found, i *rdb.Instance) blueprint.Postgres {
	spec := postgresSpec(i)
	for _, n := range f.networks {
		if inside, _ := within(i, n.ID); inside != nil && c.marked(n.Tags) {
			spec.Network = stepOf(n.Tags)
		}
	}
	return spec
}

// databaseItem describes an instance that is not the database.
func databaseItem(c *Cloud, f *found, i *rdb.Instance) Item {
	return Item{Kind: blueprint.KindPostgres, Step: databaseStepOf(c).ID, Name: i.Name, CloudID: i.ID, tags: i.Tags,
		Created: orZero(i.CreatedAt), Spec: specInNetwork(c, f, i)}
}

func databaseCopy(c *Cloud, f *found, i, chosen *rdb.Instance) Item {
	it := databaseItem(c, f, i)
	more := ""
	if public := endpointsOf(i, func(e *rdb.Endpoint) bool { return e.PrivateNetwork == nil }); len(public) > 0 {
		more += "; it has a public endpoint, " + strings.Join(public, " and ") + ", and may accept the estate's passwords"
	}
	name := called(string(it.Kind), it.Name, it.CloudID, it.Zone)
	awaited := func(holder *rdb.Instance) bool {
		return parks(holder, chosen) && tagged(i.Tags, tagUpgrade) == holder.ID
	}
	switch {
	case chosen == nil:
	case slices.ContainsFunc(f.instances, awaited):
		it.todo = "the " + name + " is the copy of an unfinished upgrade, which the next up can make the database" + more
		return it
	case upgradedFrom(chosen) == i.ID:
		remove := advice.Command{"scw", "rdb", "instance", "delete", i.ID, "region=" + string(i.Region)}
		it.spare = spareCopy{what: "the former instance of an upgrade", remove: remove.String()}
		it.todo = fmt.Sprintf("the %s is the former instance, with %s; it costs %s euros a month%s; when you have "+
			"checked the upgraded data and taken a restore point, delete it with `%s`", name, i.Engine,
			price.Monthly(it.Spec).Euros(2), more, remove)
		return it
	case upgradedFrom(i) == chosen.ID:
		more += "; it is the upgraded instance, and may have writes that the database lacks"
	case orZero(i.CreatedAt).Before(orZero(chosen.CreatedAt)):
		more += "; it may have writes that the database lacks, such as those during an upgrade"
	}
	it.todo = it.copyLine(c, more)
	return it
}

// DatabaseCertificate returns the certificate of the estate's database instance as PEM. It is empty until the instance
// has started.
func DatabaseCertificate(ctx context.Context, c *Cloud) (string, error) {
	i, err := new(found).readInstance(ctx, c)
	if i == nil || i.Status == rdb.InstanceStatusProvisioning || i.Status == rdb.InstanceStatusInitializing {
		return "", err
	}

	var file *scw.File
	err = c.Steady(ctx, resources.ForPostgres, func(ctx context.Context) (err error) {
		request := &rdb.GetInstanceCertificateRequest{Region: c.Region, InstanceID: i.ID}
		file, err = c.databases.GetInstanceCertificate(request, scw.WithContext(ctx))
		return err
	})
	if err != nil {
		return "", c.CannotTell("could not read the certificate of "+i.Name, err)
	}

	certificate, err := io.ReadAll(file.Content)
	return string(certificate), err
}
