package session

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"time"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// DirectTimeout is how long one node may take to accept a connection, so that another control plane
// node can still be tried.
const DirectTimeout = 5 * time.Second

// direct connects to the nodes of a public estate. They need no door: their firewalls admit
// admin.cidrs. The name of the API stands for all control plane nodes.
func (s *Session) direct(v *Survey) reach.Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if v.NoAccess != nil && v.Known == nil {
			return nil, v.NoAccess
		}
		host, port, err := net.SplitHostPort(address)
		if port == strconv.Itoa(blueprint.TalosPort) {
			if err := s.Admit(ctx); err != nil {
				return nil, err
			}
		}
		if err != nil || host != s.Estate.EndpointName() {
			return s.dialDirectly(ctx, network, address)
		}
		err = errors.New("no control plane node has an address yet")
		s.merging.RLock()
		nodes := v.ControlPlaneAddresses(config.Addresses{}.Now(v.Estate, v.Now()))
		s.merging.RUnlock()
		for _, node := range nodes {
			conn, failed := s.dialDirectly(ctx, network, net.JoinHostPort(node.String(), port))
			if failed == nil {
				return conn, nil
			}
			err = failed
		}
		return nil, err
	}
}

// shutOut returns an error if the firewall differs from the file and no control plane node answers, so
// that bastide does not wait for them.
func (s *Session) shutOut(ctx context.Context, v *Survey) error {
	if v.Plan().OpensDoor().Empty() || v.Cloud.Reaches(ctx, v.Live) {
		return nil
	}
	return outcome.CannotTell(CannotReach, "their firewall differs from the file, and none of them answers",
		advice.Sayf("run %s, which opens it to admin.cidrs first", advice.Up()))
}

// Answers reports whether a port of a node answers a new connection. A firewall may accept one and
// stay silent, so TLS has to begin.
func Answers(ctx context.Context, at netip.AddrPort) bool {
	d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} // nothing is said on it
	conn, err := d.DialContext(ctx, "tcp", at.String())
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

// Admit opens Talos's API for this run, once, if admin.talosApi is onDemand. Commands that only read
// do that too: they cannot ask the nodes otherwise.
func (s *Session) Admit(ctx context.Context) error {
	if s.Estate.Admin.TalosAPI != estate.TalosAPIOnDemand || s.Pod() != nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.porter != nil {
		return nil
	}
	o := s.API()
	o.Decorators = nil
	porter, _, err := scaleway.New(ctx, o)
	if err != nil {
		return err
	}
	bundle, err := s.Bundle()
	if err != nil {
		return err
	}
	if s.port, err = door.Share(bundle.Fingerprint()); err != nil {
		return err
	}
	s.porter = porter
	if err := porter.Admit(ctx); err != nil {
		s.dismiss()
		return outcome.CannotTell("cannot open Talos's API to admin.cidrs", "admin.talosApi is onDemand, so each command has to change the security groups",
			"use an API key with InstancesFullAccess, or write admin.talosApi: always").Because(err)
	}
	s.cloud.Admitted()
	return nil
}

// noPorter stands for the porter of a run that may not open Talos's API.
var noPorter = new(scaleway.Cloud)

// KeepClosed makes the session open no port. It then reaches Talos's API only if that is open already.
func (s *Session) KeepClosed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.porter = noPorter
}

// dismiss closes Talos's API after the run, even if the run was stopped. If another command on this
// machine still needs it, such as a shell of bastide door, that one closes it. So does a run that holds the lock.
func (s *Session) dismiss() {
	if s.porter == nil || s.porter == noPorter {
		return
	}
	defer func() {
		s.port.Close()
		s.porter = nil
	}()
	if !s.port.Last() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if s.lockedByAnother(ctx) {
		s.config.Notice("Talos's API stays open to admin.cidrs, because another run holds the lock")
		return
	}
	if err := s.porter.Dismiss(ctx); err != nil {
		s.config.Notice("Talos's API is still open to admin.cidrs, until the next command that works on the nodes: " + err.Error())
		return
	}
	if s.lockedByAnother(ctx) { // it took the lock just now, and may have found the port still open
		s.reopen(ctx)
	}
}

// lockedByAnother is false if the lock cannot be read, so that the port does not stay open for nobody.
func (s *Session) lockedByAnother(ctx context.Context) bool {
	kept, err := s.Store()
	return err == nil && s.lock.Load() == nil && kept.Busy(ctx, s.lockRequest()) != nil
}

// admitAgain is for a run that has just taken the lock. Until then, as while its user read the plan, a command on
// another machine could close the port that it had opened.
func (s *Session) admitAgain(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.porter != nil && s.porter != noPorter {
		s.reopen(ctx)
	}
}

// reopen needs a porter. The caller holds mu.
func (s *Session) reopen(ctx context.Context) {
	if err := s.porter.Admit(ctx); err != nil {
		s.config.Notice("Talos's API may be closed for the run that holds the lock: " + err.Error())
	}
}

// ControlPlaneAddresses are the addresses of the control plane nodes that have one.
func (v *Survey) ControlPlaneAddresses(a config.Addresses) (out []netip.Addr) {
	for _, n := range v.Estate.Nodes() {
		if address := a.Nodes[n.Name]; n.Role == estate.RoleControlPlane && address.IsValid() {
			out = append(out, address)
		}
	}
	return out
}
