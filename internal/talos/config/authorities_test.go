package config

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
	"bastide/internal/vault"
)

// renderedWith is the configuration of a node with a secrets bundle.
func renderedWith(t *testing.T, e *estate.Estate, b *vault.Bundle, node string) []byte {
	t.Helper()
	r, err := NewRenderer(e, b)
	if err != nil {
		t.Fatal(err)
	}
	made, err := r.Node(talostest.Node(e, node), testAddresses(e))
	if err != nil {
		t.Fatalf("%s, %q: %v", e.Talos.Version, b.Stage(), err)
	}
	return made.Bytes()
}

// Each stage of a whole rotation renders, reboots a node only where Talos needs that, and shows no secret in the plan.
func TestStagesOfAWholeRotation(t *testing.T) {
	for _, c := range []struct {
		version, node string
		reboots       []vault.Stage
	}{
		{"v1.13.5", "staging-cp-1", []vault.Stage{vault.Accept, vault.AcceptData, vault.IssueData, vault.FinishData}},
		{"v1.13.5", "staging-system-1", []vault.Stage{vault.AcceptData}},
		{"v1.14.1", "staging-cp-1", []vault.Stage{vault.AcceptData, vault.IssueData, vault.FinishData}},
		{"v1.14.1", "staging-system-1", nil},
	} {
		e := talostest.Estate(t)
		b := talostest.Bundle(t)
		e.Talos.Version = c.version
		text := func(b *vault.Bundle) []byte { return renderedWith(t, e, b, c.node) }
		first := b
		have := text(b)
		secrets := b.Secrets()
		b, err := b.Begin(c.version, time.Now())
		var rebooted []vault.Stage
		for ; err == nil && b.Stage() != vault.Settled; b, err = b.Advance(c.version, time.Now()) {
			want := text(b)
			change, err := Compare(have, want)
			if err != nil {
				t.Fatal(err)
			}
			have = want
			secrets = append(secrets, b.Secrets()...)
			if change.Mode == WithReboot {
				rebooted = append(rebooted, b.Stage())
			}
			shown := strings.Join(change.Lines, "\n")
			if slices.ContainsFunc(secrets, func(s vault.Secret) bool { return strings.Contains(shown, s.Reveal()) }) {
				t.Errorf("%s, %q: the plan shows a secret", c.version, b.Stage())
			}
		}
		if err != nil || !slices.Equal(rebooted, c.reboots) {
			t.Fatalf("%s of %s reboots in %v, want %v (%v)", c.node, c.version, rebooted, c.reboots, err)
		}
		if string(text(b)) != string(have) {
			t.Errorf("%s of %s changes after the last stage", c.node, c.version)
		}
		if slices.ContainsFunc(first.Secrets(), func(s vault.Secret) bool {
			return !slices.Contains(b.Secrets(), s) && strings.Contains(string(have), s.Reveal())
		}) || strings.Contains(string(have), first.DataKeys().Secretbox) {
			t.Errorf("%s of %s keeps an old secret", c.node, c.version)
		}
	}
}

// The file with both keys would lack that of a patch.
func TestAKeyOfAPatchStopsAWholeRotation(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "key.yaml", "cluster: {aescbcEncryptionSecret: "+strings.Repeat("A", 43)+"=}\n")}
	b, err := talostest.Bundle(t).Begin(e.Talos.Version, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	r, err := NewRenderer(e, b)
	if err == nil {
		_, err = r.Node(talostest.Node(e, "staging-cp-1"), testAddresses(e))
	}
	if err == nil || !strings.Contains(err.Error(), "aescbcEncryptionSecret") {
		t.Error(err)
	}
}
