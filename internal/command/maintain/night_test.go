package maintain

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/tier"
)

// watcher is a machine that runs maintain.
type watcher struct {
	name   string
	role   alert.Role
	fresh  bool // it has nothing of its last round
	folder *memory
	keeper *Keeper // nil unless its process still runs
}

// night plays rounds on a site, and checks each call that they make.
type night struct {
	site
	t        *testing.T
	random   *rand.Rand
	bucket   *memory
	watchers []*watcher
	inboxes  []*inbox

	mu      sync.Mutex // held by the receivers
	story   []string
	existed map[string]bool // the problems that some round could see

	// Of the present round.
	running string // its user agent; empty once it is killed
	role    alert.Role
	kill    func()
	beaten  bool
}

func newNight(t *testing.T, s site, random *rand.Rand, kinds []string) *night {
	n := &night{site: s, t: t, random: random, bucket: &memory{}, existed: map[string]bool{}, watchers: []*watcher{
		{name: "the admin's server", role: alert.Admin, folder: &memory{}},
		{name: "the admin's CI", role: alert.Admin, fresh: true},
		{name: "the reader's server", role: alert.Reader, folder: &memory{}},
	}}
	n.off, n.deaf = map[string]bool{}, map[string]bool{}
	routes := http.NewServeMux()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if r.UserAgent() != n.running { // a real kill would have stopped this call
			w.WriteHeader(http.StatusGone)
			return
		}
		routes.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	routes.HandleFunc("/heartbeat", n.heartbeat)
	address := map[string]estate.Address{}
	for _, kind := range kinds {
		in := &inbox{night: n, kind: kind, open: map[string]alert.Item{}, missing: map[string]bool{}, endedByReader: map[string]bool{}}
		n.inboxes = append(n.inboxes, in)
		address[kind] = estate.Address(server.URL + "/" + kind + "/")
		routes.Handle("/"+kind+"/", in)
	}
	n.estate.Maintenance = estate.Maintenance{Alerts: estate.Alerts{
		Webhook: address[alert.Webhook], Alertmanager: address[alert.Alertmanager], Heartbeat: estate.Address(server.URL + "/heartbeat")}}
	return n
}

func (n *night) log(format string, args ...any) {
	n.story = append(n.story, fmt.Sprintf(format, args...))
}

// fail reports the first failure of a night, with what led to it.
func (n *night) fail(format string, args ...any) {
	if !n.t.Failed() {
		n.t.Errorf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(n.story, "\n"))
	}
}

func (n *night) check(err error) {
	if err != nil {
		n.fail("%v", err)
	}
}

func (n *night) heartbeat(http.ResponseWriter, *http.Request) {
	n.beaten = true
	if n.fileBroken {
		n.fail("a round without a file sent the heartbeat")
	}
	for _, in := range n.inboxes {
		for name, inBucket := range in.missing {
			if inBucket || n.role == alert.Reader {
				n.fail("the heartbeat hides that the %s has not heard of %s", in.kind, name)
			}
		}
	}
}

func (n *night) oneIn(times int) bool { return n.random.IntN(times) == 0 }

// drift is what happens between two rounds.
func (n *night) drift() {
	toggle := func(trouble bool, beginsOneIn int) bool {
		if trouble {
			return !n.oneIn(2)
		}
		return n.oneIn(beginsOneIn)
	}
	for _, w := range n.workers {
		// A worker comes back whole. Otherwise its problem would turn into one that no round has seen yet.
		if n.off[w] || n.deaf[w] {
			lasts := !n.oneIn(3)
			n.off[w], n.deaf[w] = n.off[w] && lasts, n.deaf[w] && lasts
		} else if n.oneIn(5) {
			n.off[w] = true
		} else {
			n.deaf[w] = n.oneIn(10) && !n.existed["warning node-down "+w]
		}
	}
	n.policyLost = toggle(n.policyLost, 8)
	n.keyExpires = toggle(n.keyExpires, 5)
	n.keyUnread = toggle(n.keyUnread, 5)
	n.outage = toggle(n.outage, 15)
	n.fileBroken = toggle(n.fileBroken, 25)
	switch {
	case n.lock == nil && n.oneIn(6):
		n.lock = &store.Lock{ID: "other", Acquired: n.now}
	case n.lock != nil && n.oneIn(8):
		n.lock = nil
	case n.lock != nil && n.oneIn(6): // it waits at a question
		n.lock.Changing = store.Changing{}
	case n.lock != nil && n.oneIn(3):
		n.lock.Changing = store.Changing{Nodes: map[string]time.Time{n.workers[n.random.IntN(len(n.workers))]: n.now}}
	}
	for _, in := range n.inboxes {
		in.mood = willing
		// With two receivers, the scheduler would decide how far the other one is at a kill.
		if n.oneIn(2) {
			moods := []mood{busyOnce, down, down, revoked, mute, killsFirst, killsAfter}
			in.mood = moods[n.random.IntN(len(moods)-2*(len(n.inboxes)-1))]
		}
	}
}

// round does what Keeper.Round does, with the site in place of the real estate.
func (n *night) round(w *watcher) {
	if w.fresh {
		w.folder, w.keeper = &memory{}, nil
	}
	if w.keeper == nil {
		w.keeper = &Keeper{Mask: strings.Clone, Config: session.Config{Path: "env", Notice: func(string) {}}, last: n.estate, role: w.role}
		w.keeper.sender.Sleep = func(context.Context, time.Duration) {}
		w.keeper.places = []alert.Memory{w.folder, n.bucket}
		if w.role == alert.Reader {
			w.keeper.places[1] = readOnly{n.bucket}
		}
	}
	k := w.keeper
	ctx, cancel := context.WithCancel(n.t.Context())
	defer cancel()
	n.now = n.now.Add(20 * time.Minute)
	n.role = w.role
	n.beaten = false
	k.Config.UserAgent = n.now.String()
	n.mu.Lock()
	n.running = k.Config.UserAgent
	n.mu.Unlock()
	n.kill = func() {
		n.running = ""
		w.folder.frozen.Store(true)
		n.bucket.frozen.Store(true)
		cancel()
	}
	n.log("a round of %s; the problems, and whether it sees them: %v", w.name, n.problems(w.role))
	for _, in := range n.inboxes {
		n.log("the %s is in the mood %d", in.kind, in.mood)
		in.called = false
		in.expire()
		in.expect()
	}
	var s *session.Session
	result := k.broken(errors.New("a mistake"))
	if !n.fileBroken {
		s = session.New(n.estate, k.Config)
		r := &round.Round{Env: operation.Env{Session: s}, Announce: k.options(ctx, s).announce}
		result = runTasks(ctx, r, n.read(w.role), []round.Task{{Name: "expiries", Run: expiries}, n.repair(k)})
	}
	k.early.Wait()
	if ctx.Err() == nil {
		k.announce(ctx, s, n.estate, &result)
	}

	n.mu.Lock() // the receiver that has killed the round may still be answering
	defer n.mu.Unlock()
	reachable := !slices.ContainsFunc(n.inboxes, func(in *inbox) bool { return in.mood > busyOnce })
	if reachable && !n.fileBroken && !n.beaten {
		n.fail("the round sent no heartbeat: %s", result)
	}
	if ctx.Err() != nil || n.oneIn(4) {
		w.keeper = nil
	}
	w.folder.frozen.Store(false)
	n.bucket.frozen.Store(false)
}

// repair sometimes starts a worker, so that its problem ends within the round that finds it.
func (n *night) repair(k *Keeper) round.Task {
	return round.Task{Name: "repair", Run: func(ctx context.Context, r *round.Round) error {
		worker := n.workers[0]
		if !n.off[worker] || n.oneIn(2) {
			return nil
		}
		_, err := r.Act(ctx, round.Reboot, "start "+worker, func(context.Context) error {
			k.early.Wait() // so that a seed always gives the same night
			n.off[worker] = false
			return nil
		})
		return err
	}}
}

// morning solves all problems. After that, everything has to have arrived and ended.
func (n *night) morning() {
	n.site = site{estate: n.estate, graph: n.graph, healthy: n.healthy, workers: n.workers, now: n.now}
	for _, in := range n.inboxes {
		in.mood = willing
	}
	for _, w := range slices.Concat(n.watchers, n.watchers) {
		n.round(w)
	}
	for _, in := range n.inboxes {
		if len(in.missing) > 0 || len(in.open) > 0 {
			n.fail("the %s never heard of %v, and still has %v", in.kind, in.missing, in.open)
		}
	}
}

// In random nights, nodes die and return, receivers fail, rounds are killed, other runs hold the lock, and admins and
// readers take turns. Every problem that a round can see arrives, its end is sent only if it has ended, and no
// heartbeat hides an alert that has not arrived.
func TestRandomNights(t *testing.T) {
	s := newSite(t)
	random := tier.Rand(t)
	receivers := [][]string{{alert.Webhook}, {alert.Alertmanager}, {alert.Webhook, alert.Alertmanager}}
	for i := 0; i < tier.Pick(30, 30, 600) && !t.Failed(); i++ {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			n := newNight(t, s, random, receivers[i%len(receivers)])
			for range 30 {
				n.drift()
				n.round(n.watchers[random.IntN(len(n.watchers))])
			}
			n.morning()
		})
	}
}

func TestALostPolicyIsAWarningThatNamesIt(t *testing.T) {
	s := newSite(t)
	s.policyLost = true
	result := runTasks(t.Context(), roundOf(s.estate), s.read(alert.Reader), nil)
	all := alertsOf(result, strings.Clone)
	if len(all) != 1 || all[0].Severity != problem.Warning || !strings.HasSuffix(all[0].Summary, lostPolicy) {
		t.Errorf("%+v", all)
	}
}
