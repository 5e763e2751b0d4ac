package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// redraw is the time between two frames of the live line.
const redraw = 120 * time.Millisecond

// longWait is how long a step runs before a quiet printer says why. It is also the least time between two reasons.
const longWait = 45 * time.Second

// textProgress prints a line for each group of steps that starts or ends. On a terminal, the last line shows
// what is running now.
type textProgress struct {
	t     *text
	total int
	began time.Time

	mu      sync.Mutex
	groups  stepGroups
	done    int
	failed  int
	running []running // oldest first
	frame   int
	stop    chan struct{}
	stopped sync.WaitGroup
	over    bool
}

type running struct {
	step  string
	since time.Time
	note  string

	reads     bool      // the note counts bytes
	explained string    // the last reason that a quiet printer gave
	silent    time.Time // since when it has given none
}

func (t *text) Progress(title string, total int) Progress {
	a := t.newProgress(title, total)
	if t.o.Live || t.quiet() {
		a.stopped.Add(1)
		go a.animate()
	}
	return a
}

func (t *text) quiet() bool { return t.o.Quiet && !t.o.Verbose && !t.o.JSON }

// newProgress prints the title of a run. A quiet printer groups the steps if the run applies all of the last plan.
func (t *text) newProgress(title string, total int) *textProgress {
	a := &textProgress{t: t, total: total, began: t.o.Now(), stop: make(chan struct{})}
	t.mu.Lock()
	t.atStake = "" // a later question is about something else
	t.mu.Unlock()

	if shown := t.lastPlan.Load(); shown != nil && t.quiet() {
		if groups := groupSteps(shown.Actions); len(groups.byStep) == total {
			a.groups = groups
			a.total = len(groups.all)
		}
	}

	if title != "" && !t.brief.Load() {
		t.Notice("starting: " + title)
	}
	return a
}

func (a *textProgress) animate() {
	defer a.stopped.Done()
	tick := time.NewTicker(redraw)
	defer tick.Stop()
	for {
		select {
		case <-a.stop:
			return
		case <-tick.C:
			a.tick()
		}
	}
}

// tick draws the next frame, and explains long waits.
func (a *textProgress) tick() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.frame++
	a.draw()
	if !a.t.quiet() {
		return
	}

	now := a.t.o.Now()
	for i := range a.running {
		if r := &a.running[i]; now.Sub(r.silent) >= longWait {
			a.explainWait(r, now)
		}
	}
}

// explainWait prints what a step waits for, unless that is what it printed last. The caller holds a.mu.
func (a *textProgress) explainWait(r *running, now time.Time) {
	reason := cmp.Or(r.note, "still running")
	if reason == r.explained {
		return
	}

	r.explained = reason
	r.silent = now
	a.sayAlways(" ", fmt.Sprintf("%s: %s (after %s)", r.step, reason, short(now.Sub(r.since))))
}

// draw shows the live line. The caller holds a.mu.
func (a *textProgress) draw() {
	if a.t.o.Live && !a.over {
		a.t.draw(a.line(a.t.o.Now()))
	}
}

// line is the live line: how many steps are done in what time, the oldest running one, and how many others run.
func (a *textProgress) line(now time.Time) string {
	if len(a.running) == 0 {
		return ""
	}
	oldest := a.running[0]
	s := fmt.Sprintf("%s %s %s: %s %s", a.t.spinner(a.frame), a.count(), short(now.Sub(a.began)),
		a.groups.of(oldest.step).name, short(now.Sub(oldest.since)))
	if more := len(a.running) - 1; more > 0 {
		s += fmt.Sprintf(" (+%d)", more)
	}
	showsNote := !a.t.quiet() || oldest.reads || oldest.explained != ""
	if showsNote && oldest.note != "" {
		s += ", " + oldest.note
	}
	return a.t.fitLine(s)
}

// spinner is the mark at the beginning of a live line.
func (t *text) spinner(frame int) string {
	frames := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏")
	if t.o.ASCII {
		frames = []rune(`|/-\`)
	}
	return string(frames[frame%len(frames)])
}

// fitLine shortens a live line. It leaves the last column free, because some terminals wrap there. It masks before it
// cuts, or half a secret would be left.
func (t *text) fitLine(s string) string {
	return cutWords(strings.ReplaceAll(t.o.Redactor.String(s), "\n", "; "), t.o.Width-1)
}

// cutWords shortens a line after a word.
func cutWords(s string, width int) string {
	shorter := cut(s, width)
	if i := strings.LastIndexByte(shorter, ' '); shorter != s && i > len(shorter)/2 {
		return shorter[:i] + "..."
	}
	return shorter
}

func (a *textProgress) count() string {
	if a.total > 0 {
		return fmt.Sprintf("%d/%d", a.done+a.failed, a.total)
	}
	return fmt.Sprint(a.done + a.failed)
}

// say prints a line about a step, unless the printer is brief.
func (a *textProgress) say(mark, text string) {
	if a.t.brief.Load() {
		a.draw()
		return
	}
	a.sayAlways(mark, text)
}

func (a *textProgress) sayAlways(mark, text string) {
	a.t.print(a.t.err, a.t.wrap(mark+" "+text, 4)+"\n")
	a.draw()
}

func (a *textProgress) Start(step string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.t.o.Now()
	a.running = append(a.running, running{step: step, since: now, silent: now})
	if isFirst := a.groups.start(step, now); !isFirst || a.t.o.Live || a.groups.of(step).hidden {
		a.draw()
		return
	}
	a.say(">", a.groups.of(step).name)
}

func (a *textProgress) Note(step, waitingFor string) { a.note(step, waitingFor, false) }

func (a *textProgress) Reading(step, text string, _ Reading) { a.note(step, text, true) }

func (a *textProgress) note(step, waitingFor string, reads bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range a.running {
		if a.running[i].step == step && a.running[i].note != waitingFor {
			a.running[i].note = waitingFor
			a.running[i].reads = reads
			if a.t.o.Live || a.t.quiet() {
				a.draw()
			} else {
				a.say(" ", step+": "+waitingFor)
			}
		}
	}
}

func (a *textProgress) Done(step string, took time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.forget(step)
	group := a.groups.of(step)
	if !group.finish(step) || group.hidden {
		a.draw()
		return
	}

	a.done++
	if group.done > 1 {
		took = a.t.o.Now().Sub(group.since)
	}
	a.say(a.t.paint.green(a.t.tick(true)), fmt.Sprintf("%s %s", group.name, a.t.paint.faint(short(took))))
}

func (a *textProgress) Failed(step string, took time.Duration, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range a.running {
		if r := &a.running[i]; a.t.quiet() && r.step == step && r.note != "" {
			a.explainWait(r, a.t.o.Now())
		}
	}

	if group := a.groups.of(step); !group.broken && !group.hidden {
		group.broken = true
		a.failed++
	}
	a.forget(step)
	why := ""
	if err != nil {
		why = ": " + strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	a.sayAlways(a.t.paint.red(a.t.tick(false)), fmt.Sprintf("%s %s%s", step, a.t.paint.faint(short(took)), why))
}

func (a *textProgress) Skipped(step, why string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.forget(step)
	group := a.groups.of(step)
	if group.broken || group.hidden {
		return
	}

	group.broken = true
	if group.done > 0 {
		why = "only partly done"
	}
	if why != "" {
		why = ": " + why
	}
	a.say("-", group.name+why)
}

// forget removes a step that has ended, and what the heartbeat knows of its wait.
func (a *textProgress) forget(step string) {
	if heartbeat := a.t.o.Heartbeat; heartbeat != nil {
		heartbeat.Note("")
	}
	a.running = slices.DeleteFunc(a.running, func(r running) bool { return r.step == step })
}

func (a *textProgress) End() {
	a.mu.Lock()
	if a.over {
		a.mu.Unlock()
		return
	}
	a.over = true
	close(a.stop)
	if a.t.o.Live {
		a.t.draw("")
	}
	a.mu.Unlock()
	a.stopped.Wait()
}
