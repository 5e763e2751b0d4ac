package restore

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/tier"
)

// starts are all states in which a control plane of a size may be found. The order of nodes does not matter.
func starts(size int, kinds []string) (all []world) {
	var combine func(chosen []string, from int)
	combine = func(chosen []string, from int) {
		if len(chosen) < size {
			for i := from; i < len(kinds); i++ {
				combine(append(chosen, kinds[i]), i)
			}
			return
		}
		for newest := range size {
			if newest > 0 && chosen[newest] == chosen[newest-1] {
				continue
			}
			for _, snapshot := range []int64{0, 3, 5} { // none, between the members, newer than all
				all = append(all, withAlarms(newWorld(chosen, newest, snapshot))...)
			}
		}
	}
	combine(nil, 0)
	return all
}

// withAlarms adds a full etcd, one corrupt member, and an alarm that names no member.
func withAlarms(w world) []world {
	if !w.quorum() {
		return []world{w}
	}
	full := w
	one := w
	all := w
	full.alarm = "NOSPACE"
	one.alarm = "CORRUPT"
	all.alarm = "CORRUPT"
	one.nodes[slices.IndexFunc(w.nodes[:], machine.takesPart)].corrupt = true
	all.want = w.snapshots[0].revision
	if w.size == 1 { // the question says so
		one.want = all.want
	}
	return []world{w, full, one, all}
}

// situation is a world, and the command that the user runs next; without one, status says which.
type situation struct {
	world
	command string
}

// search visits every situation to which the advice, a failing bucket and kills can lead.
type search struct {
	unsaved  bool // breaks the rule: restore gets --no-last-snapshot although the user did not say so
	visited  map[situation]bool
	queue    []situation
	next     map[world]world // where the advice leads
	causes   map[problem.Cause]bool
	failures []string
}

func (s *search) add(w world, command string) {
	if !strings.Contains(command, "cp-") { // otherwise the names matter
		slices.SortFunc(w.nodes[:w.size], func(a, b machine) int {
			return cmp.Or(cmp.Compare(a.server, b.server), cmp.Compare(a.disk, b.disk), cmp.Compare(a.etcd, b.etcd), cmp.Compare(a.revision, b.revision))
		})
	}
	if w.size > 1 && w.token != w.intent.Token { // one node is enough to show that the mark of another restore is ignored
		w.mark, w.token = "", ""
	}
	if at := (situation{w, command}); !s.visited[at] {
		s.visited[at] = true
		s.queue = append(s.queue, at)
	}
}

func (s *search) fail(w world, format string, args ...any) {
	s.failures = append(s.failures, fmt.Sprintf(format, args...)+fmt.Sprintf("\n\tin %+v", w))
}

var inBackquotes = regexp.MustCompile("`([^`]+)`")

// follow runs the commands of an advice, until one changes something. After an error it follows that one's advice.
func (s *search) follow(w world, advice string, tried []string) world {
	for _, found := range inBackquotes.FindAllStringSubmatch(advice, -1) {
		if command := found[1]; !slices.Contains(tried, command) {
			tried = append(tried, command)
			after, err := s.run(w, command)
			if told, is := errors.AsType[*outcome.Error](err); is && after == w {
				after = s.follow(w, told.Do.Text, tried)
			}
			if after != w {
				return after
			}
		}
	}
	return w
}

// run runs a command. A restore also runs with a failing bucket. After each kill, the user repeats the
// command or asks status.
func (s *search) run(w world, command string) (world, error) {
	m := &model{world: w, unsaved: s.unsaved}
	err := m.run(command)
	runs := []*model{m}
	if m.snapshots != w.snapshots {
		failing := &model{world: w, unsaved: s.unsaved, bucketFails: true}
		if err := failing.run(command); !s.unsaved && (err == nil || !strings.HasPrefix(err.Error(), "nothing was deleted")) {
			s.fail(w, "%s with a failing bucket: %v", command, err)
		}
		runs = append(runs, failing)
	}
	for _, m := range runs {
		if restores := strings.HasPrefix(command, "bastide restore"); restores && (len(m.asked) > 1 || m.shown > 1) {
			s.fail(w, "%s shows %d plans and asks %q", command, m.shown, m.asked)
		}
		if m.committed < w.committed && w.keep > 0 && !m.namedLoss() {
			s.fail(w, "%s goes back to revision %d, and asks only %q", command, m.committed, m.asked)
		}
		for _, killed := range m.kills {
			if killed.highest() < killed.keep {
				s.fail(w, "%s loses revision %d", command, killed.keep)
				break
			}
			s.add(killed, "")
			s.add(killed, command)
		}
	}
	return m.world, err
}

func (m *model) namedLoss() bool {
	return slices.ContainsFunc(slices.Concat(m.asked, m.said), func(text string) bool {
		return strings.Contains(text, " lost")
	})
}

func (s *search) visit(at situation) {
	w := at.world
	d := at.status()
	if at.command != "" {
		after, _ := s.run(w, at.command)
		s.add(after, "")
		return
	}
	s.causes[d.Cause] = true
	if d.Cause == problem.None {
		if w.committed < w.want {
			s.fail(w, "the cluster ends with revision %d, and could have had %d", w.committed, w.want)
		}
		return
	}
	if diagnosis.UpRefuses(d.Cause) && !w.seen().Has(diagnosis.Starting) {
		m := &model{world: w}
		if err := m.run("bastide up ENV"); err == nil || len(m.kills) > 0 || !strings.Contains(err.Error(), "`"+d.Advice.Command.String()+"`") {
			s.fail(w, "status says to %s, and up: %v", d.Advice, err)
		}
	}
	for range 12 { // no way to a healthy cluster is longer
		after, known := s.next[w]
		if !known {
			after = s.follow(w, w.status().Advice.Text, nil)
			s.next[w] = after
			s.add(after, "")
		}
		if w = after; w.status().Cause == problem.None {
			return
		}
	}
	s.fail(at.world, "the advice leads nowhere: %s", w.status().Advice)
}

// explore returns how many states there are at the start.
func (s *search) explore(size int, kinds []string) int {
	s.visited = map[situation]bool{}
	s.next = map[world]world{}
	s.causes = map[problem.Cause]bool{}
	all := starts(size, kinds)
	for _, w := range all {
		s.add(w, "")
	}
	states := len(s.queue)
	for _, w := range all { // some users run restore whatever status says; while etcd works, they want to go back
		if w.seen().Works() {
			w.want = 0
		}
		s.add(w, "bastide restore ENV")
	}
	for ; len(s.queue) > 0 && len(s.failures) < 3; s.queue = s.queue[1:] {
		s.visit(s.queue[0])
	}
	return states
}

// In every state of the control plane, the printed advice leads to a healthy cluster with the newest data that
// could be read. That data always exists somewhere, and a question names each loss.
func TestAdviceInEveryState(t *testing.T) {
	for _, size := range tier.Pick([]int{1, 3}, []int{1, 3, 5}, []int{1, 3, 5}) {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			t.Parallel()
			s, all := &search{}, kinds
			if size == 5 && !tier.Soak {
				all = kinds[:len(kinds)-hiddenKinds]
			}
			if size < 5 {
				explorePoints(t, size)
			}
			states := s.explore(size, all)
			t.Logf("control plane nodes: %d, states at the start: %d, with kills and a failing bucket: %d", size, states, len(s.visited))
			for _, failure := range s.failures {
				t.Error(failure)
			}
			if causes := 13; size > 1 && len(s.causes) != causes && !t.Failed() { // all but two clusters, between which only a person can choose
				t.Errorf("only these causes were met: %v", s.causes)
			}
		})
	}
}

// The search finds a restore that goes on without a copy.
func TestTheSearchFindsALoss(t *testing.T) {
	s := &search{unsaved: true}
	s.explore(1, kinds)
	if len(s.failures) == 0 || !strings.Contains(s.failures[0], "loses revision 4") {
		t.Errorf("%q", s.failures)
	}
}
