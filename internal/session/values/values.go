// Package values reads the secrets that the files of an estate refer to, from values.age and Secret Manager.
package values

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
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/secretref"
	"bastide/internal/vault"
)

// Source is the environment that has the secrets.
type Source interface {
	Vault() vault.File
	Bundle() (*vault.Bundle, error)
	Cloud(context.Context, ...api.Decorator) (*scaleway.Cloud, error)
}

// Reader reads each secret once, so a run applies what it has shown. A value that is known never becomes
// unknown again.
type Reader struct {
	Source
	Estate *estate.Estate
	Learn  func(vault.Secret) // gets each value, to mask it

	ahead sync.WaitGroup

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

// Value returns a secret that this run has read.
func (r *Reader) Value(name string) (string, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	value, known := r.known[name]
	return value.Reveal(), known
}

// ReadAhead begins to read those of the named secrets that are at Scaleway. The others might need a passphrase. The
// caller ends ctx and calls wait when it no longer needs them.
func (r *Reader) ReadAhead(ctx context.Context, names func() []string) (wait func()) {
	r.ahead.Go(func() {
		remote := slices.DeleteFunc(names(), func(name string) bool {
			return r.Estate.SecretValues()[name].SecretManager == ""
		})
		failed := r.read(ctx, remote)

		r.mu.Lock()
		defer r.mu.Unlock()
		for _, u := range failed {
			if ctx.Err() != nil { // that says nothing about the secret
				delete(r.unknown, u.Name)
			}
		}
	})
	return r.ahead.Wait
}

// Read reads the named secrets, unless it has tried before. It returns all of them that have no value.
func (r *Reader) Read(ctx context.Context, names []string) []Unread {
	r.ahead.Wait()
	return r.read(ctx, names)
}

func (r *Reader) read(ctx context.Context, names []string) []Unread {
	r.mu.Lock()
	untried := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !r.known[name].Empty() || r.unknown[name].Error != nil
	})

	r.mu.Unlock()

	r.fetch(ctx, untried)

	r.mu.Lock()
	defer r.mu.Unlock()
	var out []Unread
	for _, name := range names {
		if r.known[name].Empty() {
			out = append(out, r.unknown[name])
		}
	}
	return out
}

// Need reads the named secrets, and fails if one of them has no value.
func (r *Reader) Need(ctx context.Context, names []string) error {
	var all []error
	for _, u := range r.Read(ctx, names) {
		all = append(all, u.Error)
	}
	return errors.Join(all...)
}

// secretManagerTimeout is how long a command waits for Secret Manager. Most can do without it.
const secretManagerTimeout = 30 * time.Second

// fetch reads the named secrets in parallel, and each of their sources only once.
func (r *Reader) fetch(ctx context.Context, names []string) {
	file := once.Values(func() (map[string]vault.Secret, error) { return r.Vault().Values().Load(r.Bundle) })
	places := map[string]func() (identity.SecretValue, error){}
	certificate := once.Values(func() (string, error) { return r.askForCertificate(ctx) })

	var wg sync.WaitGroup
	for _, name := range names {
		if r.Estate.LoginValues()[name].Key == estate.LoginCertificate {
			wg.Go(func() { r.keep(fromInstance(name, certificate)) })
			continue
		}

		from := r.Estate.SecretValues()[name]
		if from.SecretManager == "" {
			wg.Go(func() { r.keep(r.fromFile(name, file)) })
			continue
		}

		if places[from.SecretManager] == nil { // a user and a password must come from the same version
			places[from.SecretManager] = once.Values(func() (identity.SecretValue, error) {
				return r.askSecretManager(ctx, from.SecretManager)
			})
		}
		read := places[from.SecretManager]
		wg.Go(func() { r.keep(fromSecretManager(name, from, read)) })
	}

	wg.Wait()
}

func (r *Reader) askSecretManager(ctx context.Context, place string) (identity.SecretValue, error) {
	cloud, err := r.Cloud(ctx)
	if err != nil {
		return identity.SecretValue{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, secretManagerTimeout)
	defer cancel()
	return cloud.Identity().SecretValue(ctx, place)
}

// keep stores the value of a secret, or the reason why it has none.
func (r *Reader) keep(value vault.Secret, u Unread) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.known == nil {
		r.known, r.unknown = map[string]vault.Secret{}, map[string]Unread{}
	}
	if u.Error != nil {
		r.unknown[u.Name] = u
		return
	}

	if !r.isPublic(u.Name) {
		r.Learn(value)
	}

	r.known[u.Name] = value
}

// isPublic reports whether a value is the host, port or certificate in a database user's Secret. Output shows those.
func (r *Reader) isPublic(name string) bool {
	from, ok := r.Estate.LoginValues()[name]
	return ok && from.Key != "password"
}

func (r *Reader) fromFile(name string, load func() (map[string]vault.Secret, error)) (vault.Secret, Unread) {
	u := Unread{Name: name}
	all, err := load()
	explained, isExplained := errors.AsType[*outcome.Error](err)

	switch {
	case isExplained:
		u.Error = &outcome.Error{Code: explained.Code, What: "the secret " + name + " cannot be read",
			Why: explained.What + ": " + explained.Why, Do: explained.Do}
	case err != nil:
		u.Error = outcome.CannotTell("the secret "+name+" cannot be read", "", "run the command again").Because(err)
	case all[name].Empty():
		do := advice.Sayf("run `%s`", setCommand(name))
		if len(all) == 0 && r.Estate.KeepsCopies() {
			do = do.And(advice.Sayf("if you lost the file, run `%s`", advice.Bastide("secrets", "restore", advice.Env)))
		}
		u.Missing = true
		u.Error = outcome.Refuse("the secret "+name+" is not set", r.Vault().Values().Path()+" does not have it", do)
	}
	return all[name], u
}

// setCommand returns the command that stores a secret in values.age.
func setCommand(name string) advice.Command {
	return advice.Bastide("secrets", "set", advice.Env, name)
}

func fromSecretManager(
	name string, from estate.SecretValue, read func() (identity.SecretValue, error),
) (vault.Secret, Unread) {
	u := Unread{Name: name}
	where := from.SecretManager + " in Secret Manager: "

	found, err := read()
	switch {
	case errors.Is(err, identity.ErrSecretDenied):
		u.Error = outcome.Refuse("the secret "+name+" cannot be read", where+err.Error(),
			advice.Sayf("use the key from `%s`, or give yours SecretManagerReadOnly and SecretManagerSecretAccess",
				advice.Bastide("iam", advice.Env, "bastide")))
		return vault.Secret{}, u
	case errors.Is(err, identity.ErrSecretOnce):
		u.Error = outcome.Refuse("the secret "+name+" cannot be read", where+err.Error(),
			"store it in a secret without that policy, and name that one in secrets.values")
		return vault.Secret{}, u
	case err != nil && !estate.SecretName.MatchString(name): // it is not in secrets.values
		u.Error = outcome.CannotTell("the secret "+name+" cannot be read", where+err.Error(), "run the command again")
		return vault.Secret{}, u
	case err != nil:
		u.Error = outcome.CannotTell("the secret "+name+" cannot be read", where+err.Error(), advice.Sayf(
			"run the command again; if you cannot wait, write `%s: {}` in secrets.values, and run `%s`", name,
			setCommand(name)))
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
		u.Missing = true
		u.Error = outcome.Refuse("the secret "+name+" is not set", where+found.Missing,
			"write "+form+" to FILE, then run `"+found.Store+"`")
	}
	return vault.NewSecret(value), u
}

// PasswordStep returns the step that creates a secret, if the secret is the password of one of the estate's database
// users. Otherwise it returns nothing.
func PasswordStep(e *estate.Estate, name string) string {
	folder, user := path.Split(path.Join("/", e.SecretValues()[name].SecretManager))
	postgres := e.Services.Postgres
	if postgres == nil || strings.TrimSuffix(folder, "/") != blueprint.PasswordsPath(e.Name) {
		return ""
	}

	if !slices.ContainsFunc(postgres.Users, func(u estate.DatabaseUser) bool { return u.Name == user }) {
		return ""
	}
	return blueprint.ID(blueprint.KindPostgresUser, user)
}

// RenewPasswords reads the database's passwords again, after a run might have created them.
func (r *Reader) RenewPasswords(ctx context.Context) {
	var names []string
	for name := range r.Estate.SecretValues() {
		if PasswordStep(r.Estate, name) != "" {
			names = append(names, name)
		}
	}

	r.fetch(ctx, names)
}

// Known returns the values of all secrets that this run has read.
func (r *Reader) Known() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []string
	for name, value := range r.known {
		if !r.isPublic(name) {
			out = append(out, value.Reveal())
		}
	}
	return out
}
