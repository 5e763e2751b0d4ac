package compat

import (
	"reflect"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// storedTeam is the estate of the second release, and its bundle.
func storedTeam(t *testing.T) (*estate.Estate, vault.File) {
	e, err := estate.Load(second.stored + "env")
	check(t, err)
	return e, vault.File{Path: second.stored + "env/" + vault.FileName, Recipients: e.Recipients(), Team: e.People}
}

func TestStoredCredentialsOpen(t *testing.T) {
	e, file := storedTeam(t)
	headers, err := file.People().List()
	check(t, err)
	for _, name := range []string{"ada", "bob", "cleo"} {
		t.Run(name, func(t *testing.T) {
			user := vault.User{File: file, People: e.People, Keys: vault.Keys{IdentityFile: second.stored + "throwaway-" + name + ".txt"}}
			bundle, credentials, err := user.Open(storedAt)
			check(t, err)
			if bundle != nil {
				t.Fatal("their key opens the bundle")
			}
			kubeconfig, err := credentials.Kubeconfig(e.Name, credentials.Access.API, storedAt, 0)
			check(t, err)
			replaceable, others := credentials.AuthoritiesExpire()

			got := offers{}
			got.leaves("credentials", reflect.ValueOf(credentials))
			got.leaves("kubeconfig", reflect.ValueOf(kubeconfig))
			if talosconfig, err := credentials.Talosconfig(e.Name, []string{"192.0.2.1"}, nil, storedAt, 0); err == nil {
				got.leaves("talosconfig", reflect.ValueOf(talosconfig))
			}
			got.leaves("header", reflect.ValueOf(headers[name]))
			got.add("fingerprint: %s", credentials.Fingerprint())
			got.add("authorities expire: %s, %s", replaceable, others)
			got.includes(t, second, name)
		})
	}
}

func TestStoredValuesOpen(t *testing.T) {
	_, file := storedTeam(t)
	values, err := file.Values().Load(func() (*vault.Bundle, error) {
		return file.Load(vault.Keys{IdentityFile: second.stored + identity}, storedAt)
	})
	check(t, err)
	got := offers{}
	got.add("values: %d", len(values))
	for name, value := range values {
		got.add("%s: %q", name, value.Reveal())
	}
	got.includes(t, second, "values")
}

// The header of a bundle says for whom it was encrypted, so up sees without a key who has left since.
func TestStoredBundleNamesItsRecipients(t *testing.T) {
	_, file := storedTeam(t)
	unchanged, err := file.Turnover()
	check(t, err)
	file.Recipients = file.Recipients[:1]
	oneLeft, err := file.Turnover()
	check(t, err)
	if want := []string{"age1297pac4zpa...", "age1x25z9jhkcs..."}; unchanged.Due() || !slices.Equal(unchanged.Have, want) {
		t.Errorf("with the same recipients it says %+v, want nothing due for %q", unchanged, want)
	}
	if oneLeft.Untold || !slices.Contains(oneLeft.Left, "ines") || len(oneLeft.Joined) > 0 {
		t.Errorf("without the key of ines it says %+v", oneLeft)
	}
}
