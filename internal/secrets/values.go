package secrets

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/secretref"
	"bastide/internal/session"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// largestValue is also the limit of Secret Manager.
const largestValue = 64 << 10

// Input is where the value of a secret comes from: the first of these that is set.
type Input struct {
	File   string
	Prompt func(label string) ([]byte, error)
	Piped  io.Reader
}

func (in Input) read(name string) ([]byte, error) {
	from := in.Piped
	switch {
	case in.File == "-":
	case in.File != "":
		f, err := vault.OpenGiven(in.File)
		if err != nil { // its text has the path, which may be the secret by mistake
			return nil,
				outcome.Refuse(name+" was not set", "--from-file does not name a file that you can read", "correct the path")
		}
		defer func() { _ = f.Close() }()
		from = f
	case in.Prompt != nil:
		line, err := in.Prompt("value of " + name + " (one line)")
		if bytes.HasPrefix(line, []byte("-----BEGIN ")) {
			return nil, outcome.Refuse(name+" was not set", "the prompt takes one line, and this is the first of several",
				"name its file with --from-file")
		}
		return line, err
	}
	return io.ReadAll(io.LimitReader(from, largestValue+1))
}

// checkName refuses what is not the name of a secret. Its error does not repeat the argument, which may be NAME=VALUE.
func checkName(name string) error {
	if !estate.SecretName.MatchString(name) {
		return outcome.Refuse("that is not the name of a secret",
			"a name has letters, digits and underscores; a value is never an argument, which other users could see",
			advice.Sayf("pipe the value into `%s`", advice.Bastide("secrets", "set", advice.Env, "NAME")))
	}
	return nil
}

// Set stores a secret in the environment's encrypted file.
func Set(s *session.Session, name string, in Input) (changed bool, err error) {
	if err := cmp.Or(checkName(name), mayEncrypt(s, vault.ValuesName)); err != nil {
		return false, err
	}
	declared, is := s.Estate.Secrets.Values[name]
	if declared.SecretManager != "" {
		return false,
			outcome.Refuse(name+" was not set", "the file takes it from "+declared.SecretManager+" in Secret Manager",
				"store it there with scw; or write `"+name+": {}` in secrets.values, and run the command again")
	}
	b, err := s.Bundle()
	if err != nil {
		return false, err
	}
	data, err := in.read(name)
	if err != nil {
		return false, err
	}
	if len(data) > largestValue {
		return false, outcome.Refuse(name+" was not set", "its value has more than 64 KiB", "store only the secret part")
	}
	value, err := secretref.Value(data, "")
	if err != nil {
		return false, outcome.Refuse(name+" was not set", err.Error(),
			"pipe its value into the command, or name its file with --from-file")
	}
	changed, err = s.Vault().Values().Change(b, func(all map[string]vault.Secret) error {
		all[name] = vault.NewSecret(value)
		return nil
	})
	if err == nil && !is {
		s.Notice("to use it as ${" + name + "}, declare `" + name + ": {}` in secrets.values")
	}
	return changed, err
}

// Remove deletes a secret from the encrypted file, unless a file still needs it.
func Remove(s *session.Session, name string) error {
	if err := cmp.Or(checkName(name), mayEncrypt(s, vault.ValuesName)); err != nil {
		return err
	}
	b, err := s.Bundle()
	if err != nil {
		return err
	}
	_, err = s.Vault().Values().Change(b, func(all map[string]vault.Secret) error {
		if all[name].Empty() {
			return notStored(s, name)
		}
		users := usersOf(secretref.UsesOf(s.Estate).Of(name))
		if users != "" && s.Estate.Secrets.Values[name].SecretManager == "" {
			return outcome.Refuse(name+" was not removed", "it is used by "+users, "remove ${"+name+"} there first")
		}
		delete(all, name)
		return nil
	})
	return err
}

func notStored(s *session.Session, name string) error {
	return outcome.Refuse("there is no secret "+name, s.Vault().Values().Path()+" does not have it",
		advice.Sayf("see the names with `%s`", advice.Bastide("secrets", "list", advice.Env)))
}

// Show reads one secret, from where the file declares it.
func Show(ctx context.Context, s *session.Session, name string) (string, error) {
	if err := checkName(name); err != nil {
		return "", err
	}
	err := s.Values.Need(ctx, []string{name})
	value, _ := s.Values.Value(name)
	return value, err
}

// Listed is a secret without its value.
type Listed struct{ Name, Source, State, UsedBy string }

// List names the secrets that are declared or stored. It does not ask Secret Manager.
func List(s *session.Session) ([]Listed, error) {
	stored, err := s.Vault().Values().Load(s.Bundle)
	if err != nil {
		return nil, err
	}
	declared := s.Estate.Secrets.Values
	uses := secretref.UsesOf(s.Estate)
	names := slices.AppendSeq(slices.Collect(maps.Keys(stored)), maps.Keys(declared))
	slices.Sort(names)
	var out []Listed
	for _, name := range slices.Compact(names) {
		l := Listed{name, vault.ValuesName, "set", usersOf(uses.Of(name))}
		switch from, is := declared[name]; {
		case from.SecretManager != "":
			l.Source = strings.TrimSpace("Secret Manager: " + from.SecretManager + " " + from.Key)
			l.State = "not read"
			if !stored[name].Empty() {
				l.State += "; " + vault.ValuesName + " has one too"
			}
		case !is:
			l.State = "set, not declared"
		case stored[name].Empty():
			l.State = "not set"
		}
		out = append(out, l)
	}
	return out, nil
}

func usersOf(uses secretref.Uses) string {
	var out []string
	for _, u := range uses {
		if user := u.Patch + u.AddOn; !slices.Contains(out, user) {
			out = append(out, user)
		}
	}
	return strings.Join(out, ", ")
}

// Rekey encrypts the bundle and the values to the recipients of today. Both refuse the same recipients, and the
// values come first because only they may be unreadable by now.
func Rekey(s *session.Session) (*vault.Bundle, error) {
	if err := mayEncrypt(s, vault.FileName); err != nil {
		return nil, err
	}
	b, err := s.Bundle()
	if err != nil {
		return nil, err
	}
	turnover, err := s.Vault().Turnover()
	if err != nil {
		return nil, err
	}
	exists, err := s.Vault().Values().Rekey(b)
	if err != nil {
		return nil, err
	}
	if exists {
		s.Notice("encrypted " + s.Vault().Values().Path() + " again too")
	}
	if err := s.Vault().Rekey(b); err != nil {
		return nil, err
	}
	turnover.Untold = turnover.Untold || len(turnover.Have) == 0 // one key may have taken the place of another
	s.Notices(team.StillKnown(turnover))
	return b, nil
}
