package rotate

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/talostest"
	"bastide/internal/vault"
)

func TestThePlanNamesEveryDisturbance(t *testing.T) {
	for _, c := range []struct {
		version string
		count   int
		want    string
		workers bool
	}{
		{"v1.13.5", 3, "each control plane node reboots 4 times", true},
		{"v1.14.1", 3, "each control plane node reboots 3 times", false},
		{"v1.13.5", 1, "outage: the only control plane node reboots 3 times", true},
		{"v1.14.1", 1, "outage: the only control plane node reboots 2 times", false},
	} {
		e := talostest.Estate(t)
		e.Talos.Version, e.ControlPlane.Count = c.version, c.count
		if said := forecast(e, talostest.Bundle(t)); !strings.Contains(said, c.want) || strings.Contains(said, "each worker") != c.workers {
			t.Errorf("%+v:\n%s", c, said)
		}
	}
}

func TestWhatIsLeftToReplaceComesFromTheFile(t *testing.T) {
	e := talostest.Estate(t)
	e.Backup, e.GitOps = &estate.Backup{}, &estate.GitOps{Credentials: "git-login"}
	e.Store.Replica = &estate.Replica{Bucket: "far"}
	e.Services.Postgres = &estate.Postgres{Users: []estate.DatabaseUser{{Name: "app"}, {Name: "report"}}}
	e.Secrets.Values = map[string]estate.SecretValue{"SMTP": {SecretManager: "app/smtp"}, "TOKEN": {}}
	said := advice.Fill(strings.Join(leftToReplace(e, []string{"redis"}, []string{"ci/robot"}), "\n"), "env")
	for _, want := range []string{"bastide iam env bastide --new-key", "bastide iam env backup --new-key | sh", "git-login", "replica far",
		"users app, report",
		"new version of app/smtp", "bastide secrets set env TOKEN", "charts redis", "Secrets ci/robot"} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in:\n%s", want, said)
		}
	}
}

func TestStepsAreNumberedWithoutAGap(t *testing.T) {
	for count, steps := range map[int]int{1: 7, 3: 8} {
		e := talostest.Estate(t)
		e.ControlPlane.Count = count
		bundle := talostest.Bundle(t)
		for n := 1; n <= steps; n++ {
			stage := bundle.Stage()
			line := "bastide: " + position(wholeOrder(e, stage), stage) + ": " + wholeWords[stage]
			if !strings.Contains(line, fmt.Sprintf("step %d of %d", n, steps)) || len(line) > 80 {
				t.Errorf("step %d with %d control plane nodes: %s", n, count, line)
			}
			var err error
			if bundle, err = following(e, bundle); err != nil {
				t.Fatal(err)
			}
		}
		if bundle.Stage() != vault.Settled {
			t.Errorf("after %d steps the stage is %s", steps, bundle.Stage())
		}
	}
}
