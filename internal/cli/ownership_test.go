package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/sim/api"
	"bastide/internal/tier"
	"bastide/internal/vault"
	"bastide/test/dataloss/estatetest"
)

// live is a running estate, which was created from an ordinary environment.
type live struct {
	*estatetest.World
	env   string
	point string // a restore point, if the file has backups
}

func newLive(w *estatetest.World) *live {
	l := &live{World: w, point: "2027-01-01T00:00:00Z"}
	l.env = l.checkout(w.Dir)
	l.want(outcome.Done, "", "up", l.env, "--yes")

	e, err := estate.Load(l.env)
	w.Must(err)
	if e.TakesPoints() {
		text := l.want(outcome.Done, "", "backup", "create", l.env)
		l.point = regexp.MustCompile(`20[0-9-]{8}T[0-9:]{8}Z`).FindString(text)
		time.Sleep(time.Minute)
		l.want(outcome.Done, "", "backup", "create", l.env)
	}
	return l
}

// checkout copies an environment to an ordinary folder. The shell gets its age key, as that of sim env would.
func (l *live) checkout(env string) string {
	dir := l.TempDir()
	l.Must(os.CopyFS(dir, os.DirFS(env)))
	l.Must(os.RemoveAll(filepath.Join(dir, ".bastide-simulated")))

	if key, err := os.ReadFile(os.Getenv(vault.IdentityVariable)); err == nil {
		l.Setenv(vault.IdentityVariable, string(key))
	}
	return dir
}

// namesake returns an environment with the same file and a new secrets bundle, as after a second init.
func (l *live) namesake(newAgeKey bool) string {
	dir := l.checkout(l.env)
	l.Must(os.Remove(filepath.Join(dir, vault.FileName)))

	if newAgeKey {
		identity, err := age.GenerateX25519Identity()
		l.Must(err)
		l.Must(os.WriteFile(filepath.Join(dir, vault.IdentityName), []byte(identity.String()), 0o600))
		l.rewrite(dir, `age1[0-9a-z]+`, identity.Recipient().String())
	}

	l.want(outcome.Done, "", "secrets", "new", dir)
	return dir
}

func (l *live) rewrite(env, pattern, with string) {
	file := filepath.Join(env, estate.FileName)
	text, err := os.ReadFile(file)
	l.Must(err)
	l.Must(os.WriteFile(file, regexp.MustCompile(pattern).ReplaceAll(text, []byte(with)), 0o600))
}

// run ends watch after its second check, by the test's fake time.
func (l *live) run(args ...string) (outcome.Code, string) {
	l.Helper()
	ctx, cancel := context.WithCancel(l.Context())
	defer cancel()
	if args[0] == "watch" {
		defer time.AfterFunc(90*time.Second, cancel).Stop()
	}

	defer l.Cluster.HangUp()
	return execute(ctx, l.T, args...)
}

func (l *live) want(code outcome.Code, says string, args ...string) string {
	l.Helper()
	got, text := l.run(args...)
	if got != code || !strings.Contains(text, says) {
		l.Fatalf("bastide %s: exit code %d, want %d, and %q in:\n%s", strings.Join(args, " "), got, code, says, text)
	}
	return text
}

func (l *live) servers() (ids []string) {
	var list struct{ Servers []struct{ ID string } }
	l.Must(json.Unmarshal([]byte(l.Scaleway(http.MethodGet, "/instance/v1/zones/fr-par-1/servers", "")), &list))
	for _, server := range list.Servers {
		ids = append(ids, server.ID)
	}
	return ids
}

func (l *live) stopServers() {
	for _, id := range l.servers() {
		l.Scaleway(http.MethodPost, "/instance/v1/zones/fr-par-1/servers/"+id+"/action", `{"action": "poweroff"}`)
	}
	time.Sleep(10 * time.Minute)
}

// changes returns the calls that have changed something at Scaleway or in a bucket.
func (l *live) changes() (calls []string) {
	var log []api.Request
	l.Must(json.Unmarshal([]byte(l.Scaleway(http.MethodGet, "/sim/requests", "")), &log))
	for _, r := range log {
		if r.Mutating {
			calls = append(calls, r.Method+" "+r.Host+r.Path)
		}
	}
	return calls
}

// forgetSecrets makes the bucket look as an older release left it.
func (l *live) forgetSecrets() {
	bucket := l.Bucket()
	text, err := bucket.TeamRecord(l.Context())
	l.Must(err)

	var record map[string]json.RawMessage
	l.Must(json.Unmarshal(text, &record))
	delete(record, "secrets")

	text, err = json.Marshal(record)
	l.Must(err)
	l.Must(bucket.KeepTeamRecord(l.Context(), text))
}

// exempt lists the commands that are not tried with other secrets, by the reason.
var exempt = map[string][]string{
	"it starts a region of its own":                                {"rehearse"},
	"it deletes only resources with its own tags":                  {"probe"},
	"it gives the environment the estate's secrets":                {"secrets restore --replace"},
	"it deletes only an estate that was created with a time limit": {"destroy --expired"},
}

func TestNoCommandChangesAnEstateWithOtherSecrets(t *testing.T) {
	for name, c := range map[string]struct{ backups, older, newAgeKey, onDemand bool }{
		"a door that is shut at rest":           {onDemand: true},
		"another age key":                       {backups: true, newAgeKey: true},
		"the same age key, without copies":      {},
		"an older release, with copies":         {backups: true, older: true},
		"an older release, and another age key": {older: true, newAgeKey: true},
	} {
		if !tier.Soak && !c.onDemand && (c.older || !c.backups) { // each takes half a minute
			continue
		}

		patch := "{}"
		if c.backups {
			patch = estatetest.Backups
		} else if c.onDemand {
			patch = "admin: {talosApi: onDemand}"
		}

		t.Run(name, func(t *testing.T) {
			estatetest.Run(t, func(w *estatetest.World) {
				l := newLive(w)
				if c.older {
					l.forgetSecrets()
				}
				other := l.namesake(c.newAgeKey)
				l.rewrite(other, `198\.51\.100\.7/32`, "198.51.100.0/24") // so that up has work to do

				l.changesNothing(other, "running")
				l.stopServers()
				l.changesNothing(other, "stopped")
			}, patch)
		})
	}
}

func (l *live) changesNothing(env, nodes string) {
	var onNodes []string
	l.Cluster.Change = func(what string, effect func()) error {
		onNodes = append(onNodes, what)
		effect()
		return nil
	}

	refused := map[string]bool{}
	for _, line := range everyCommandLine(l.T, l.point) {
		if isListed(line.name, exempt) {
			continue
		}
		before := len(l.changes())
		onNodes = nil

		code, text := l.run(line.in(env)...)

		if changed := append(l.changes()[before:], onNodes...); len(changed) > 0 {
			l.Errorf("with %s nodes, bastide %s changed %v, and ended with %d:\n%s", nodes, line.name, changed, code, text)
		}
		if code == outcome.Refused && strings.Contains(text, "staging has other secrets than") {
			refused[line.name] = true
		}
	}

	for _, name := range []string{"destroy", "backup delete", "image prune", "up", "up --new-cluster", "restore", "maintain"} {
		if !refused[name] {
			l.Errorf("with %s nodes, bastide %s did not refuse; these did: %v", nodes, name, slices.Sorted(maps.Keys(refused)))
		}
	}
}

// The bucket of an older release cannot tell the two bundles apart, if it has no copies and the age key is the same.
func TestNodesTellOtherSecretsIfTheBucketCannot(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.forgetSecrets()
		other := l.namesake(false)

		l.want(outcome.Refused, "staging-cp-1 belongs to another cluster", "destroy", other, "--yes", "--no-last-snapshot")
		l.want(outcome.Refused, "staging-cp-1 belongs to another cluster", "image", "prune", other, "--yes")

		l.stopServers()
		l.want(outcome.Done, "cannot check that staging was created from this environment", "destroy", other, "--dry-run")

		// up has to start the nodes to find out. The bucket must not take the wrong environment for the owner.
		l.want(outcome.Failed, "belongs to another cluster", "up", other, "--yes")
		l.stopServers()
		l.want(outcome.Done, "staging is up", "up", l.env, "--yes")
	})
}

func TestLaterSecretsAreNotThoseOfAStoppedEstate(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.forgetSecrets()
		l.stopServers()
		time.Sleep(2 * time.Hour)

		l.want(outcome.Refused, "created later than all of the estate's servers", "destroy", l.namesake(false), "--yes")
		l.want(outcome.Done, "staging has no resources", "destroy", l.env, "--yes", "--no-last-snapshot")
	})
}

func TestAnotherBucketInTheFileHidesNothing(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		other := l.namesake(true)
		l.rewrite(other, "staging-own", "staging-other")
		l.stopServers()

		l.want(outcome.Refused, "staging has other secrets than", "destroy", other, "--yes")
	}, estatetest.Backups)
}

func TestNodesOutvoteTheBucket(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		other := l.namesake(false)
		sealed, err := os.ReadFile(filepath.Join(other, vault.FileName))
		w.Must(err)
		record := fmt.Sprintf(`{"format": 1, "secrets": {"cluster": "other", "files": [%q]}}`, vault.Digest(sealed))
		w.Must(w.Bucket().KeepTeamRecord(w.Context(), []byte(record)))

		l.want(outcome.Refused, "staging has other secrets than", "destroy", other, "--yes")
		l.want(outcome.Done, "", "node", "reboot", l.env, "staging-web-1", "--yes")
	})
}

func TestOtherSecretsAreDeletedOnRequest(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		other := l.namesake(true)

		l.want(outcome.Refused, "add --other-secrets", "backup", "delete", other, l.point, "--yes")
		l.want(outcome.Done, "deleted the restore point", "backup", "delete", other, l.point, "--yes", "--other-secrets")
		l.want(outcome.Refused, "add --no-last-snapshot", "destroy", other, "--yes", "--other-secrets")
		l.want(outcome.Done, "", "destroy", other, "--yes", "--other-secrets", "--no-last-snapshot")
		if left := l.servers(); len(left) > 0 {
			t.Errorf("these servers are left: %v", left)
		}

		// What destroy has kept is still the other cluster's, but a new one may begin next to it.
		l.want(outcome.Refused, "add --other-secrets", "destroy", other, "--delete-data", "store", "--confirm", "staging")
		l.want(outcome.Refused, "has other secrets", "up", other, "--new-cluster", "--delete-data", "buckets", "--confirm", "staging")
		l.want(outcome.Refused, "has other secrets", "restore", other, "--database", "app", "--confirm", "staging")
		l.want(outcome.Done, "staging is up", "up", other, "--new-cluster", "--yes")

		l.stopServers()
		l.want(outcome.Refused, "has other secrets", "destroy", l.env, "--yes")
		l.Setenv(vault.IdentityVariable, "") // the earlier cluster's bundle is still among the copies
		l.want(outcome.Refused, "other secrets", "destroy", l.env, "--yes")
	}, estatetest.Backups)
}

func TestAdviceForOtherSecretsBringsTheEstateBack(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		other := l.namesake(false)
		l.stopServers()

		l.want(outcome.Refused, "`bastide secrets restore "+other+" --replace`", "up", other, "--yes")
		l.want(outcome.Done, "", "secrets", "restore", other, "--replace")
		l.want(outcome.Done, "staging is up", "up", other, "--yes")
	}, estatetest.Backups)
}

func TestOwnEstateIsNotTakenForAnother(t *testing.T) {
	loseAgeKey := func(l *live) { l.Setenv(vault.IdentityVariable, "") }
	encryptAgain := func(l *live) {
		second, err := age.GenerateX25519Identity()
		l.Must(err)
		l.rewrite(l.env, `- age1[0-9a-z]+`, "$0\n  - "+second.Recipient().String())
		l.want(outcome.Done, "", "secrets", "rekey", l.env)
	}

	for name, change := range map[string]func(*live){
		"the age key is lost":              loseAgeKey,
		"it is lost, with an older bucket": func(l *live) { l.forgetSecrets(); loseAgeKey(l) },
		"it is lost, in an old checkout": func(l *live) {
			old := l.checkout(l.env)
			encryptAgain(l)
			l.want(outcome.Done, "", "up", l.env, "--yes")
			l.env = old
			loseAgeKey(l)
		},
		"the bundle is lost":             func(l *live) { l.Must(os.Remove(filepath.Join(l.env, vault.FileName))) },
		"the bundle was encrypted again": encryptAgain,
		"that, with an older bucket":     func(l *live) { l.forgetSecrets(); encryptAgain(l) },
	} {
		t.Run(name, func(t *testing.T) {
			estatetest.Run(t, func(w *estatetest.World) {
				l := newLive(w)
				l.stopServers()
				change(l)

				l.want(outcome.Done, "staging is deleted", "destroy", l.env, "--yes", "--no-last-snapshot")
			}, estatetest.Backups)
		})
	}
}

func TestUnreadBucketStopsADeletion(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		other := l.namesake(true)
		l.stopServers()
		w.Faults(`{method: GET, path: "/staging-own/team.json", status: 403}`)

		l.want(outcome.Unknown, "cannot check that staging was created from this environment", "destroy", other, "--yes")
		l.want(outcome.Done, "staging has no resources", "destroy", l.env, "--yes", "--other-secrets", "--no-last-snapshot")
	})
}

func TestBaseDoesNotLiftTheProtection(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := &live{World: w}
		base := l.checkout(w.Dir)
		l.rewrite(base, "name: staging", "")
		prod := l.checkout(w.Dir)
		relative, err := filepath.Rel(prod, base)
		w.Must(err)
		file := "apiVersion: bastide/v1\nkind: Estate\nname: staging\nstore: {bucket: staging-own}\nextends: " + relative + "\n"
		w.Must(os.WriteFile(filepath.Join(prod, estate.FileName), []byte(file), 0o600))
		l.want(outcome.Done, "", "up", prod, "--yes")

		l.rewrite(base, "protected: true", "protected: false")
		const why = "only inherits protected: false from its base"
		l.want(outcome.Refused, why, "destroy", prod, "--yes")
		l.want(outcome.Done, "staging is up", "up", prod, "--yes")
		l.want(outcome.Refused, why, "destroy", prod, "--yes")
		l.want(outcome.Refused, why, "up", prod, "--delete-data", "buckets", "--confirm", "staging")

		l.rewrite(prod, "kind: Estate\n", "${0}protected: false\n")
		l.want(outcome.Done, "the last etcd snapshot", "destroy", prod, "--yes")
	}, "protected: true")
}
