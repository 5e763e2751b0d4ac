package ui

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// How long a command may print nothing before the heartbeat appears.
const (
	liveSilence  = 3 * time.Second
	plainSilence = time.Minute // a log keeps each line, so it gets few
)

// Heartbeat says what a command is waiting for, whenever the command has printed nothing for a while. On a terminal
// that is a live line, which leaves no trace. Elsewhere it is a plain line on standard error, except with JSON.
//
// It shows nothing until a printer gets it in Options. The zero value is ready for use, also by several goroutines.
type Heartbeat struct {
	// TerminalTaken reports that another program uses the terminal, such as a pager or a dialog for a PIN. It is optional.
	TerminalTaken func() bool

	mu         sync.Mutex
	printer    *text
	live       bool
	activities []*running // oldest first
	note       string     // the latest detail of the wait
	notedAt    time.Time
	pauses     int
	daemon     bool
	frame      int
}

// attach makes the heartbeat use a printer's screen.
func (h *Heartbeat) attach(t *text) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.printer = t
	h.live = t.o.Live
}

// Start lets the heartbeat run until stop is called, or until it has ended.
func (h *Heartbeat) Start() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var ticking sync.WaitGroup
	ticking.Go(func() {
		ticker := time.NewTicker(redraw)
		defer ticker.Stop()
		for !h.hasEnded() {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
				h.tick()
			}
		}
	})
	return func() {
		cancel()
		ticking.Wait()
		h.Pause()
	}
}

// Begin names what the command does until end is called. Of several activities, the newest is shown.
func (h *Heartbeat) Begin(what string) (end func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.printer == nil {
		return func() {}
	}
	activity := &running{step: what, since: h.printer.o.Now()}
	h.activities = append(h.activities, activity)
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.activities = slices.DeleteFunc(h.activities, func(other *running) bool { return other == activity })
		if !h.notedAt.Before(activity.since) {
			h.note = ""
		}
	}
}

// Note adds a detail to the present activity, such as the node that does not answer.
func (h *Heartbeat) Note(detail string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.printer != nil {
		h.note = detail
		h.notedAt = h.printer.o.Now()
	}
}

// Pause removes the live line, and keeps the heartbeat silent until resume is called.
func (h *Heartbeat) Pause() (resume func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pauses++
	if h.printer != nil {
		h.printer.drawHeartbeat("")
	}
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.pauses--
		if h.printer != nil {
			h.printer.restartSilence()
		}
	}
}

// EndAtFirstResult is for a command that runs until it is stopped. After its first result, silence means that all is
// well.
func (h *Heartbeat) EndAtFirstResult() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.daemon = true
}

// hasEnded reports whether the heartbeat stays silent for good, so that it need not wake the process any more.
func (h *Heartbeat) hasEnded() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.daemon || h.printer == nil {
		return false
	}

	_, hasResult := h.printer.lastOutput()
	return hasResult
}

func (h *Heartbeat) tick() {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.printer
	if t == nil || h.pauses > 0 {
		return
	}
	lastOutput, hasResult := t.lastOutput()
	now := t.o.Now()
	silence := now.Sub(lastOutput)
	switch {
	case h.daemon && hasResult:
	case h.live && silence >= liveSilence:
		if h.TerminalTaken != nil && h.TerminalTaken() {
			return
		}
		h.frame++
		t.drawHeartbeat(t.fitLine(t.spinner(h.frame) + " " + h.describe(now, lastOutput)))
	case !h.live && !t.o.JSON && silence >= plainSilence:
		t.Notice("still " + h.describe(now, lastOutput))
	}
}

// describe says what the command does, and for how long. The caller holds h.mu.
func (h *Heartbeat) describe(now, lastOutput time.Time) string {
	current := running{since: lastOutput}
	if len(h.activities) > 0 {
		current = *h.activities[len(h.activities)-1]
	}
	line := fmt.Sprintf("%s (%s)", cmp.Or(current.step, "working"), now.Sub(current.since).Truncate(time.Second))
	if h.note != "" && !h.notedAt.Before(current.since) {
		line += ": " + h.note
	}
	return line
}

// drawHeartbeat replaces the heartbeat's live line. An empty one removes it.
func (s *screen) drawHeartbeat(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heartbeatLine = escapeControls(line, s.painted)
	s.refresh()
}

// lastOutput says when the last text was printed, and whether any has gone to standard output.
func (s *screen) lastOutput() (at time.Time, hasResult bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.printedAt, s.hasResult
}

// restartSilence counts the silence from now, because a prompt or another program has used the terminal.
func (s *screen) restartSilence() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.printedAt = s.now()
}
