package scaleway

import (
	"context"
	"io"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// findInstance returns the estate's database instance, or nil.
func findInstance(ctx context.Context, c *Cloud) (*rdb.Instance, error) {
	all, err := c.resources().ListPostgres(ctx, c.markTags())
	step := blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(c.estate.Name))
	all = slices.DeleteFunc(all, func(i *rdb.Instance) bool {
		return !c.marked(i.Tags) || stepOf(i.Tags) != step || api.Leaving(string(i.Status))
	})
	if err != nil || len(all) == 0 {
		return nil, err
	}

	older := func(x, y *rdb.Instance) int { return orZero(x.CreatedAt).Compare(orZero(y.CreatedAt)) }
	return slices.MinFunc(all, older), nil
}

// DatabaseCertificate returns the certificate of the estate's database instance as PEM. It is empty until the instance
// has started.
func DatabaseCertificate(ctx context.Context, c *Cloud) (string, error) {
	i, err := findInstance(ctx, c)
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
