package scaleway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// A server in standby is off, but keeps its hardware and is billed. A stopped one starts only if its type is in stock.
const (
	running = instance.ServerStateRunning
	stopped = instance.ServerStateStopped
	standby = instance.ServerStateStoppedInPlace
)

// applyPower starts or stops a server.
func (c *Cloud) applyPower(ctx context.Context, j job, want blueprint.Power) (plan.Observed, error) {
	server, err := j.id(want.Server)
	if err != nil {
		return plan.Observed{}, err
	}
	goal := running
	if want.State != string(running) {
		goal = stopped
	}
	seen, _ := j.known.Get(want.Server)
	if spec, _ := seen.Spec.(blueprint.Server); j.encrypted(spec.Volumes) {
		if err := c.noteKey(ctx, j.step.Node, server); err != nil { // before the first boot makes the key
			return plan.Observed{}, err
		}
	}
	s, err := c.power(ctx, j.step.Name, server, goal)
	if err != nil {
		return plan.Observed{}, err
	}
	return j.done(s.ID, string(c.Zone), string(s.State), want), nil
}

// power brings a server to a state, and waits for stock if a start needs that.
func (c *Cloud) power(ctx context.Context, name, id string, goal instance.ServerState) (s *instance.Server, err error) {
	err = api.AwaitStock(ctx, c.Caller, name, func(ctx context.Context) (_ string, err error) {
		s, err = switchPower(ctx, c, name, id, goal)
		return orZero(s).CommercialType, err
	})
	return s, err
}

// mostIdleStarts is how many starts Scaleway may accept without effect, before that counts as a shortage.
const mostIdleStarts = 3

// switchPower sends the action when the server rests in another state, and again if it still does after any lag is
// over: an action whose answer was lost may or may not have been taken.
func switchPower(ctx context.Context, c *Cloud, name, id string, goal instance.ServerState) (*instance.Server, error) {
	action, verb := actionFor(goal)
	var resend resources.Pacing
	accepted := 0
	return api.Until(ctx, c.Caller, api.Wait{What: "the server " + name, To: verb, Limit: resources.ForServer},
		func(ctx context.Context) (*instance.Server, error) {
			s, err := c.resources().ReadServer(id)(ctx)
			if err != nil || reached(s, goal) || !atRest(s) || !resend.Due(c.Pace.Settle) {
				return s, err
			}
			switch {
			case goal != running:
				err = requireUnprotected(verb, s)
			case s.State == stopped && accepted >= mostIdleStarts:
				err = staysOff(name, s)
			default:
				err = c.checkUserData(ctx, name, id)
			}
			if err != nil {
				return s, err
			}
			_, err = c.instances.ServerAction(&instance.ServerActionRequest{Zone: c.Zone, ServerID: id, Action: action},
				scw.WithContext(ctx))
			if err == nil {
				accepted++
			} else if !api.Passing(err) {
				return s, c.scarce(name, verb, s, c.raced(ctx, id, goal, err))
			}
			return s, nil
		},
		func(s *instance.Server) api.Verdict {
			v := api.Verdict{Done: reached(s, goal), Status: string(s.State)}
			if s.StateDetail != "" {
				v.Status += " (" + s.StateDetail + ")"
			}
			if s.State == instance.ServerStateLocked {
				v.Failed = "Scaleway locked it"
			}
			return v
		})
}

// staysOff is the shortage that Scaleway does not admit.
func staysOff(name string, s *instance.Server) error {
	return outcome.Fail("the server "+name+" did not start",
		fmt.Sprintf("Scaleway accepts its start and leaves it stopped, as it does if %s is out of stock in %s",
			s.CommercialType, s.Zone), api.Again).Because(&scw.OutOfStockError{Resource: s.CommercialType})
}

func actionFor(goal instance.ServerState) (action instance.ServerAction, verb string) {
	switch goal {
	case stopped:
		return instance.ServerActionPoweroff, "stop"
	case standby:
		return instance.ServerActionStopInPlace, "stop"
	}
	return instance.ServerActionPoweron, "start"
}

// reached accepts a stopped server for standby, because it would have to boot to get there.
func reached(s *instance.Server, goal instance.ServerState) bool {
	return s.State == goal || goal == standby && s.State == stopped
}

// raced forgives a refused action when the server has meanwhile left its state:
// the reading that led to the action was late.
func (c *Cloud) raced(ctx context.Context, id string, goal instance.ServerState, refusal error) error {
	s, err := c.resources().ReadServer(id)(ctx)
	if err == nil && (reached(s, goal) || !atRest(s)) {
		return nil
	}
	return refusal
}

// scarce names type and zone where what is refused is a machine to run on: with
// them a person can choose another.
func (c *Cloud) scarce(name, verb string, s *instance.Server, refusal error) error {
	if !noHardware(refusal) {
		return refusal
	}
	return c.Failed(fmt.Sprintf("the server %s (%s in %s) did not %s", name, s.CommercialType, s.Zone, verb), refusal)
}

// noHardware says that stock or quota is lacking, so that another type may work.
func noHardware(err error) bool {
	return api.OutOfStock(err) || errors.As(err, new(*scw.QuotasExceededError))
}

func atRest(s *instance.Server) bool {
	return s.State == running || s.State == stopped || s.State == standby
}

// checkUserData refuses to boot a server with foreign user data: Talos takes
// any content for its machine configuration and would parse a leftover script
// for ever instead of waiting for ours.
func (c *Cloud) checkUserData(ctx context.Context, name, id string) error {
	r, err := c.instances.GetServerUserData(&instance.GetServerUserDataRequest{Zone: c.Zone, ServerID: id, Key: "cloud-init"},
		scw.WithContext(ctx))
	// A key that is not set is answered with a bare 404; the server itself was
	// read just now.
	if api.StatusOf(err) == http.StatusNotFound || api.NotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	content, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if len(strings.TrimSpace(string(content))) == 0 {
		return nil
	}
	return outcome.Fail(fmt.Sprintf("the server %s was not started", name),
		fmt.Sprintf("it has %d bytes of cloud-init user data that bastide did not write, and Talos would use them as its configuration",
			len(content)),
		advice.Sayf("remove them: %s",
			advice.Command{"scw", "instance", "user-data", "delete", id, "key=cloud-init",
				"zone=" + string(c.Zone)}))
}

// powerSpec is a server's power in the blueprint's terms: what it is, or is on
// its way to be.
func (r refs) powerSpec(s *instance.Server) (spec blueprint.Power, settled bool, broken string) {
	spec = blueprint.Power{Server: r.step(s.ID), State: string(s.State)}
	switch s.State {
	case instance.ServerStateStarting:
		spec.State = string(running)
		return spec, false, ""
	case instance.ServerStateStopping:
		// A reboot passes through here as well; where it ends is seen by waiting.
		spec.State = string(stopped)
		return spec, false, ""
	case instance.ServerStateLocked:
		return spec, true, "Scaleway locked it"
	}
	return spec, true, ""
}
