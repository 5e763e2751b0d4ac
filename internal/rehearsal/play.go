package rehearsal

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/sim"
	"bastide/internal/sim/bound"
)

// Play is a running region and the commands that are rehearsed in it.
type Play struct {
	Stage   *Stage
	Access  sim.Access
	Program string                // this program
	Further []string              // variables of its commands
	Files   []*os.File            // the commands get them as /dev/fd/3 and so on
	Record  func(document []byte) // optional; gets the commands' output, with their readings of etcd
	Debug   func(line string)     // optional; gets the calls of each command when it has ended
	began   time.Time
	region  *exec.Cmd
	exited  chan error
	gone    chan struct{} // closed when the region has ended

	EdgeLoss *EdgeLoss // what lose-edge has measured
	DataLoss *DataLoss // what a disaster that loses data has measured

	Alertmanager string // optional: also gets the alerts of a-bad-night
	Inbox        *Inbox // receives the alerts of a-bad-night and lose-worker; nil in other rehearsals
}

// Event is a line that a command prints with --output json while it runs.
type Event struct {
	Type  string `json:"type"`
	Phase string `json:"phase"`
	Step  string `json:"step"`
	Text  string `json:"text"`
	Total int    `json:"total"`
	Took  int64  `json:"tookMs"`
}

// Open starts the simulated region and waits until it answers. The region has its own session, so
// it can outlive the rehearsal. further are flags of sim serve.
func Open(ctx context.Context, s *Stage, program string, speed float64, further ...string) (*Play, error) {
	args := []string{"sim", "serve", "--listen", "127.0.0.1:0", "--dir", s.Region, "--seed", s.Seed, "--speed", fmt.Sprint(speed),
		"--project", s.place.Project, "--region", s.place.Region, "--zone", s.place.Zones[0], "--log", filepath.Join(s.Dir, "sim.log")}
	args = append(args, further...)
	out, err := os.OpenFile(s.Log, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = out.Close() }()
	p := &Play{Stage: s, Program: program, began: time.Now(), region: exec.Command(program, args...), exited: make(chan error, 1),
		gone: make(chan struct{})}
	p.region.Stdout, p.region.Stderr = out, out
	p.region.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if _, err := p.region.StdinPipe(); err != nil { // it closes when this process ends, even by a kill
		return nil, err
	}
	if err := p.region.Start(); err != nil {
		return nil, fmt.Errorf("starting the simulated region: %w", err)
	}
	go func() {
		p.exited <- p.region.Wait()
		close(p.gone)
	}()
	return p, p.await(ctx)
}

func (p *Play) await(ctx context.Context) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			_ = p.Close()
			return ctx.Err()
		case err := <-p.exited:
			p.exited <- err
			text, _ := os.ReadFile(p.Stage.Log)
			return outcome.Refuse("the simulated region did not start", strings.TrimSpace(string(text)), "see "+p.Stage.Log)
		case <-tick.C:
			if a, err := sim.ReadAccess(p.Stage.Region); err == nil && a.PID == p.region.Process.Pid {
				p.Access = a
				if err := errors.Join(p.Stage.writeScript(a), p.GiveKeys(ctx), p.giveValues(ctx)); err != nil {
					return errors.Join(err, p.Close())
				}
				return nil
			}
		}
	}
}

// Close stops the region.
func (p *Play) Close() error {
	p.Inbox.close()
	if err := p.region.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	<-p.exited
	return nil
}

// Elapsed is the time since the start of the rehearsal.
func (p *Play) Elapsed() time.Duration { return time.Since(p.began) }

// Command returns a command of this program that runs in the region.
func (p *Play) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.Program, args...)
	cmd.ExtraFiles = p.Files
	cmd.Env = append(clean(os.Environ()), append(p.Stage.Environ(p.Access), p.Further...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 30 * time.Second
	return cmd
}

// Run runs one command and passes its JSON events to report. It returns the exit code and the text
// on standard error, followed by the problems that status found. It stops if the region ends or this
// machine runs out of disk space or memory.
func (p *Play) Run(ctx context.Context, report func(Event), args ...string) (outcome.Code, string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var trouble string
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		trouble = p.watch(ctx)
		cancel()
	}()
	cmd := p.Command(ctx, p.asJSON(args)...)
	var words bytes.Buffer
	cmd.Stderr = &words
	out, err := cmd.StdoutPipe()
	if err != nil {
		return 0, "", err
	}
	if err := bound.Start(cmd); err != nil { // after a kill, nothing may write into the stage any more
		return 0, "", err
	}
	problems := p.read(out, report)
	err = cmd.Wait()
	words.WriteString(strings.Join(problems, "\n"))
	cancel()
	<-watched
	if trouble == "" && cmd.ProcessState.ExitCode() != int(outcome.Done) {
		trouble = p.trouble(context.WithoutCancel(ctx)) // the command may have failed first
	}
	if trouble != "" {
		return 0, "", outcome.Fail("this machine cannot run the rehearsal", trouble,
			"free some space, or use --dir to name a folder on another disk")
	}
	select {
	case <-p.gone:
		return 0, "", fmt.Errorf("the simulated region stopped; see its log %s", p.Stage.Log)
	default:
	}
	var failed *exec.ExitError
	if err != nil && !errors.As(err, &failed) {
		return 0, "", err
	}
	return outcome.Code(cmd.ProcessState.ExitCode()), strings.TrimSpace(p.withoutDebugLines(words.String())), nil
}

// look is how often Run checks this machine.
const look = time.Second

// watch waits until the region or ctx ends. If this machine runs out of something, it returns what.
func (p *Play) watch(ctx context.Context) string {
	tick := time.NewTicker(look)
	defer tick.Stop()
	for {
		select {
		case <-p.gone:
			return ""
		case <-ctx.Done():
			return ""
		case <-tick.C:
			if trouble := p.trouble(ctx); trouble != "" {
				return trouble
			}
		}
	}
}

// trouble asks the region what this machine lacks. It returns "" if that is nothing, or the region
// does not answer.
func (p *Play) trouble(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var host struct {
		Trouble string `json:"trouble"`
	}
	if err := p.Page(ctx, "/sim/host", &host); err != nil {
		return ""
	}
	return host.Trouble
}

// asJSON adds the options for the output that read expects.
func (p *Play) asJSON(args []string) []string {
	if p.Debug != nil {
		args = append(args, "--debug")
	}
	if p.Record != nil {
		return append(args, "--output", "json", "--show-quorum")
	}
	return append(args, "--output", "json")
}

// read passes the events of a command on. If the command is status, it returns its problems.
func (p *Play) read(r io.Reader, report func(Event)) (problems []string) {
	s := bufio.NewScanner(r)
	s.Buffer(nil, 64<<20)
	for s.Scan() {
		if p.Record != nil {
			p.Record(s.Bytes())
		}
		var document struct {
			Event
			Problems []string `json:"problems"`
		}
		if json.Unmarshal(s.Bytes(), &document) != nil {
			continue
		}
		switch document.Type {
		case "event":
			report(document.Event)
		case "status":
			problems = document.Problems
		}
	}
	return problems
}

// replicaVariables begins the names of the variables with the replica's address and key.
const replicaVariables = "BASTIDE_REPLICA_"

// clean removes variables that would lead the command to the real Scaleway, the user's keys or
// another cluster.
func clean(environ []string) []string {
	var out []string
	for _, kv := range environ {
		name, _, _ := strings.Cut(kv, "=")
		switch {
		case strings.HasPrefix(name, "SCW_"), strings.HasPrefix(name, "SCALEWAY_"), strings.HasPrefix(name, replicaVariables),
			name == "SSH_AUTH_SOCK", name == sim.NetworkVariable, name == "KUBECONFIG", name == "TALOSCONFIG",
			name == estate.CallerVariable:
		default:
			out = append(out, kv)
		}
	}
	// Do not use scw's configuration file either.
	return append(out, "SCW_CONFIG_PATH="+os.DevNull)
}

// Writes counts the calls so far that changed something at Scaleway. With admin.talosApi: onDemand, each
// command opens the Talos API or the bastion, and shuts it again. That changes nothing, unless it stays open.
func (p *Play) Writes(ctx context.Context) (int, error) {
	var log []struct {
		Mutating bool `json:"mutating"`
		Effects  []struct{ ID, Text string }
		Caller   string
		Method   string
		Path     string
	}
	if err := p.Page(ctx, "/sim/requests", &log); err != nil {
		return 0, err
	}
	n, opened := 0, map[string]bool{} // rules that are there for one command
	for _, r := range log {
		if !r.Mutating || strings.Contains(r.Caller, estate.MaintainPod) { // its rounds come at any time
			continue
		}
		n++
		if strings.Contains(r.Path, "/bastion-allowed-ips/") { // it deletes an entry that another call has added
			n -= 2
			continue
		}
		oneEntry := r.Method != "PUT"
		for _, e := range r.Effects {
			forKubernetes := oneEntry && strings.HasPrefix(e.Text, "inbound accept TCP 6443 ")
			switch {
			case strings.HasSuffix(r.Path, "/bastion-allowed-ips") && !oneEntry:
				shuts := strings.Contains(e.Text, estate.Nobody.String())
				if shuts && opened[e.ID] {
					n -= 2
				}
				opened[e.ID] = !shuts
			case !strings.HasPrefix(e.Text, "inbound accept TCP 50000 ") && !forKubernetes:
			case opened[e.ID]:
				n -= 2
			default:
				opened[e.ID] = true
			}
		}
	}
	return n, nil
}

// Owned lists the resources in the region that have an estate's tags.
func (p *Play) Owned(ctx context.Context) ([]string, error) {
	var state struct {
		Owned map[string][]struct {
			Status string `json:"status"`
		} `json:"owned"`
	}
	if err := p.Page(ctx, "/sim/state", &state); err != nil {
		return nil, err
	}
	var out []string
	for tag, things := range state.Owned {
		n := 0
		for _, t := range things {
			if t.Status != "scheduled_for_deletion" { // as at Scaleway, a deleted secret is kept for seven days
				n++
			}
		}
		if strings.HasPrefix(tag, "bastide:") && n > 0 {
			out = append(out, fmt.Sprintf("%s: %d", tag, n))
		}
	}
	return out, nil
}

// Page reads a page of the region.
func (p *Play) Page(ctx context.Context, path string, into any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.Access.URL+path, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	return json.NewDecoder(resp.Body).Decode(into)
}
