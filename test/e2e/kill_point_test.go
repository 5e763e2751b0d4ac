//go:build soak

package e2e

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/rehearsal"
	"bastide/internal/sim/fault"
)

// wantListed checks how many names in a list of scw have a text.
func wantListed(t *testing.T, p *rehearsal.Play, list, text string, n int) {
	t.Helper()
	if out := inRecords(t, p, "scw "+list+" -o template={{.Name}}"); strings.Count(out, text) != n {
		t.Errorf("%s has not %d of %s:\n%s", list, n, text, out)
	}
}

// The restore of a point, and then a rebuild in another region, are killed at their first change again and again.
func TestKilledWhileAPointComesBack(t *testing.T) {
	t.Parallel()
	p, e := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return bytes.Replace(text, []byte("postgres: true}"), []byte("postgres: true, copies: {}}\n"+
			"store: {policy: false, replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}"), 1)
	}))
	env := p.Stage.Env
	inRecords(t, p, `bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh; bastide backup create $ENV
		bastide backup copy $ENV; bastide door $ENV -- sh -e write.sh 2`)

	seen := len(changes(t, p))
	report(t, p, "restore", chain(t, p, "restore", env, "--point", "latest", "--confirm", e.Name), seen)
	inRecords(t, p, `bastide door $ENV -- sh -ex check.sh 1; bastide status $ENV`)
	wantListed(t, p, "block volume list", "-pvc-", 4)
	wantListed(t, p, "block snapshot list", "-point-", 4)
	wantListed(t, p, "rdb backup list", "-point-", 2)
	inRecords(t, p, `bastide restore $ENV --database app --confirm staging --point "$(bastide backup list $ENV | tail -1 | cut -d' ' -f1)"
		bastide door $ENV -- sh -ex check.sh 1 2`)

	inRecords(t, p, `scw instance server stop $(scw instance server list -o template={{.ID}})
		sed -i 's/fr-par/nl-ams/g; s/^store: {/&bucket: staging-in-amsterdam, /' $ENV/estate.yaml; bastide iam $ENV | sh`)
	seen = len(changes(t, p))
	report(t, p, "rebuild", chain(t, p, "restore", env, "--rebuild", e.BucketName(), "--confirm", e.Name), seen)
	inRecords(t, p, `bastide door $ENV -- sh -ex check.sh 1; bastide status $ENV`)
	wantListed(t, p, "block volume list zone=nl-ams-1", "-pvc-", 2)
	wantListed(t, p, "block snapshot list zone=nl-ams-1", "-point-", 0)
}

// ofOtherTests are the calls for the lock, the journal and the test of the bucket, and the snapshot that follows a
// finished restore.
var ofOtherTests = regexp.MustCompile(`/(lock|conditions)\.json$|/journal/|/requested-`)

// startOfASeal is the first of a seal's two calls. The next run uses an unsealed undo point as it is, so it would never
// reach the second. A kill before the second leaves the point unsealed too.
const startOfASeal = "PUT /bucket/points/*.json.*"

// killRule matches every call of an operation.
func killRule(l logged, when string) fault.KillRule {
	_, path, _ := strings.Cut(l.operation(), " ")
	path = strings.NewReplacer(`\*`, "[^/]+", "/bucket/", "/bastide-[^/]+/").Replace(regexp.QuoteMeta(path))
	return fault.KillRule{Nth: 1, When: when, Method: l.Method, Path: "~^" + path + "$"}
}

// unhit has a rule for each operation of some calls at which a log shows no kill.
func unhit(calls, log []logged, when string) (rules []fault.KillRule) {
	hit := hits(log)
	for _, l := range calls {
		if rule := killRule(l, when); hit[l.operation()] == 0 && !slices.Contains(rules, rule) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// A chain steps over calls. Here an undisturbed restore shows which operations there are, and later ones are killed
// before and after each of them.
func TestARestoreOfAPointIsKilledAtEveryOperation(t *testing.T) {
	t.Parallel()
	p, e := performOn(t, "testdata/estates/data")
	args := []string{"restore", p.Stage.Env, "--point", "latest", "--confirm", e.Name}
	inRecords(t, p, `bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh; bastide backup create $ENV`)
	seen := len(changes(t, p))
	play(t, p, 0, args...)
	calls := slices.DeleteFunc(changes(t, p)[seen:], func(l logged) bool {
		return ofOtherTests.MatchString(l.Path) || l.operation() == startOfASeal
	})
	inRecords(t, p, `bastide door $ENV -- sh -ex check.sh 1`)
	restores := 1
	for _, when := range []string{"before", "after"} {
		seen = len(changes(t, p))
		left := func() []fault.KillRule { return unhit(calls, changes(t, p)[seen:], when) }
		inRecords(t, p, `bastide door $ENV -- sh -e write.sh 2`)
		kills := 0
		for kills <= len(calls) && strikeAtAny(t, p, when+" a new operation", left(), args...).killed {
			kills++
			if when == "after" && hits(changes(t, p)[seen:])["DELETE /bucket/restore.json"] > 0 {
				break // that is the end, so another run would restore again
			}
		}
		report(t, p, "restore, "+when+" each operation", kills, seen)
		if missed := left(); kills == 0 || len(missed) > 0 {
			t.Errorf("%d kills missed %v", kills, missed)
		}
		restores++
		inRecords(t, p, `bastide door $ENV -- sh -ex check.sh 1; bastide status $ENV`)
		wantListed(t, p, "block volume list", "-pvc-", 2+2*restores)
		wantListed(t, p, "block snapshot list", "-point-", 2+2*restores)
		wantListed(t, p, "rdb backup list", "-point-", 1+restores)
	}
	inRecords(t, p, `bastide restore $ENV --confirm staging --point "$(bastide backup list $ENV | tail -1 | cut -d' ' -f1)"
		bastide door $ENV -- sh -ex check.sh 2`) // the undo
}
