package session

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// facts are what the profiles need of Scaleway. A key that this run cannot read is left out.
func (s *Session) facts(ctx context.Context, v *Survey, known plan.Known) (profile.Facts, error) {
	e := v.Estate
	f := profile.Facts{
		Keys: map[string]profile.Key{}, NoKeys: map[string]string{}, Addresses: config.Addresses{}.Now(e, known).Nodes,
	}
	s.renewPasswords(ctx)
	f.Public = profile.PublicAddresses(e, known)
	f.Database = profile.DatabaseAddress(e, known)
	f.EdgeAddress = profile.EdgeAddressID(e, known)
	f.Own = profile.NodeAddresses(e, known)
	if o, ok := known.Get(blueprint.ID(blueprint.KindPrivateNetwork, e.Name)); ok {
		f.Network = o.CloudID
	}
	for _, n := range e.Nodes() {
		if o, _ := known.Get(blueprint.ID(blueprint.KindServer, n.Name)); n.Metal == nil { // a new one changes the plan, too
			f.Servers = append(f.Servers,
				profile.Server{Node: n.Name, ID: cmp.Or(o.CloudID, "known-when-it-exists"), Zone: n.Zone,
					Ephemeral: n.Ephemeral != nil})
		}
	}
	if bundle := s.bundle.Load(); bundle != nil { // otherwise there is no cluster
		f.Derived, f.Certificate = s.Derived, s.Certificate
		if e.Backup != nil {
			key, err := bundle.SnapshotKey()
			if err != nil {
				return f, err
			}
			f.SnapshotKey = key.Recipient().String()
		}
	}
	if v.Request.Purpose.restores() {
		f.Keys = s.keysForRestore(ctx, v)
		return f, ctx.Err()
	}
	if v.Inventory != nil && v.Inventory.LeftOut[scaleway.SecretManager] != nil {
		return f, nil
	}
	reads := map[string]func() (identity.Key, error){}
	for program, name := range e.KeySecrets() { // all at the same time
		reads[program] = once.Start(func() (identity.Key, error) { return s.Key(ctx, program, name) })
	}
	for program, read := range reads {
		key, err := read()
		var why *outcome.Error
		switch {
		case api.Forbidden(err): // a key for plans; up says so before it changes anything
		case errors.As(err, &why) && why.Code == outcome.Refused:
			f.NoKeys[program] = why.Why
		case err != nil:
			return f, err
		default:
			f.Keys[program] = profile.Key{Access: key.Access, Secret: key.Secret}
		}
	}
	return f, nil
}

// keysForRestore returns the API keys that can be read. It records the other ones, so that their add-ons are left out
// and the run does not wait for them again.
func (s *Session) keysForRestore(ctx context.Context, v *Survey) map[string]profile.Key {
	var reading sync.WaitGroup
	for program, secret := range v.Estate.KeySecrets() {
		if _, known := s.keys.Load(program); known {
			continue
		}

		reading.Go(func() {
			err := v.Inventory.LeftOut[scaleway.SecretManager]
			if err == nil {
				_, err = s.Key(api.Optional(ctx), program, secret)
			}
			if err != nil && ctx.Err() == nil {
				s.partial.LoseKey(program, err)
			}
		})
	}
	reading.Wait()

	keys := map[string]profile.Key{}
	for program, key := range s.KeysRead {
		if v.Estate.KeySecrets()[program] != "" {
			keys[program] = profile.Key{Access: key.Access, Secret: key.Secret}
		}
	}
	return keys
}

// Key reads the API key of a program in the cluster, once.
func (s *Session) Key(ctx context.Context, program, secret string) (identity.Key, error) {
	stored, _ := s.reading.LoadOrStore(program, make(chan struct{}, 1))
	turn := stored.(chan struct{})
	turn <- struct{}{}
	defer func() { <-turn }()
	if key, ok := s.keys.Load(program); ok {
		return key.(identity.Key), nil
	}
	if err := s.partial.KeyError(program); err != nil {
		return identity.Key{}, err
	}

	key, err := s.cloud.Identity().Key(ctx, program, secret)
	if err == nil {
		s.learn(key.Secret)
		s.keys.Store(program, key)
	}
	return key, err
}

// KeysRead visits the keys that were read.
func (s *Session) KeysRead(visit func(program string, key identity.Key) bool) {
	s.keys.Range(func(program, key any) bool { return visit(program.(string), key.(identity.Key)) })
}

// Derived is a password from the secrets bundle, which no output shows from now on.
func (s *Session) Derived(purpose string) vault.Secret {
	secret := s.bundle.Load().Derived(purpose)
	s.learn(secret)
	return secret
}

// Certificate is one from the secrets bundle. No output shows its key from now on.
func (s *Session) Certificate(program string, names ...string) (vault.Certificate, error) {
	c, err := s.bundle.Load().Certificate(program, names...)
	if err == nil {
		s.learn(c.Key)
	}
	return c, err
}

func (s *Session) learn(secret vault.Secret) {
	if s.config.Learnt != nil {
		s.config.Learnt(secret.Reveal())
	}
}

// Charts is how the repositories of charts are reached.
func (s *Session) Charts() source.Options {
	o := source.Options{LookupEnv: s.config.LookupEnv, UserAgent: s.config.UserAgent, Notice: s.config.Notice,
		Temporary: s.config.Temporary}
	if s.config.Charts != nil {
		o.Notice = s.config.Charts
	}
	return o
}
