package session

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"reflect"
	"slices"

	"bastide/internal/blueprint"
	"bastide/internal/door"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos"
)

// dialer connects to nodes. The first connection opens the door, because a first up creates the
// gateway on the way. Opening the door may take as long as the survey (life), not only as long as
// one request: the other requests wait for it too, and it stays open afterwards.
func (s *Session) dialer(life context.Context, v *Survey) talos.Dialer {
	if s.Estate.Public() {
		return s.direct(v)
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if to, err := netip.ParseAddrPort(address); err == nil && !s.Estate.Network.CIDR.Contains(to.Addr()) {
			// A node on Elastic Metal before its first configuration.
			return (&net.Dialer{Timeout: directTimeout}).DialContext(ctx, network, address)
		}
		opening := life
		if life.Err() != nil { // the survey has ended, the command goes on
			opening = ctx
		}
		d, err := s.door(opening, v)
		if err != nil {
			return nil, err
		}
		return d.DialContext(ctx, network, address)
	}
}

// door opens the way into the private network, once.
func (s *Session) door(ctx context.Context, v *Survey) (*door.Door, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.opened != nil {
		return s.opened, nil
	}
	if v.shut != nil && v.known == nil {
		return nil, v.shut
	}
	if err := s.checkAccess(v); err != nil {
		return nil, err
	}
	gateway, address, port := s.bastion(v)
	if err := s.findKeys(); err != nil {
		return nil, err
	}
	config := door.Config{
		Gateway: netip.AddrPortFrom(address, port), GatewayID: gateway.CloudID, Network: s.Estate.Network.CIDR.Prefix,
		KnownHosts: filepath.Join(s.Estate.Dir, ".bastide", "known_hosts"), Signers: s.sshKeys.Signers, Notice: s.config.Notice,
		Fresh: !reflect.DeepEqual(gateway, v.Live.Steps[gateway.Step]), // the run created or changed it
	}
	opened, err := openDoor(ctx, config)
	switch {
	case !errors.Is(err, door.ErrNotAccepted):
	case v.registersKey():
		// The plan registers the key, so the state of the nodes is only unknown for now.
		err = outcome.CannotTell("cannot reach the nodes yet",
			"the bastion accepted none of your SSH keys, and one of admin.sshKeys is not registered",
			"run bastide up "+s.config.Path+", which registers it first").Because(err)
	case s.lock.Load() == nil:
		// If a run was killed after it registered a key, the gateway may not know the key. To make
		// it read the keys again is a change, so that needs the lock.
		v.StaleKeys = true
		why, do := "the bastion accepted none of your SSH keys",
			"run bastide up "+s.config.Path+", which makes the bastion read the project's SSH keys again; if it still accepts none, "+ownKey
		if !s.config.Writes {
			err = outcome.Refuse("cannot reach the nodes", why, do).Because(err)
		} else {
			err = outcome.CannotTell("cannot reach the nodes yet", why, do).Because(err)
		}
	default:
		if err := s.cloud.RefreshKeys(ctx, s.Estate.Scaleway.Zones[0], gateway.CloudID); err != nil {
			return nil, err
		}
		config.Fresh = true
		opened, err = openDoor(ctx, config)
	}
	if err != nil {
		v.shut = err
		return nil, err
	}
	s.opened = opened
	return opened, nil
}

// findKeys finds the user's SSH keys, once. The caller holds mu.
func (s *Session) findKeys() (err error) {
	if s.sshKeys == nil {
		src := door.KeySource{Getenv: s.getenv, Home: s.getenv("HOME"), Dir: s.Estate.Dir, Allowed: s.Estate.Admin.SSHKeys}
		if s.config.Ask != nil {
			src.Passphrase = s.passphrase
		}
		s.sshKeys, err = door.FindKeys(src)
	}
	return err
}

// openDoor opens a door that outlives ctx. If ctx ends first, it gives up.
func openDoor(ctx context.Context, config door.Config) (*door.Door, error) {
	life, end := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { end(context.Cause(ctx)) })
	opened, err := door.Open(life, config)
	if stop() || err != nil {
		return opened, err
	}
	return nil, errors.Join(context.Cause(ctx), opened.Close())
}

// ownKey is the advice when the bastion accepts none of the user's keys.
const ownKey = "set " + door.IdentityVariable + " to the private half of a key in admin.sshKeys, or add it to the SSH agent"

// registersKey reports whether an SSH key of the file is still to be registered.
func (s *Survey) registersKey() bool {
	return slices.ContainsFunc(s.Graph.Steps, func(step blueprint.Step) bool {
		_, there := s.now().Get(step.ID)
		return step.Kind == blueprint.KindSSHKey && !there
	})
}

// bastion finds the gateway, which the current run may have created.
func (s *Session) bastion(v *Survey) (gateway plan.Observed, address netip.Addr, port uint16) {
	gateway, _ = v.now().Get(blueprint.ID(blueprint.KindGateway, blueprint.GatewayName(s.Estate.Name)))
	spec := gateway.Spec.(blueprint.Gateway) // checkAccess has found it
	if ip, ok := v.now().Get(spec.IP); ok {
		address = ip.Spec.(blueprint.GatewayIP).Address
	}
	return gateway, address, uint16(spec.BastionPort)
}

func (s *Session) passphrase(file string) ([]byte, error) {
	secret, err := s.config.Ask("passphrase of " + file)
	if err != nil {
		return nil, err
	}
	return []byte(secret.Reveal()), nil
}
