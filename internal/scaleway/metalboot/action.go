package metalboot

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// mostActions is how often Scaleway may take one action. Each reboot that arrives begins the boot again.
const mostActions = 2

// ErrNotDone is an action that Scaleway refuses or ignores.
var ErrNotDone = errors.New("the action is not carried out")

// BringMetal sends an action to a server at rest, and once more if that shows no effect: an answer may
// have been lost.
func (c *Client) BringMetal(ctx context.Context, s *baremetal.Server, to string, done func(*baremetal.Server) bool,
	act func(context.Context, *baremetal.Server) error,
) (*baremetal.Server, error) {
	var again resources.Pacing
	var sent int
	var moved time.Time // when the server was last asked, or not at rest
	wait := api.Wait{What: "the server " + s.Name, To: to, Limit: resources.ForServer}
	notDone := func(why string, err error) error {
		return outcome.Fail(wait.What+" did not "+to, why, "look at it in the Scaleway console; then run the command again").
			Because(errors.Join(ErrNotDone, err))
	}
	return api.Until(ctx, c.Caller, wait,
		func(ctx context.Context) (*baremetal.Server, error) {
			still := time.Since(moved)
			s, err := c.resources.ReadMetal(s.ID)(ctx)
			switch {
			case err != nil || done(s):
				return s, err
			case s.Status != baremetal.ServerStatusReady && s.Status != baremetal.ServerStatusStopped:
				moved = time.Now()
				return s, nil
			case sent == mostActions && still > 24*c.Pace.Settle:
				return s, notDone("Scaleway was asked twice, without any effect", nil)
			case sent == mostActions || !again.Due(c.Pace.Settle):
				return s, nil
			}
			switch err := act(ctx, s); {
			case err == nil || (api.Uncertain(err) && api.StatusOf(err) == 0): // taken, or its answer is lost
				sent = sent + 1
				moved = time.Now()
			case api.Passing(err):
			case declined(err):
				return s, notDone("Scaleway refuses: "+strings.TrimPrefix(err.Error(), "scaleway-sdk-go: "), err)
			default:
				return s, err
			}
			return s, nil
		},
		func(s *baremetal.Server) api.Verdict {
			v := resources.Verdict(s.Status)
			v.Done = done(s)
			return v
		})
}

// declined says that Scaleway refuses a call because of the server or the request, and not because of the caller.
func declined(err error) bool {
	var invalid *scw.InvalidArgumentsError
	return errors.As(err, &invalid) || errors.As(err, new(*scw.PreconditionFailedError)) ||
		slices.Contains([]int{http.StatusBadRequest, http.StatusConflict, http.StatusPreconditionFailed,
			http.StatusUnprocessableEntity}, api.StatusOf(err))
}
