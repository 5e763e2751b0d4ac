package wizard

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

const (
	hook = "https://hooks.slack.com/services/CANARY"
	beat = "https://beat.example.org/CANARY"
)

// offline has no API key, and looks up no releases.
func offline(t *testing.T, given map[string]string) Config {
	c := Config{Dir: filepath.Join(t.TempDir(), "shop"), Home: t.TempDir(), Given: given, Notice: func(string) {}}
	c.LookupEnv = func(name string) (string, bool) {
		value, has := map[string]string{builtInVariable: "1", "SCW_CONFIG_PATH": os.DevNull}[name]
		return value, has
	}
	c.API.LookupEnv = c.LookupEnv
	return c
}

func initialized(t *testing.T, c Config) *Result {
	t.Helper()
	r, err := Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestReceiversAreStoredAsSecrets(t *testing.T) {
	c := offline(t, map[string]string{"alerts": hook, "heartbeat": " " + beat})
	r := initialized(t, c)
	m := r.Estate.Maintenance
	want := estate.Alerts{Webhook: "${ALERTS_URL}", Heartbeat: "${HEARTBEAT_URL}", Chat: "slack"}
	if !m.InCluster || *m.Repair != (estate.Repair{RebootAfter: "5m", ReleaseAfter: "10m"}) || m.Alerts != want || len(r.Unset()) > 0 {
		t.Errorf("%+v, without %v", m, r.Unset())
	}
	bundle := vault.File{Path: filepath.Join(c.Dir, vault.FileName)}
	values, err := bundle.Values().Load(func() (*vault.Bundle, error) { return bundle.Load(vault.Keys{}, time.Now()) })
	if err != nil || values["ALERTS_URL"].Reveal() != hook || values["HEARTBEAT_URL"].Reveal() != beat {
		t.Errorf("the URLs are not stored: %v", err)
	}

	both := []string{"ALERTS_URL", "HEARTBEAT_URL"}
	second := offline(t, map[string]string{"name": "prod"})
	second.Extends = c.Dir
	r = initialized(t, second)
	shared := slices.ContainsFunc(r.Inherited, func(p estate.Problem) bool { return p.Path == "maintenance.alerts" })
	if !slices.Equal(r.Unset(), both) || shared {
		t.Errorf("a second environment lacks %v, and inherits %v", r.Unset(), r.Inherited)
	}

	if err := os.Remove(filepath.Join(c.Dir, estate.FileName)); err != nil {
		t.Fatal(err)
	}
	if unset := initialized(t, c).Unset(); !slices.Equal(unset, both) {
		t.Errorf("values.age was kept, and only %v are to be set", unset)
	}
}

func TestARehearsalHasThePodWithoutItsReceivers(t *testing.T) {
	c := offline(t, map[string]string{"alerts": hook, "heartbeat": beat})
	initialized(t, c)
	e, err := estate.Load(c.Dir)
	if err != nil {
		t.Fatal(err)
	}
	stage, err := rehearsal.Build(e, filepath.Join(t.TempDir(), "stage"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if e, err = estate.Load(stage.Env); err != nil {
		t.Fatal(err)
	}
	_, err = os.Stat(filepath.Join(stage.Env, vault.ValuesName))
	if m := e.Maintenance; !m.InCluster || m.Alerts != (estate.Alerts{}) || len(e.Secrets.Values) > 0 || err == nil {
		t.Errorf("%+v, %v, %v", m, e.Secrets.Values, err)
	}
}

func TestWhoIsAskedForReceivers(t *testing.T) {
	flags := map[string]string{}
	for _, s := range Settings {
		if !s.optional && s.Flag != "preset" {
			flags[s.Flag] = *s.field(new(defaults("shop", "")))
		}
	}
	for name, want := range map[string]struct {
		given          map[string]string
		answers, asked int
	}{
		"private":        {nil, 13, 9},
		"public":         {map[string]string{"from": "public"}, 13, 11},
		"empty flags":    {map[string]string{"alerts": "", "heartbeat": none}, 13, 7},
		"the input ends": {nil, 6, 7},
		"all by flags":   {flags, 0, 0},
	} {
		c := offline(t, want.given)
		asked := 0
		c.Ask = func(_ context.Context, q ui.Question, accept func(string) error) error {
			asked++
			if asked > want.answers {
				return io.EOF
			}
			return accept(q.Default)
		}
		e := initialized(t, c).Estate
		if m := e.Maintenance; asked != want.asked || !m.InCluster || !e.TakesPoints() || m.Alerts != (estate.Alerts{}) {
			t.Errorf("%s: %d questions give %+v", name, asked, m)
		}
	}
}

func TestAWrongReceiverIsNotQuoted(t *testing.T) {
	for _, given := range []map[string]string{{"alerts": "example.org/CANARY"}, {"heartbeat": "$CANARY"}} {
		if _, err := Run(t.Context(), offline(t, given)); err == nil || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("%v: %v", given, err)
		}
	}
}

func TestTheHostTellsTheChat(t *testing.T) {
	for address, want := range map[string]string{
		"Discord.com/api/webhooks/1/x": "discord", "discord.com/api/webhooks/1/x/slack": "slack", "chat.googleapis.com/v1/x": "google-chat",
		"prod-1.westeurope.logic.azure.com:443/x": "teams", "notdiscord.com/x": "", "example.org/hooks.slack.com": "",
	} {
		if got := (answers{Alerts: "https://" + address}).Chat(); got != want {
			t.Errorf("%s: %q", address, got)
		}
	}
}
