package preflight

import (
	"io"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
)

func TestClock(t *testing.T) {
	for ahead, want := range map[time.Duration]string{
		59 * time.Second:  "",
		time.Minute:       "warns: 1m ahead of",
		-9 * time.Minute:  "warns: 9m behind",
		10 * time.Minute:  "blocks: 10m ahead of",
		-10 * time.Minute: "blocks: 10m behind",
	} {
		expectProblems(t, ahead.String(), Clock(ahead), want)
	}

	expectProblems(t, "without a purchase", checkClock(t.Context(), Input{Ahead: time.Hour}), "warns: ahead of")
}

func TestSecretsMatterOnlyForAChange(t *testing.T) {
	in := Input{Replica: func() error { return outcome.Refuse("no key", "", "") }}
	expectProblems(t, "an empty plan", checkSecrets(t.Context(), in), "")

	in.Plan.Actions = []plan.Action{newServer}
	expectProblems(t, "a change", checkSecrets(t.Context(), in), "blocks: no key")
	expect(t, "the error of plan", checkSecrets(t.Context(), in).PlanErr(), nil)
}

func TestAnSSHKeyIsNeededForTheBastionAndForMetal(t *testing.T) {
	for name, c := range map[string]struct {
		action             plan.Action
		public, unreadable bool
		key, want          string
		err                error
	}{
		"it fits":              {action: newServer, key: "admin"},
		"none fits":            {action: newServer, want: "blocks: or of the project"},
		"unknown project keys": {action: newServer, unreadable: true, want: "warns: may not read those of the project"},
		"a failed search":      {action: newServer, err: io.EOF, want: "blocks: did not finish"},
		"no purchase":          {action: keptServer},
		"public":               {action: newServer, public: true},
		"public with metal":    {action: metalServer(metalType), public: true, want: "blocks: none of your SSH keys"},
	} {
		in := Input{
			Estate:    &estate.Estate{Admin: estate.Admin{PublicKeys: []string{"admin"}}},
			Plan:      plan.Plan{Actions: []plan.Action{c.action}},
			Inventory: &scaleway.Inventory{},
			SSHKeys:   func() (keys, skipped []string, err error) { return []string{"other", c.key}, nil, c.err },
		}
		in.Inventory.KeysUnreadable = c.unreadable
		if c.public {
			in.Estate.Network.Mode = estate.ModePublic
		}

		expectProblems(t, name, checkSSHKey(t.Context(), in), c.want)
	}
}
