package rehearsal

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/sim"
)

// played returns a region that reports trouble, with a script as the program.
func played(t *testing.T, script, trouble string) *Play {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/sim/host" {
			t.Errorf("it requested %s", r.URL.Path)
		}
		_, _ = io.WriteString(w, `{"trouble": "`+trouble+`"}`)
	}))
	t.Cleanup(server.Close)
	program := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(program, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return &Play{Stage: &Stage{Log: "the log"}, Access: sim.Access{URL: server.URL}, Program: program, gone: make(chan struct{})}
}

// If the region reports that this machine has no room, a command that is still waiting ends, and
// one that has failed gives that reason.
func TestRehearsalEndsIfTheMachineIsFull(t *testing.T) {
	const trouble = "etcd of a ended because there is no room left"
	// A test in the background of a shell ignores interrupts, and so would its children, unless it handles them.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	for name, script := range map[string]string{"it waits": "exec sleep 600", "it fails first": "echo it failed >&2; exit 1"} {
		_, _, err := played(t, script, trouble).Run(t.Context(), func(Event) {}, "up")
		if outcome.CodeOf(err) != outcome.Failed || !strings.Contains(err.Error(), trouble) || !strings.Contains(err.Error(), "--dir") {
			t.Errorf("%s: %v", name, err)
		}
	}
	code, words, err := played(t, "echo it failed >&2; exit 1", "").Run(t.Context(), func(Event) {}, "up")
	if code != outcome.Failed || words != "it failed" || err != nil {
		t.Errorf("without trouble: %d, %q, %v", code, words, err)
	}
	if code, _, err := played(t, "exit 0", "").Run(t.Context(), func(Event) {}, "up"); code != outcome.Done || err != nil {
		t.Errorf("a successful command: %d, %v", code, err)
	}
}

func TestAFailedStatusSaysWhatItFound(t *testing.T) {
	const script = `echo a notice >&2; echo '{"type": "status", "problems": ["web-1 is off", "etcd is full"]}'; exit 1`
	code, words, err := played(t, script, "").Run(t.Context(), func(Event) {}, "status")
	if code != outcome.Failed || words != "a notice\nweb-1 is off\netcd is full" || err != nil {
		t.Errorf("exit code %d, %q, %v", code, words, err)
	}
}

// A command may open Talos's API for itself. What stays open, and any other change, counts.
func TestWrites(t *testing.T) {
	const rule = `{"mutating": true, "effects": [{"verb": "created", "id": "%", "text": "inbound accept TCP 50000 198.51.100.7/32"}]}`
	opens, other := strings.ReplaceAll(rule, "%", "a"), strings.ReplaceAll(rule, "%", "b")
	for log, want := range map[string]int{
		`{"mutating": false}`:                                0,
		`{"mutating": true}`:                                 1, // it failed, or its effect is not known
		opens + "," + opens:                                  0,
		opens + "," + other + "," + opens:                    1,
		strings.ReplaceAll(opens+","+opens, "50000", "2379"): 2,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, "["+log+"]")
		}))
		got, err := (&Play{Access: sim.Access{URL: server.URL}}).Writes(t.Context())
		if server.Close(); err != nil || got != want {
			t.Errorf("%s: %d writes, want %d; %v", log, got, want, err)
		}
	}
}
