package source

import (
	"bytes"
	"net/http"
	"strings"
	"sync"

	"bastide/internal/outcome"
)

// A simulated region plays all repositories. What it sends may be a stand-in, or packed in another way
// than the publisher's. So it is never pinned or cached, and only a command that runs in that region uses it.

// regionHeader is in each answer of a simulated region. It has the address of the region's API.
const regionHeader = "Bastide-Region"

// standInMark is among the first bytes of each stand-in.
const standInMark = "stand-in of bastide's simulated region"

func isStandIn(archive []byte) bool {
	return bytes.Contains(archive[:min(len(archive), 2*len(standInMark))], []byte(standInMark))
}

// lent has the archives that this process got from a simulated region, by their places.
var lent sync.Map

// noteRegion remembers that an answer is from a simulated region. It refuses one in which the command does not run.
func (d *client) noteRegion(h http.Header) error {
	region := h.Get(regionHeader)
	if region == "" {
		return nil
	}
	if api, _ := d.LookupEnv("SCW_API_URL"); strings.TrimRight(api, "/") != region {
		return outcome.Refuse("the charts of a simulated region are only for that region",
			Variable+" leads to the region at "+region+", and SCW_API_URL does not", "unset "+Variable).Because(ErrUnavailable)
	}
	d.simulated = true
	return nil
}

// lend keeps an archive of the region for this process.
func (d *client) lend(dir string, c Chart, archive []byte) {
	if isStandIn(archive) && d.Notice != nil {
		d.Notice("the simulated region lacks " + c.String() + " and sends a stand-in, which checks no values and is not for a real cluster")
	}
	lent.Store(place{dir, c}, archive)
}

// refuseStandIn is the error for a stand-in that somebody took out of its region.
func (c Chart) refuseStandIn(where, do string) error {
	return outcome.Refuse(c.String()+" "+where+" is a stand-in", "it comes from a simulated region, and works only there", do)
}
