//go:build cluster || soak

package e2e

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/rehearsal"
	"bastide/internal/tier"
)

// Every up is killed at its first change of the estate, alternately before and after it,
// until one succeeds; then destroy in the same way. So each run finds the estate in
// another state, with only seconds in between, and takes over the last run's lock.
func TestKilledAtTheFirstChangeAgainAndAgain(t *testing.T) {
	t.Parallel()
	p, e := performOn(t, tier.Pick(small, small, plain(t)))
	empty := census(t, p)
	up := []string{"up", p.Stage.Env, "--yes"}
	ups := chainUntil(t, p, func(_ int, at string) bool {
		return strings.HasSuffix(at, "/action") || strings.Contains(at, "/talos/")
	}, up...)
	for _, when := range []string{"before", "after"} { // a chain can step over a call
		strike(t, p, kill{1, when, "~^/talos/.*/Bootstrap$"}, up...)
	}
	ups += chain(t, p, up...)
	play(t, p, 0, "plan", p.Stage.Env, "--exit-code")
	wholeOnce(t, p, e)
	oneBootstrap(t, p)
	report(t, p, "up", ups)
	if ups == 0 || hits(changes(t, p))["RPC /talos/*/Bootstrap"] == 0 {
		t.Error("no kill hit the Bootstrap")
	}
	seen := len(changes(t, p))
	downs := chain(t, p, wipe(p, e)...)
	nothingLeft(t, p, empty)
	report(t, p, "destroy", downs, seen)
	if downs == 0 {
		t.Error("no kill hit destroy")
	}
}

// ofTheEstate are the calls of the Scaleway API and of nodes, without those for lock and
// journal, with which every run starts.
const ofTheEstate = "~^/([a-z-]+/v[0-9]|talos/)"

// chain repeats a command and kills it at its first change of the estate, until it
// succeeds. Kills before a change alone would make no progress. Neither would kills after
// changes that every run repeats, such as setting a password. So if a kill is the same as
// an earlier one, the next one is a change later.
func chain(t *testing.T, p *rehearsal.Play, args ...string) (kills int) {
	t.Helper()
	return chainUntil(t, p, func(int, string) bool { return false }, args...)
}

// chainUntil also stops when enough says so. That gets the number of kills, and the call of the last one.
func chainUntil(t *testing.T, p *rehearsal.Play, enough func(kills int, at string) bool, args ...string) (kills int) {
	t.Helper()
	const most = 250 // no estate of a test has so many changes
	nth, been := 1, map[string]bool{}
	for ; kills < most; kills++ {
		k := kill{nth, []string{"before", "after"}[kills%2], ofTheEstate}
		if s := strike(t, p, k, args...); !s.killed {
			return kills
		}
		at := lastKilled(t, p)
		if enough(kills+1, at) {
			return kills + 1
		}
		where := k.when + " " + at
		if been[where] {
			nth++
		} else {
			nth = max(1, nth-1)
		}
		been[where] = true
	}
	log := changes(t, p)
	t.Fatalf("bastide %s still has something to change after %d kills; the last were of %v", args[0], most, log[max(0, len(log)-8):])
	return 0
}

// lastKilled is the call at which the last kill happened.
func lastKilled(t testing.TB, p *rehearsal.Play) string {
	t.Helper()
	log := changes(t, p)
	for _, l := range slices.Backward(log) {
		if strings.HasPrefix(l.Fault, "killed") {
			return l.Method + " " + l.Path
		}
	}
	t.Fatal("nothing was killed")
	return ""
}

// report prints the number of kills and the operations that they hit.
func report(t *testing.T, p *rehearsal.Play, command string, kills int, from ...int) {
	t.Helper()
	log := changes(t, p)
	for _, n := range from {
		log = log[n:]
	}
	struck := hits(log)
	all := map[string]bool{}
	for _, l := range log {
		all[l.operation()] = true
	}
	var missed []string
	for op := range all {
		if struck[op] == 0 {
			missed = append(missed, op)
		}
	}
	slices.Sort(missed)
	t.Logf("%s: %d kills survived (in a chain, %d of %d operations hit; landed on their own: %s)", command, kills, len(struck), len(all),
		strings.Join(missed, ", "))
}

func nothingLeft(t *testing.T, p *rehearsal.Play, empty string) {
	t.Helper()
	if left, err := p.Owned(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("left over: %v (%v)", left, err)
	}
	if now := census(t, p); now != empty {
		t.Errorf("the region is not as it was before; it holds\n%s\nand held\n%s", now, empty)
	}
}
