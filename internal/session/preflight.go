package session

import (
	"context"
	"errors"
	"strings"

	"golang.org/x/crypto/ssh"

	"bastide/internal/operation/preflight"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// Foresee lists all that stands in the way of a plan. It only reads.
func (s *Session) Foresee(ctx context.Context, v *Survey, p plan.Plan) preflight.List {
	return preflight.Run(ctx, s.preflight(v, p))
}

// Ready refuses a plan with all that stands in its way, before anything is bought or deleted.
func (s *Session) Ready(ctx context.Context, v *Survey, p plan.Plan) error {
	in := s.preflight(v, p)
	withoutImage := in
	withoutImage.Image = nil // Ask looks closer, but it registers the image at the Factory
	found := preflight.Run(ctx, withoutImage)
	s.Warn(found.Warnings(false))
	if found.Err() != nil {
		return append(found, preflight.Image(ctx, in)...).Err()
	}
	if _, err := s.Bundle(); err != nil {
		return err
	}
	if err := s.image.Ask(ctx, s.question(v, p)); err != nil || v.Cluster == nil {
		return err
	}
	return v.Cluster.Upgradable(ctx, p, s.config.SkipChecks)
}

// Warn prints each text once: a run checks every plan that it makes.
func (s *Session) Warn(texts []string) {
	for _, text := range texts {
		if _, said := s.warned.LoadOrStore(text, true); !said {
			s.config.Notice(text)
		}
	}
}

func (s *Session) preflight(v *Survey, p plan.Plan) preflight.Input {
	in := preflight.Input{Estate: s.Estate, Plan: p, Live: v.Live, Inventory: v.Inventory, Cloud: s.cloud, API: s.reach(),
		Ahead: s.clock.Ahead(), Undecided: v.Undecided, Bundle: s.hasBundle, Replica: s.CheckReplica, Key: s.storedKey,
		Image: func(ctx context.Context) error { return s.image.Foresee(ctx, s.question(v, p)) }}
	if v.Inventory != nil {
		in.First, in.SSHKeys = !v.Inventory.HasServers() && s.recovery == nil, s.offeredKeys
	}
	return in
}

func (s *Session) hasBundle() error {
	there, err := s.Vault().Exists()
	if err != nil || there {
		return err
	}
	return outcome.Refuse("there is no secrets bundle yet", s.Vault().Path+" is missing",
		"create it with `bastide secrets new ENV`; if the estate had one, get that back with `bastide secrets restore ENV`")
}

// storedKey is the key that the survey has read, if it could.
func (s *Session) storedKey(ctx context.Context, program, secret string) (scaleway.Key, error) {
	if key, ok := s.keys.Load(program); ok {
		return key.(scaleway.Key), nil
	}
	key, err := s.cloud.Key(ctx, program, secret)
	if err == nil {
		s.learn(key.Secret)
	}
	return key, err
}

func (s *Session) offeredKeys() (keys, skipped []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.findKeys(); err != nil {
		return nil, nil, err
	}
	signers, err := s.sshKeys.Signers()
	for _, signer := range signers {
		keys = append(keys, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey()))))
	}
	return keys, s.sshKeys.Skipped, err
}

// afterReading names causes on this side before they are blamed on Scaleway or on the nodes: the clock, and all
// rights that are missing instead of the first.
func (s *Session) afterReading(ctx context.Context, inv *scaleway.Inventory, err error) error {
	if !s.config.Quiet && (err != nil || inv.HasServers()) {
		clock := preflight.Clock(s.clock.Ahead())
		for i := range clock {
			clock[i].Blocks = false
		}
		s.Warn(clock.Warnings(false))
	}
	if !api.Forbidden(err) || outcome.CodeOf(err) != outcome.Unknown {
		return err
	}
	if all := preflight.Unreadable(ctx, s.Estate, s.cloud); len(all) > 1 {
		return errors.Join(err, all.Err())
	}
	return err
}
