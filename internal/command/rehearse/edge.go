package rehearse

import (
	"fmt"
	"time"

	"bastide/internal/ui"
)

// reportEdge prints what clients saw of a lost node, if the rehearsal measured that.
func (r *rehearser) reportEdge(v *ui.Verdict) {
	loss := r.play.EdgeLoss
	if loss == nil {
		return
	}
	loss.Speed = r.Speed
	loss.MeasuredTo = "proxy"
	failing := (time.Duration(loss.FailingMS) * time.Millisecond).Round(time.Second)
	note := "at real speed"
	if r.Speed != 1 {
		note = fmt.Sprintf("with health checks %g times as fast as real ones; leave out --speed for true figures", r.Speed)
	}
	r.UI.Result("edge",
		fmt.Sprintf(
			"loss of %s, which served %s\nclients:   %d, with one request a second each; "+
				"they keep an address for its TTL of %d s\n"+
				"failed:    %d of %d requests\nfor:       %s, %s\n"+
				"left out:  the way from the proxy to your pods, on which requests fail too; "+
				"see docs/https.md#when-a-node-dies", loss.Node, loss.Host, loss.Clients, loss.TTL, loss.Failed,
			loss.Requests, failing, note), loss)
	if v.Passed {
		v.Sentence += fmt.Sprintf(": %d requests failed to reach the proxy, for %s; "+
			"the way from there to your pods is not measured", loss.Failed, failing)
	}
}
