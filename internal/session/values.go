package session

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/secretref"
	"bastide/internal/vault"
)

// values are the secrets that the files refer to. A run reads each once, so it applies what it has shown.
// A value that is known never becomes unknown again.
type values struct {
	mu      sync.Mutex
	known   map[string]vault.Secret
	unknown map[string]Unread
}

// Unread is a secret without a value in this run.
type Unread struct {
	*outcome.Error
	Name    string
	Missing bool // it was not set; otherwise it could not be read
}

// Value gives a secret that this run has read.
func (s *Session) Value(name string) (string, bool) {
	s.values.mu.Lock()
	defer s.values.mu.Unlock()
	value, known := s.values.known[name]
	return value.Reveal(), known
}

// ReadValues reads the secrets that it has not tried yet, and returns those of them all that have no value.
func (s *Session) ReadValues(ctx context.Context, names []string) []Unread {
	s.values.mu.Lock()
	untried := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !s.values.known[name].Empty() || s.values.unknown[name].Error != nil
	})
	s.values.mu.Unlock()
	s.fetchValues(ctx, untried)
	s.values.mu.Lock()
	defer s.values.mu.Unlock()
	var out []Unread
	for _, name := range names {
		if s.values.known[name].Empty() {
			out = append(out, s.values.unknown[name])
		}
	}
	return out
}

// NeedValues is ReadValues for a command that cannot do without one.
func (s *Session) NeedValues(ctx context.Context, names []string) error {
	var all []error
	for _, u := range s.ReadValues(ctx, names) {
		all = append(all, u.Error)
	}
	return errors.Join(all...)
}

// forSecretManager is how long a command waits for Secret Manager. Most can do without it.
const forSecretManager = 30 * time.Second

func (s *Session) fetchValues(ctx context.Context, names []string) {
	file := sync.OnceValues(func() (map[string]vault.Secret, error) { return s.Vault().Values().Load(s.Bundle) })
	places := map[string]func() (scaleway.SecretValue, error){}
	var all sync.WaitGroup
	for _, name := range names {
		from := s.Estate.Secrets.Values[name]
		if from.SecretManager == "" {
			all.Go(func() { s.keepValue(s.fromFile(name, file)) })
			continue
		}
		if places[from.SecretManager] == nil { // a user and a password are of one version
			places[from.SecretManager] = sync.OnceValues(func() (scaleway.SecretValue, error) { return s.askSecretManager(ctx, from.SecretManager) })
		}
		read := places[from.SecretManager]
		all.Go(func() { s.keepValue(fromSecretManager(name, from, read)) })
	}
	all.Wait()
}

func (s *Session) askSecretManager(ctx context.Context, place string) (scaleway.SecretValue, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return scaleway.SecretValue{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, forSecretManager)
	defer cancel()
	return cloud.SecretValue(ctx, place)
}

func (s *Session) keepValue(value vault.Secret, u Unread) {
	s.values.mu.Lock()
	defer s.values.mu.Unlock()
	if s.values.known == nil {
		s.values.known, s.values.unknown = map[string]vault.Secret{}, map[string]Unread{}
	}
	if u.Error != nil {
		s.values.unknown[u.Name] = u
		return
	}
	s.learn(value)
	s.values.known[u.Name] = value
}

func (s *Session) fromFile(name string, load func() (map[string]vault.Secret, error)) (vault.Secret, Unread) {
	u := Unread{Name: name}
	all, err := load()
	switch told, is := errors.AsType[*outcome.Error](err); {
	case is:
		u.Error = &outcome.Error{Code: told.Code, What: "the secret " + name + " cannot be read", Why: told.What + ": " + told.Why, Do: told.Do}
	case err != nil:
		u.Error = outcome.CannotTell("the secret "+name+" cannot be read", "", "run the command again").Because(err)
	case all[name].Empty():
		do := "run `bastide secrets set " + s.Path() + " " + shell.Word(name) + "`"
		if len(all) == 0 && s.Estate.KeepsCopies() {
			do += "; if you lost the file, run `bastide secrets restore " + s.Path() + "`"
		}
		u.Missing, u.Error = true, outcome.Refuse("the secret "+name+" is not set", s.Vault().Values().Path()+" does not have it", do)
	}
	return all[name], u
}

func fromSecretManager(name string, from estate.SecretValue, read func() (scaleway.SecretValue, error)) (vault.Secret, Unread) {
	u, where := Unread{Name: name}, from.SecretManager+" in Secret Manager: "
	found, err := read()
	switch {
	case errors.Is(err, scaleway.ErrSecretDenied):
		u.Error = outcome.Refuse("the secret "+name+" cannot be read", where+err.Error(),
			"use the key from `bastide iam ENV bastide`, or give yours SecretManagerReadOnly and SecretManagerSecretAccess")
		return vault.Secret{}, u
	case errors.Is(err, scaleway.ErrSecretOnce):
		u.Error = outcome.Refuse("the secret "+name+" cannot be read", where+err.Error(), "store it in a secret without that policy, and name that one in secrets.values")
		return vault.Secret{}, u
	case err != nil:
		u.Error = outcome.CannotTell("the secret "+name+" cannot be read", where+err.Error(), fmt.Sprintf(
			"run the command again; if you cannot wait, write `%s: {}` in secrets.values, and run `bastide secrets set ENV %s`", name, shell.Word(name)))
		return vault.Secret{}, u
	}
	value, err := secretref.Value([]byte(found.Data.Reveal()), from.Key)
	if found.Missing == "" && err != nil {
		found.Missing = err.Error()
	}
	if found.Missing != "" {
		form := "it"
		if from.Key != "" {
			form = fmt.Sprintf(`JSON such as {%q: "..."}`, from.Key)
		}
		u.Missing, u.Error = true, outcome.Refuse("the secret "+name+" is not set", where+found.Missing, "write "+form+" to FILE, then run `"+found.Store+"`")
	}
	return vault.NewSecret(value), u
}

// passwordStep is the step that makes a secret, if that is the password of a user of the estate's database.
func passwordStep(e *estate.Estate, name string) string {
	folder, user := path.Split(path.Join("/", e.Secrets.Values[name].SecretManager))
	if p := e.Services.Postgres; p == nil || strings.TrimSuffix(folder, "/") != blueprint.PasswordsPath(e.Name) ||
		!slices.ContainsFunc(p.Users, func(u estate.DatabaseUser) bool { return u.Name == user }) {
		return ""
	}
	return blueprint.ID(blueprint.KindPostgresUser, user)
}

// renewPasswords reads the database's passwords again, which this run may have made.
func (s *Session) renewPasswords(ctx context.Context, e *estate.Estate) {
	var names []string
	for name := range e.Secrets.Values {
		if s.Wrote() && passwordStep(e, name) != "" {
			names = append(names, name)
		}
	}
	s.fetchValues(ctx, names)
}

// knownValues are those that were read.
func (s *Session) knownValues() []string {
	s.values.mu.Lock()
	defer s.values.mu.Unlock()
	var out []string
	for _, value := range s.values.known {
		out = append(out, value.Reveal())
	}
	return out
}
