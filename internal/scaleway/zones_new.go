package scaleway

import (
	"errors"
	"net/http"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/scw"
)

// zonesWith are the zones of a region that can have a product. The SDK's list for the product lags behind in a new
// region, so all zones count there.
func zonesWith(region scw.Region, listed []scw.Zone) []scw.Zone {
	return slices.DeleteFunc(slices.Clone(scw.AllZones), func(z scw.Zone) bool {
		name := string(z)
		return estate.RegionOf(name) != string(region) || (estate.KnownZone(name) && !slices.Contains(listed, z))
	})
}

// unlessUnsold drops the error of a listing if it says that a new zone, which the file does not use, lacks the
// product. The estate can have nothing of it there.
func unlessUnsold(e *estate.Estate, zone scw.Zone, err error) error {
	if err == nil || estate.KnownZone(string(zone)) || slices.Contains(e.NodeZones(), string(zone)) {
		return err
	}
	r, answered := errors.AsType[*scw.ResponseError](err)
	if api.NotFound(err) || (answered && r.StatusCode == http.StatusNotImplemented) {
		return nil
	}
	return err
}
