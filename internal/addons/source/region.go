package source

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"bastide/internal/outcome"
)

// A simulated region answers for all chart repositories. What it sends may be a stand-in, or packed differently
// from the publisher's archive. So such an archive is never pinned or cached, and only a command that runs in that
// region uses it.

// regionHeader is in each answer of a simulated region. It has the address of the region's API.
const regionHeader = "Bastide-Region"

// standInMark is among the first bytes of each stand-in.
const standInMark = "stand-in of bastide's simulated region"

func isStandIn(archive []byte) bool {
	return bytes.Contains(archive[:min(len(archive), 2*len(standInMark))], []byte(standInMark))
}

// simulatedArchives holds the archives that this process got from a simulated region, in memory only.
var simulatedArchives sync.Map

// noteRegion records whether an answer is from a simulated region, and refuses it if the command does not run in
// that region. For any other answer, it prints the notice that announce held back.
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

// refuseStandIn returns the error for a stand-in that is used outside its simulated region.
func (c Chart) refuseStandIn(where, do string) error {
	return outcome.Refuse(c.String()+" "+where+" is a stand-in",
		"it comes from a simulated region, and works only there", do)
}
