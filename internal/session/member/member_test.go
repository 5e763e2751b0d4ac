package member

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

func TestWhoCanRead(t *testing.T) {
	now := time.Now()
	bundle, err := vault.StandIn("v1.13.5", now)
	if err != nil {
		t.Fatal(err)
	}
	reader := estate.Person{Name: "ci", Role: estate.PersonReader}
	for _, c := range []struct {
		person   estate.Person
		talosAPI string
		at       time.Time
		refusal  string
	}{
		{reader, "", now, ""},
		{reader, "", now.Add(vault.CredentialsLifetime + time.Hour), "they expired"},
		{reader, estate.TalosAPIOnDemand, now, ""},
		{estate.Person{Name: "ci", Groups: []string{"shop"}}, "", now, "no role"},
	} {
		credentials, err := bundle.Issue(c.person, vault.Access{}, now)
		if err != nil {
			t.Fatal(err)
		}
		e := &estate.Estate{Talos: estate.Talos{Version: "v1.13.5"}, Admin: estate.Admin{TalosAPI: c.talosAPI}}
		standIn, err := StandIn(e, credentials, c.at)
		switch {
		case c.refusal == "" && (err != nil || standIn.Fingerprint() == bundle.Fingerprint() || credentials.Fingerprint() != bundle.Fingerprint()):
			t.Errorf("a reader: %v, or the fingerprints are mixed up", err)
		case c.refusal != "" && (outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.refusal)):
			t.Errorf("got %v, want a refusal with %q", err, c.refusal)
		}
	}
}

func TestWhoAsksTalos(t *testing.T) {
	bundle, err := vault.StandIn("v1.13.5", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		talos    bool
		talosAPI string
		want     bool
	}{
		{false, "", false},
		{true, "", true},
		{true, estate.TalosAPIOnDemand, false}, // only an admin can open the port
	} {
		credentials, err := bundle.Issue(estate.Person{Name: "ci", Role: estate.PersonReader, Talos: &c.talos}, vault.Access{}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if got := AsksTalos(&estate.Estate{Admin: estate.Admin{TalosAPI: c.talosAPI}}, credentials); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
