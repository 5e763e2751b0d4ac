package compat

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// team is the stored estate of a release, and its bundle.
func (r release) team(t *testing.T) (*estate.Estate, vault.File) {
	if r == seventh { // its file names ~/kept.pub, which here is not the key that was applied
		home := t.TempDir()
		check(t, os.WriteFile(filepath.Join(home, "kept.pub"), read(t, r.stored+"env/ssh.key.pub"), 0o600))
		t.Setenv("HOME", home)
	}

	e, err := estate.Load(r.stored + "env")
	check(t, err)
	return e, vault.File{Path: r.stored + "env/" + vault.FileName, Recipients: e.Recipients(), Team: e.People}
}

func TestStoredCredentialsOpen(t *testing.T) { forEach(t, withTeam, credentialsOpen) }

func credentialsOpen(t *testing.T, r release) {
	e, file := r.team(t)
	headers, err := file.People().List()
	check(t, err)
	for _, name := range []string{"ada", "bob", "cleo"} {
		t.Run(name, func(t *testing.T) {
			user := vault.User{File: file, People: e.People, Keys: vault.Keys{IdentityFile: r.stored + "throwaway-" + name + ".txt"}}
			bundle, credentials, err := user.Open(r.at)
			check(t, err)
			if bundle != nil {
				t.Fatal("their key opens the bundle")
			}
			kubeconfig, err := credentials.Kubeconfig(e.Name, credentials.Access.API, r.at, 0)
			check(t, err)
			replaceable, others := credentials.AuthoritiesExpire()

			got := offers{}
			got.leaves("credentials", reflect.ValueOf(credentials))
			got.leaves("kubeconfig", reflect.ValueOf(kubeconfig))
			if talosconfig, err := credentials.Talosconfig(e.Name, []string{"192.0.2.1"}, nil, r.at, 0); err == nil {
				got.leaves("talosconfig", reflect.ValueOf(talosconfig))
			}
			got.leaves("header", reflect.ValueOf(headers[name]))
			got.add("fingerprint: %s", credentials.Fingerprint())
			got.add("authorities expire: %s, %s", replaceable, others)

			want := r.opened(t, name)
			if r == second && name == "bob" { // he has talos: false, so Talos refused the talosconfig that he got
				maps.DeleteFunc(want, func(line string, _ bool) bool { return strings.HasPrefix(line, "talosconfig: ") })
			}
			got.includesAll(t, r, want)
		})
	}
}

func TestStoredValuesOpen(t *testing.T) { forEach(t, withTeam, valuesOpen) }

func valuesOpen(t *testing.T, r release) {
	_, file := r.team(t)
	values, err := file.Values().Load(func() (*vault.Bundle, error) {
		return file.Load(vault.Keys{IdentityFile: r.stored + identity}, r.at)
	})
	check(t, err)
	got := offers{}
	got.add("values: %d", len(values))
	for name, value := range values {
		got.add("%s: %q", name, value.Reveal())
	}
	got.includes(t, r, "values")
}

// The header of a bundle says for whom it was encrypted, so up sees without a key who has left since.
func TestStoredBundleNamesItsRecipients(t *testing.T) { forEach(t, withTeam, bundleNamesItsRecipients) }

func bundleNamesItsRecipients(t *testing.T, r release) {
	_, file := r.team(t)
	unchanged, err := file.Turnover()
	check(t, err)
	file.Recipients = file.Recipients[:1]
	oneLeft, err := file.Turnover()
	check(t, err)
	want := map[release][]string{
		second: {"age1297pac4zpa...", "age1x25z9jhkcs..."},
		third:  {"age1ujpc287qwe...", "age1h9hawralw2...", "age1lenlfzvfcx..."},
		fourth: {"age1xrt54ym2v9...", "ines"},
		fifth:  {"age1trlrpwd0zp...", "ines"},
		sixth:  {"age1n3gtxsejkf...", "ines"},
	}[r]
	if unchanged.Due() || !slices.Equal(unchanged.Have, want) {
		t.Errorf("with the same recipients it says %+v, want nothing due for %q", unchanged, want)
	}
	if oneLeft.Untold || !slices.Contains(oneLeft.Left, "ines") || len(oneLeft.Joined) > 0 {
		t.Errorf("without the key of ines it says %+v", oneLeft)
	}
}

// Since the third release, journals are encrypted to the operators too.
func TestStoredJournalOpensForAnOperator(t *testing.T) {
	forEach(t, withOperators, journalOpensForAnOperator)
}

func journalOpensForAnOperator(t *testing.T, r release) {
	e, _ := r.team(t)
	s := session.New(e, session.Config{Path: r.stored + "env", Notice: func(string) {},
		LookupEnv: func(name string) (string, bool) {
			value, is := map[string]string{vault.IdentityVariable: r.stored + "throwaway-bob.txt"}[name]
			return value, is
		}})
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(r.at)) // a session reads the clock, which is a fake one here
		unseal, err := s.JournalDecrypter()
		check(t, err)
		for _, file := range r.glob(t, "bucket/journal*.jsonl.age") {
			text, err := unseal(read(t, file))
			if err != nil || !bytes.Equal(text, r.decrypt(t, file)) {
				t.Errorf("the operator does not read in %s what an admin reads: %v", file, err)
			}
		}
	})
}
