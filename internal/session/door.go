package session

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session/member"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

// PrivateNetwork takes the place of the door in a test program that plays bastide. Otherwise it is nil.
var PrivateNetwork reach.Dialer

// Dialer connects to nodes. The first connection opens the door, because a first up creates the
// gateway on the way. Opening the door may take as long as the survey (life), not only as long as
// one request: the other requests wait for it too, and it stays open afterwards.
func (s *Session) Dialer(life context.Context, v *Survey) reach.Dialer {
	if PrivateNetwork != nil {
		return PrivateNetwork
	}
	if s.Estate.Public() {
		return s.direct(v)
	}
	if s.Pod() != nil {
		return s.dialDirectly
	}
	if member.UsesPublicAPI(s.Estate, v.Reader) {
		return member.PublicDialer(v.Reader)
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if to, err := netip.ParseAddrPort(address); err == nil && !s.Estate.Network.CIDR.Contains(to.Addr()) {
			// A node on Elastic Metal before its first configuration.
			return (&net.Dialer{Timeout: DirectTimeout}).DialContext(ctx, network, address)
		}
		opening := life
		if life.Err() != nil { // the survey has ended, the command goes on
			opening = ctx
		}
		d, err := s.Door(opening, v)
		if err != nil {
			return nil, err
		}
		v.reach(true)
		return d.DialContext(ctx, network, address)
	}
}

// lateKeys is how long a gateway that the run has created or changed may take to learn the project's SSH keys.
const lateKeys = 3 * time.Minute

// Door opens the way into the private network, once. A user without the bundle needs no survey: their credentials
// name the bastion.
func (s *Session) Door(ctx context.Context, v *Survey) (*door.Door, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.opened != nil {
		return s.opened, nil
	}
	if v != nil && v.Shut != nil && v.Known == nil {
		return nil, v.Shut
	}
	if c, _ := s.Credentials(); c != nil { // a key that opens nothing has failed before
		opened, err := s.issuedDoor(ctx, c)
		err = member.LeadToPublicAPI(s.Estate, c, err)
		s.opened = opened
		if v != nil {
			v.Shut = err
		}
		return opened, err
	}
	if err := s.CheckAccess(v); err != nil {
		return nil, err
	}
	gateway, address, port := s.bastion(v)
	if err := s.findKeys(); err != nil {
		return nil, err
	}
	if err := s.admitToBastion(ctx, v); err != nil {
		v.Shut = err
		return nil, err
	}
	config := door.Config{
		Gateway: netip.AddrPortFrom(address, port), GatewayID: gateway.CloudID, Network: s.Estate.Network.CIDR.Prefix,
		KnownHosts: s.knownHosts(), Signers: s.sshKeys.Signers, Notice: s.config.Notice, Knock: s.knock,
		Losses: &s.Interruptions, AddressAdvice: addressAdvice(s.knownAddress(), gateway.Spec.(blueprint.Gateway)),
		Fresh: !reflect.DeepEqual(gateway, v.Live.Steps[gateway.Step]), // the run created or changed it
	}
	if err := recallHostKey(s, config.Gateway, config.GatewayID); err != nil {
		return nil, err
	}
	opened, err := s.enter(ctx, config)
	switch {
	case !errors.Is(err, door.ErrNotAccepted):
	case v.registersKey():
		// The plan registers the key, so the state of the nodes is only unknown for now.
		err = outcome.CannotTell("cannot reach the nodes yet",
			"the bastion accepted none of your SSH keys, and one of admin.sshKeys is not registered",
			advice.Sayf("run `%s`, which registers it first", advice.Up())).Because(err)
	case s.lock.Load() == nil:
		// If a run was killed after it registered a key, the gateway may not know the key. To make
		// it read the keys again is a change, so that needs the lock.
		v.StaleKeys = true
		why := "the bastion accepted none of your SSH keys"
		do := advice.Sayf("run `%s`, which makes the bastion read the project's SSH keys again; if it still accepts none, %s",
			advice.Up(), OwnKey)
		if !s.config.Writes {
			err = outcome.Refuse(CannotReach, why, do).Because(err)
		} else {
			err = outcome.CannotTell("cannot reach the nodes yet", why, do).Because(err)
		}
	default:
		if err := s.cloud.RefreshKeys(ctx, s.Estate.Scaleway.Zones[0], gateway.CloudID); err != nil {
			return nil, err
		}
		if config.Fresh {
			config.Patience = lateKeys
		}
		config.Fresh = true
		opened, err = openDoor(ctx, config)
	}
	if err != nil {
		v.Shut = err
		return nil, err
	}
	s.opened = opened
	return opened, nil
}

func (s *Session) issuedDoor(ctx context.Context, c *vault.Credentials) (*door.Door, error) {
	if err := s.findKeys(); err != nil {
		return nil, err
	}
	return openDoor(ctx,
		door.Config{Gateway: c.Access.Bastion, GatewayID: c.Access.GatewayID, Network: s.Estate.Network.CIDR.Prefix,
			KnownHosts: s.knownHosts(), Signers: s.sshKeys.Signers, Notice: s.config.Notice, Losses: &s.Interruptions,
			Issued: &door.Issued{HostKey: c.Access.HostKey, Renew: c.Renew(), ShutAtRest: s.Estate.ShutsDoor(),
				OnlyCallers: s.Estate.Admin.AdmitCaller && len(s.Estate.Admin.CIDRs) == 0}})
}

// findKeys finds the user's SSH keys, once. The caller holds mu.
func (s *Session) findKeys() (err error) {
	if s.sshKeys == nil {
		src := door.KeySource{Getenv: s.Getenv, Home: s.Getenv("HOME"), Dir: s.Estate.Dir, Allowed: s.Estate.SSHKeys()}
		if c, _ := s.Credentials(); c != nil { // an admin's key may be in a home directory
			src.Allowed = s.Estate.SSHKeyOf(c.Name)
		}
		if s.config.Ask != nil {
			src.Passphrase = func(file string) ([]byte, error) { return s.config.Ask("passphrase of " + file) }
		}
		s.sshKeys, err = door.FindKeys(src)
	}
	return err
}

// Signers are the user's SSH keys, and the reasons why others cannot be used.
func (s *Session) Signers() (_ []ssh.Signer, skipped []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.findKeys(); err != nil {
		return nil, nil, err
	}
	signers, err := s.sshKeys.Signers()
	return signers, s.sshKeys.Skipped, err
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

// OwnKey is the advice when the bastion accepts none of the user's keys.
const OwnKey = "set " + door.IdentityVariable +
	" to the private half of a key in admin.sshKeys, or add it to the SSH agent"

// registersKey reports whether an SSH key of the file is still to be registered.
func (s *Survey) registersKey() bool {
	return slices.ContainsFunc(s.Graph.Steps, func(step blueprint.Step) bool {
		key, isKey := step.Spec.(blueprint.SSHKey)
		_, there := s.Now().Get(step.ID)
		return isKey && !there && len(s.Estate.UnacknowledgedOwners(key.PublicKey)) == 0
	})
}

// bastion finds the gateway, which the current run may have created.
func (s *Session) bastion(v *Survey) (gateway plan.Observed, address netip.Addr, port uint16) {
	gateway, _ = v.Now().Get(blueprint.ID(blueprint.KindGateway, blueprint.GatewayName(s.Estate.Name)))
	spec := gateway.Spec.(blueprint.Gateway) // CheckAccess has found it
	if ip, ok := v.Now().Get(spec.IP); ok {
		address = ip.Spec.(blueprint.GatewayIP).Address
	}
	return gateway, address, uint16(spec.BastionPort)
}

// CannotReach is what happened, in each error that only says why the nodes are out of reach.
const CannotReach = "cannot reach the nodes"

// CheckAccess returns an error if settings at Scaleway block the way to the nodes, so that bastide
// does not wait for a door that cannot open.
func (s *Session) CheckAccess(v *Survey) error {
	why, broken := s.accessProblem(v.Now())
	switch {
	case why == "", s.Pod() != nil, member.UsesPublicAPI(s.Estate, v.Reader):
		return nil
	case !v.Inventory.HasServers():
		return outcome.Refuse(CannotReach, why, advice.Sayf("repair it with `%s`", advice.Up()))
	case broken == nil:
		return outcome.CannotTell(CannotReach, why, advice.Run(advice.Up(), "repairs that first"))
	}
	repair := broken.Repair.Or(advice.Say("repair that"))
	return outcome.CannotTell(CannotReach, cmp.Or(broken.Damage, why),
		repair.And(advice.Say("then run the command again")))
}

// accessProblem says what blocks the way to the nodes. If only a person can repair that, it also returns the
// broken resource.
func (s *Session) accessProblem(known plan.Known) (why string, broken *plan.Observed) {
	if s.Estate.Public() {
		return "", nil
	}
	name := blueprint.GatewayName(s.Estate.Name)
	gateway, there := known.Get(blueprint.ID(blueprint.KindGateway, name))
	switch {
	case !there:
		return "the estate has no gateway", nil
	case gateway.Broken != "":
		return gateway.Broken, &gateway
	}
	address, there := known.Get(blueprint.ID(blueprint.KindGatewayIP, name))
	spec, _ := gateway.Spec.(blueprint.Gateway)
	switch {
	case !there:
		return "the gateway " + name + " has no public address of the estate", nil
	case address.Broken != "":
		return address.Broken, &address
	case spec.BastionPort == 0:
		return "the bastion of the gateway " + name + " is off", nil
	case scaleway.IsShut(spec.BastionAllowed) && !spec.ShutAtRest:
		return "the bastion of the gateway " + name + " admits nobody", nil
	}
	link, there := known.Get(blueprint.ID(blueprint.KindGatewayNetwork, name))
	switch {
	case !there:
		return "the gateway " + name + " is not attached to the private network", nil
	case link.Broken != "":
		return link.Broken, &link
	}
	return "", nil
}
