package sim

import (
	"net/http"

	"bastide/internal/sim/api"
	"bastide/internal/sim/factory"
	"bastide/internal/sim/hardware"
)

// serveFactory starts the Image Factory on its own port.
func (r *Region) serveFactory(o Options, region *api.Region) error {
	made, err := factory.New(factory.Options{Dir: o.Dir, Clock: r.clock, Watch: factoryCalls{region}, Log: o.Log, Host: r.host})
	if err != nil {
		return err
	}
	r.factory = made
	r.parts = append(r.parts, made)
	r.Access.Factory, err = r.serveBeside(o, made)
	return err
}

// schematic asks the Image Factory, which is there before the first machine is.
func (r *Region) schematic(id string) (hardware.TalosImage, bool) { return r.factory.Content(id) }

// factoryCalls connects the Image Factory with the region's fault script and request log.
type factoryCalls struct{ *api.Region }

// Begin logs a call with the host factory.
func (c factoryCalls) Begin(req *http.Request, query string) func(factory.End) {
	end := c.Outside("factory", req.URL.Path, query, req)
	return func(e factory.End) {
		var effects []api.Effect
		if e.Made != "" {
			effects = append(effects, api.Effect{Verb: "created", Kind: "schematic", ID: e.Made})
		}
		end(e.Status, effects, e.Fault, e.Killed, "")
	}
}
