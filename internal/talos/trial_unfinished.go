package talos

import (
	"bytes"
	"context"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// A node that tries a configuration goes back only while its timer runs. Any other change stops the timer, until
// Talos 1.13 even a dry run, and a second try goes back to the first. So bastide sends nothing to such a node.

// onlyTries is what plan and status say of a node that tries a configuration.
const onlyTries = "running a configuration that it only tries, and undoes when the time is over"

// awaitEndOfTry waits until a node tries no configuration, and returns its configurations. If the try lasts longer than
// one of this run would, the node's timer may have been stopped, so bastide sends it the stored configuration again.
func (c *Cluster) awaitEndOfTry(ctx context.Context, s *reach.Session, n estate.Node) (reach.Texts, error) {
	have, err := s.Configurations(ctx)
	if err != nil || !have.Tried {
		return have, err
	}
	ended := func(ctx context.Context) (bool, error) {
		if have, err = s.Configurations(ctx); err == nil && !have.Tried {
			return true, nil
		}
		c.Reach.Note(n.Name, "an earlier run tried a change; waiting until it has undone that")
		return false, nil
	}
	stays := func(time.Duration) error {
		return outcome.Refuse(n.Name+" is not changed: it still runs a configuration that it only tries",
			"another change could make that one stay",
			advice.Sayf("wait for the end of the try, or end it with `%s`; then run the command again",
				advice.Bastide("node", "reboot", advice.Env, n.Name))).Because(err)
	}
	over := c.Reach.Until(ctx, max(c.Reach.Limits.Try, c.Reach.Limits.Trial), ended, stays)
	if over == nil || ctx.Err() != nil || err != nil || !have.Told {
		return have, over
	}
	if change, err := config.Compare(have.Active, have.Persisted); err != nil || change.Mode == config.WithReboot {
		return have, over
	}
	c.Reach.Note(n.Name, "the try has not ended; going back to its stored configuration")
	stored := have.UnknownPersisted.After(have.Persisted)
	if err := send(ctx, s, stored, machine.ApplyConfigurationRequest_NO_REBOOT); err != nil && !reach.Ambiguous(err) {
		return have, outcome.Fail(n.Name+" did not go back to its stored configuration", "",
			advice.Sayf("a reboot does that: %s", advice.Bastide("node", "reboot", advice.Env, n.Name))).Because(err)
	}
	over = c.Reach.Until(ctx, c.Reach.Limits.Patience, ended, stays)
	return have, over
}

// storeActive stores a node's active configuration again. A node shows its stored configuration only after a change,
// and bastide needs that one to recognise a try. Nothing restarts.
func storeActive(ctx context.Context, s *reach.Session, have reach.Texts) error {
	if have.Told && bytes.Equal(have.Active, have.Persisted) {
		return nil
	}
	return send(ctx, s, have.Unknown.After(have.Active), machine.ApplyConfigurationRequest_STAGED)
}

func send(ctx context.Context, s *reach.Session, text []byte, mode machine.ApplyConfigurationRequest_Mode) error {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.Send)
	defer cancel()
	_, err := s.Machine.ApplyConfiguration(ctx, &machine.ApplyConfigurationRequest{Data: text, Mode: mode})
	return s.Clean(err)
}
