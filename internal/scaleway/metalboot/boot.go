package metalboot

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

const (
	rescue = baremetal.ServerBootTypeRescue
	normal = baremetal.ServerBootTypeNormal
)

// keyIDs are the IDs that these public SSH keys have in the project.
func (c *Client) keyIDs(ctx context.Context, public []string) ([]string, error) {
	all, err := c.resources.ListKeys(ctx)
	if api.Forbidden(err) {
		return nil, outcome.Fail("the rescue system would let nobody in",
			"the API key may not read the project's SSH keys, so bastide cannot name yours",
			"give the key's IAM application SSHKeysReadOnly, then run the command again").Because(err)
	}
	if err != nil {
		return nil, err
	}
	var keys []string
	for _, k := range all {
		if !k.Disabled && slices.ContainsFunc(public, func(p string) bool { return resources.SameKey(p, k.PublicKey) }) {
			keys = append(keys, k.ID)
		}
	}
	if len(keys) == 0 {
		return nil, outcome.Fail("the rescue system would let nobody in", "the project has none of your SSH keys",
			"add your key to admin.sshKeys, then run the command again")
	}
	return keys, nil
}

// Rescue boots a server into a new rescue system, which lets these public SSH keys in. It first stops one that
// runs, which could be taken for the new one. The error is blueprint.ErrNoRescue if Scaleway does not do it.
func (c *Client) Rescue(ctx context.Context, id string, public []string) (blueprint.RescueLogin, error) {
	keys, err := c.keyIDs(ctx, public)
	if err != nil {
		return blueprint.RescueLogin{}, err
	}
	s, err := c.afterInstallation(ctx, id)
	if err == nil && s.BootType == rescue {
		_, err = c.StopMetal(ctx, s)
	}
	if err == nil {
		s, err = c.boots(ctx, s, rescue, keys)
	}
	if told, ok := errors.AsType[*outcome.Error](err); errors.Is(err, ErrNotDone) && ok {
		err = told.Because(errors.Join(told.Err, blueprint.ErrNoRescue))
	}
	if err != nil {
		return blueprint.RescueLogin{}, err
	}
	return loginOf(s), nil
}

// StopMetal stops a server, and waits until it is stopped.
func (c *Client) StopMetal(ctx context.Context, s *baremetal.Server) (*baremetal.Server, error) {
	return c.BringMetal(ctx, s, "stop", func(s *baremetal.Server) bool {
		return s.Status == baremetal.ServerStatusStopped
	},
		func(ctx context.Context, s *baremetal.Server) error {
			return errOf(c.metal.StopServer(&baremetal.StopServerRequest{Zone: c.Zone, ServerID: s.ID}, scw.WithContext(ctx)))
		})
}

// RescueLogin reads the login again: Scaleway may tell the password only when the system runs.
func (c *Client) RescueLogin(ctx context.Context, id string) (blueprint.RescueLogin, error) {
	s, err := c.resources.ReadMetal(id)(ctx)
	if err != nil {
		return blueprint.RescueLogin{}, err
	}
	return loginOf(s), nil
}

func loginOf(s *baremetal.Server) blueprint.RescueLogin {
	told := cmp.Or(s.RescueServer, &baremetal.ServerRescueServer{})
	// the user of Scaleway's manual
	return blueprint.RescueLogin{User: cmp.Or(told.User, "rescue"), Password: told.Password}
}

// Boot boots a server from its disk, unless it does.
func (c *Client) Boot(ctx context.Context, id string) error {
	s, err := c.resources.ReadMetal(id)(ctx)
	if err != nil || (s.BootType == normal && s.Status == baremetal.ServerStatusReady) {
		return err
	}
	return errOf(c.boots(ctx, s, normal, nil))
}

func (c *Client) boots(
	ctx context.Context, s *baremetal.Server, how baremetal.ServerBootType, keys []string,
) (*baremetal.Server, error) {
	to := map[baremetal.ServerBootType]string{rescue: "boot its rescue system", normal: "boot its disk"}[how]
	return c.BringMetal(ctx, s, to, func(s *baremetal.Server) bool {
		return s.Status == baremetal.ServerStatusReady && s.BootType == how
	}, func(ctx context.Context, s *baremetal.Server) error {
		if s.Status == baremetal.ServerStatusStopped {
			return errOf(c.metal.StartServer(&baremetal.StartServerRequest{Zone: c.Zone, ServerID: s.ID, BootType: how,
				SSHKeyIDs: keys}, scw.WithContext(ctx)))
		}
		return errOf(c.metal.RebootServer(&baremetal.RebootServerRequest{Zone: c.Zone, ServerID: s.ID, BootType: how,
			SSHKeyIDs: keys}, scw.WithContext(ctx)))
	})
}

// ReadMetalOn also starts a server that was stopped by hand.
func (c *Client) ReadMetalOn(id string) func(context.Context) (*baremetal.Server, error) {
	var again resources.Pacing
	return func(ctx context.Context) (*baremetal.Server, error) {
		s, err := c.resources.ReadMetal(id)(ctx)
		if err != nil || s.Status != baremetal.ServerStatusStopped || !again.Due(c.Pace.Settle) {
			return s, err
		}
		return c.metal.StartServer(&baremetal.StartServerRequest{Zone: c.Zone, ServerID: id,
			BootType: baremetal.ServerBootTypeNormal}, scw.WithContext(ctx))
	}
}
