package session

import (
	"cmp"
	"context"
	"errors"

	"bastide/internal/addons/profile"
	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// facts are what the profiles need of Scaleway. A key that this run cannot read is left out.
func (s *Session) facts(ctx context.Context, known plan.Known) (profile.Facts, error) {
	f := profile.Facts{Keys: map[string]profile.Key{}, NoKeys: map[string]string{}, Addresses: config.Addresses{}.Now(s.Estate, known).Nodes}
	f.Public = profile.PublicAddresses(s.Estate, known)
	if o, ok := known.Get(blueprint.ID(blueprint.KindPrivateNetwork, s.Estate.Name)); ok {
		f.Network = o.CloudID
	}
	for _, n := range s.Estate.Nodes() {
		if o, _ := known.Get(blueprint.ID(blueprint.KindServer, n.Name)); n.Metal == nil { // a new one changes the plan, too
			f.Servers = append(f.Servers, profile.Server{Node: n.Name, ID: cmp.Or(o.CloudID, "known-when-it-exists"), Zone: n.Zone,
				Ephemeral: n.Ephemeral != nil})
		}
	}
	if s.bundle != nil { // otherwise there is no cluster
		f.Derived, f.Certificate = s.derived, s.certificate
		if s.Estate.Backup != nil {
			key, err := s.bundle.SnapshotKey()
			if err != nil {
				return f, err
			}
			f.SnapshotKey = key.Recipient().String()
		}
	}
	for program, name := range s.Estate.KeySecrets() {
		if k, ok := s.keys.Load(program); ok {
			f.Keys[program] = forProgram(k.(scaleway.Key))
			continue
		}
		key, err := s.cloud.Key(ctx, program, name)
		var why *outcome.Error
		switch {
		case api.Forbidden(err): // a key for plans; up says so before it changes anything
		case errors.As(err, &why) && why.Code == outcome.Refused:
			f.NoKeys[program] = why.Why
		case err != nil:
			return f, err
		default:
			f.Keys[program] = forProgram(key)
			s.learn(key.Secret)
			s.keys.Store(program, key)
		}
	}
	return f, nil
}

func forProgram(k scaleway.Key) profile.Key { return profile.Key{Access: k.Access, Secret: k.Secret} }

// derived is a password from the secrets bundle, which no output shows from now on.
func (s *Session) derived(purpose string) vault.Secret {
	secret := s.bundle.Derived(purpose)
	s.learn(secret)
	return secret
}

// certificate is one from the secrets bundle. No output shows its key from now on.
func (s *Session) certificate(program string, names ...string) (vault.Certificate, error) {
	c, err := s.bundle.Certificate(program, names...)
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

// ArgoCDPassword is the password of Argo CD's admin.
func (s *Session) ArgoCDPassword() (vault.Secret, error) {
	if s.Estate.GitOps == nil {
		return vault.Secret{}, outcome.Refuse(s.Estate.Name+" has no Argo CD of bastide", "the file has no gitops", "add gitops.repository to it, and run `bastide up`")
	}
	bundle, err := s.Bundle()
	if err != nil {
		return vault.Secret{}, err
	}
	return bundle.Derived(profile.AdminPassword(s.Estate)), nil
}
