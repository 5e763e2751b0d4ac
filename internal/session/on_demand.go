package session

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// Admit opens the bastion, or the Talos API of a public estate, until the session closes, if admin.talosApi is
// onDemand. Commands that only read do that too: they cannot ask the nodes otherwise.
func (s *Session) Admit(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.admit(ctx)
}

// admit is Admit for a caller that holds mu.
func (s *Session) admit(ctx context.Context) error {
	if !s.opensOnDemand(s.Estate) || s.porter != nil {
		return nil
	}

	if err := s.checkMayOpen(ctx); err != nil {
		return err
	}
	if _, err := s.CallerAddress(ctx); err != nil {
		return err
	}
	if s.Estate.Admin.TalosAPI != estate.TalosAPIOnDemand {
		s.noticeOnce("the estate runs with admin.talosApi: onDemand, but this file does not set that; " +
			"pull the file first, unless you want up to leave the bastion open")
	}

	p, err := s.newPorter(ctx, s.Estate)
	if err != nil {
		return err
	}
	if s.config.Opening != nil {
		s.config.Opening()
	}
	if err := p.open(ctx); err != nil {
		p.leave()
		return s.notAdmitted(ctx, err)
	}

	s.porter = p
	if s.cloud != nil {
		s.cloud.Admitted()
	}
	return nil
}

// checkMayOpen returns an error unless the user can change the way to the nodes.
func (s *Session) checkMayOpen(ctx context.Context) error {
	if _, err := s.Bundle(); err != nil { // only an admin opens the way
		return err
	}
	if s.config.MayOpen == nil || s.outermost().lock.Load() != nil { // a run with the lock has been checked
		return nil
	}
	return s.config.MayOpen(ctx, s)
}

// NoteDoor makes the session open and shut a bastion that is shut at rest, even if its own file does not say so.
func (s *Session) NoteDoor(inv *scaleway.Inventory) {
	if inv != nil && inv.ShutAtRest() {
		s.shutAtRest.Store(true)
	}
}

func (s *Session) shutsDoor() bool { return s.Estate.ShutsDoor() || s.shutAtRest.Load() }

func (s *Session) opensOnDemand(e *estate.Estate) bool {
	onDemand := e.Admin.TalosAPI == estate.TalosAPIOnDemand || s.shutsDoor()
	return onDemand && s.Pod() == nil && !s.keepsClosed
}

// outermost returns the command's first session, which takes the lock and whose notices reach the user.
func (s *Session) outermost() *Session {
	if outer := s.config.Outer; outer != nil {
		return outer.outermost()
	}
	return s
}

// wayName identifies the estate among the commands on this machine. A rebuilt estate differs from its predecessor in
// project or region, and a simulated one in the API's address.
func (s *Session) wayName() string {
	at := s.Estate.Scaleway
	place := []string{s.Getenv("SCW_API_URL"), strings.ToLower(at.Project), at.Region, s.Estate.Name}
	return fmt.Sprintf("way-%x", sha256.Sum256([]byte(strings.Join(place, " "))))
}

// wayCloud connects to Scaleway for changes to the way to the nodes, which need no lock.
func (s *Session) wayCloud(ctx context.Context, e *estate.Estate) (*scaleway.Cloud, error) {
	o := s.API()
	o.Estate = e
	o.Decorators = nil
	cloud, _, err := scaleway.New(ctx, o)
	return cloud, err
}

func (s *Session) newPorter(ctx context.Context, e *estate.Estate) (*porter, error) {
	cloud, err := s.wayCloud(ctx, e)
	if err != nil {
		return nil, err
	}

	first := s.outermost()
	p := &porter{
		name:   "the bastion",
		way:    s.config.Openings.Switch(cloud),
		notice: first.config.Notice,
		right:  "VPCGatewayFullAccess",
		shut:   s.reportShut,
		needed: first.lockedByAnother,
		locked: func() bool { return first.lock.Load() != nil },
		knocks: s.knocks,

		onlyCallers:   e.Admin.AdmitCaller && len(e.Admin.CIDRs) == 0,
		interruptions: &s.Interruptions,
	}
	if s.Estate.Public() {
		p.name = "Talos's API"
		p.right = "InstancesFullAccess"
	}

	if p.users, err = door.Share(s.wayName()); err != nil {
		return nil, err
	}
	if p.caller, err = s.newCallerEntry(cloud); err != nil {
		p.users.Close()
		return nil, err
	}
	return p, nil
}

// notAdmitted explains why the way to the nodes could not be opened.
func (s *Session) notAdmitted(ctx context.Context, err error) error {
	const why = "admin.talosApi is onDemand, so each command has to change the "
	whom := "admin.cidrs"
	if address := s.knownAddress(); address.IsValid() {
		whom = address.String()
	}
	what := "cannot open the bastion to " + whom

	switch {
	case ctx.Err() != nil:
		return err
	case s.Estate.Public():
		return outcome.CannotTell("cannot open Talos's API to "+whom, why+"security groups",
			"use an API key with InstancesFullAccess").Because(err)
	case api.Forbidden(err):
		return outcome.CannotTell(what, why+"gateway",
			"use an API key with VPCGatewayFullAccess").Because(err)
	}
	return outcome.CannotTell(what, why+"gateway, and that failed: "+err.Error(),
		"run the command again when that is fixed").Because(err)
}

// admitAhead opens a shut bastion before any node is asked, because that can take longer than a node gets to answer.
// It also admits the caller of a public estate, who reaches neither API otherwise.
func (s *Session) admitAhead(ctx context.Context, v *Survey) {
	isShut := s.shutsDoor() || s.Estate.Admin.AdmitCaller
	if !isShut || v.Reader != nil || v.NoAccess != nil {
		return
	}

	doing := "opening the bastion"
	if s.Estate.Public() {
		doing = "opening the security groups"
	}
	defer activity.Begin(ctx, doing)()
	v.Shut = s.Admit(ctx)
}

// admitToBastion opens the bastion. If the session is not allowed to, and the bastion is shut, it returns an error at
// once. The caller holds mu.
func (s *Session) admitToBastion(ctx context.Context, v *Survey) error {
	if !s.keepsClosed || !s.shutsDoor() {
		return s.admit(ctx)
	}
	if _, open := v.Inventory.DoorOpenSince(); open {
		return nil
	}
	return outcome.CannotTell(CannotReach, "admin.talosApi is onDemand, and this command does not open the bastion",
		advice.Sayf("run it in the shell of `%s`", advice.Bastide("door", advice.Env)))
}

// KeepClosed makes the session open nothing. It then reaches the nodes only if the way is open already.
func (s *Session) KeepClosed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keepsClosed = true
}

// knock asks the porter, if there is one, to check the way now.
func (s *Session) knock() {
	select {
	case s.knocks <- struct{}{}:
	default:
	}
}

// admitAgain reopens the way for a run that has just taken the lock. Until then, for example while the user read the
// plan, a command on another machine could have shut it.
func (s *Session) admitAgain(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.hadLock = true
	s.sweepOthers(ctx)
	if s.porter != nil {
		s.porter.openForLock(ctx)
	}
}

// dismiss shuts the way after the run. Other commands leave that to the run with the lock, even if it asks no node.
// The caller holds mu.
func (s *Session) dismiss() {
	if s.porter == nil && s.hadLock {
		s.inheritWay()
	}

	if s.porter != nil {
		s.porter.leave()
	}

	s.porter = nil
	s.hadLock = false
}

func (s *Session) reportShut(err error) {
	if s.config.Shut != nil {
		s.config.Shut(s.wayName(), err)
	}
}

// inheritWay gives the session a porter that has opened nothing. The caller holds mu.
func (s *Session) inheritWay() {
	e := *s.Estate
	if s.config.Need == estate.Place { // that part of the file lacks admin
		if whole, _, err := estate.LoadFor(s.config.Path, estate.Layout); err == nil {
			e.Admin = whole.Admin
		}
	}
	if !s.opensOnDemand(&e) {
		return
	}

	if p, err := s.newPorter(context.Background(), &e); err == nil {
		s.porter = p
	}
}

// lockPatience leaves time to shut the way while the bucket is down.
const lockPatience = 10 * time.Second

// lockedByAnother reports whether another run holds the lock. It returns false if the lock cannot be read, so that the
// way is not left open without need.
func (s *Session) lockedByAnother(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, lockPatience)
	defer cancel()

	bucket, err := s.Store()
	if err != nil {
		return false
	}
	return s.lock.Load() == nil && bucket.Busy(ctx) != nil
}
