package source

import (
	"bytes"
	"fmt"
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
		d.notify(d.pending)
		d.pending = ""
		return nil
	}
	if api, _ := d.LookupEnv("SCW_API_URL"); strings.TrimRight(api, "/") != region {
		return outcome.Refuse("the charts of a simulated region are only for that region",
			Variable+" leads to the region at "+region+", and SCW_API_URL does not", "unset "+Variable).Because(ErrUnavailable)
	}
	d.simulated = true
	return nil
}

// announce says that a download begins. With a mirror, the notice waits for the first answer, because a simulated
// region downloads nothing.
func (d *client) announce(c Chart) {
	text := "downloading " + c.String()
	if c.Name != "" {
		text += " from " + c.Repository
	}
	if d.mirror != "" {
		d.pending = text + ", through the mirror " + d.mirror
		return
	}
	d.notify(text)
}

// announceStandIns says in one line what the simulated region has replaced.
func (d *client) announceStandIns(charts []Chart) {
	if len(charts) == 1 {
		d.notify("the simulated region has a stand-in for " + charts[0].String())
	} else if len(charts) > 1 {
		d.notify(fmt.Sprintf("the simulated region has stand-ins for %d charts and manifests", len(charts)))
	}
}

func (d *client) notify(text string) {
	if d.Notice != nil && text != "" {
		d.Notice(text)
	}
}

// refuseStandIn is the error for a stand-in that somebody took out of its region.
func (c Chart) refuseStandIn(where, do string) error {
	return outcome.Refuse(c.String()+" "+where+" is a stand-in",
		"it comes from a simulated region, and works only there", do)
}
