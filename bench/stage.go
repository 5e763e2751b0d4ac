package main

import (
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
	"regexp"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// size is how many nodes an estate has.
type size struct{ controlPlane, workers int }

func (s size) nodes() int { return s.controlPlane + s.workers }

// scene is a region with an environment of some size on it.
type scene struct {
	*rehearsal.Play
	seen    int // the last call of the region's log that was read
	shipped int // objects of the add-ons, before any were added
}

var poolCount = regexp.MustCompile(`(?m)^(\s+)count: \d+$`)

// open starts a region for the environment with that many nodes.
func open(ctx context.Context, c config, of size, speed float64) (*scene, error) {
	dir := filepath.Join(c.dir, fmt.Sprintf("%d-nodes-%g", of.nodes(), speed))
	if err := os.RemoveAll(dir); err != nil { // of a measurement before this one; its region has ended
		return nil, err
	}
	grown := filepath.Join(dir, "source")
	if err := os.CopyFS(grown, os.DirFS(c.env)); err != nil {
		return nil, err
	}
	file := filepath.Join(grown, "estate.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	counts := poolCount.FindAllIndex(text, -1)
	if len(counts) < 2 {
		return nil, fmt.Errorf("%s has no pool", file)
	}
	shipped, err := estate.Load(grown)
	if err != nil {
		return nil, err
	}
	firstPool := of.workers
	for _, pool := range shipped.Pools[1:] {
		firstPool -= pool.Count
	}
	first, last := counts[0], counts[1]
	sized := slices.Concat(text[:first[0]], fmt.Appendf(nil, "  count: %d", of.controlPlane), text[first[1]:last[0]],
		fmt.Appendf(nil, "    count: %d", firstPool), text[last[1]:])
	if err := os.WriteFile(file, sized, 0o600); err != nil {
		return nil, err
	}
	e, err := estate.Load(grown)
	if err != nil {
		return nil, err
	}
	if n := len(e.Nodes()); n != of.nodes() {
		return nil, fmt.Errorf("%s came to %d nodes, not %d", file, n, of.nodes())
	}
	stage, err := rehearsal.Build(e, filepath.Join(dir, "stage"), time.Now())
	if err != nil {
		return nil, err
	}
	play, err := rehearsal.Open(ctx, stage, c.binary, speed)
	if err != nil {
		return nil, err
	}
	return &scene{Play: play}, nil
}

// outcomeOf is the result of a command.
type outcomeOf struct {
	begin, end time.Time
	cpu        time.Duration // of the command itself, user and system
	peak       int64         // resident memory, bytes
	output     string
}

func (o outcomeOf) wall() time.Duration { return o.end.Sub(o.begin) }

// bastide runs a command, which has to succeed.
func (s *scene) bastide(ctx context.Context, args ...string) (outcomeOf, error) {
	return timed(s.Command(ctx, args...))
}

func timed(cmd *exec.Cmd) (outcomeOf, error) {
	var words bytes.Buffer
	cmd.Stdout, cmd.Stderr = &words, &words
	o := outcomeOf{begin: time.Now()}
	err := cmd.Run()
	o.end, o.output = time.Now(), words.String()
	if err != nil {
		return o, fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, o.output[max(0, len(o.output)-4000):])
	}
	o.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	o.peak = peak(cmd.ProcessState)
	return o, nil
}

// request is a call in the region's log.
type request struct {
	Seq    int       `json:"seq"`
	Time   time.Time `json:"time"`
	Method string    `json:"method"`
	Path   string    `json:"path"`
	Query  string    `json:"query"`
	Millis float64   `json:"ms"`
}

func (r request) span() span {
	return span{r.Method + " " + r.Path, r.Time, r.Time.Add(time.Duration(r.Millis * float64(time.Millisecond)))}
}

// rpc says whether it is a call of a node's Talos API.
func (r request) rpc() bool { return r.Method == "RPC" }

// calls are the calls since the last time. To read the whole log each time would fill the
// region's memory during the measurement.
func (s *scene) calls(ctx context.Context) ([]request, error) {
	var log []request
	err := s.Page(ctx, fmt.Sprintf("/sim/requests?since=%d", s.seen), &log)
	if len(log) > 0 {
		s.seen = log[len(log)-1].Seq
	}
	return log, err
}

// slow adds a delay, in real time, to every call of Scaleway's API and, if wanted, of the
// nodes' API and to all that goes through the bastion.
func (s *scene) slow(ctx context.Context, speed float64, http_, rpc, bastion time.Duration) error {
	scaled := func(d time.Duration) string { return time.Duration(float64(d) * speed).String() } // the script is in the region's time
	script := map[string]any{"bastion": map[string]string{"roundTrip": scaled(bastion)}}
	if http_ > 0 {
		script["http"] = []map[string]any{{"path": "/**", "delay": scaled(http_)}}
	}
	if rpc > 0 {
		script["rpc"] = []map[string]any{{"rpc": "*", "delay": scaled(rpc)}}
	}
	body, err := json.Marshal(script)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.Access.URL+"/sim/faults", bytes.NewReader(body))
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode/100 != 2 {
		text, _ := io.ReadAll(io.LimitReader(res.Body, 1000))
		return errors.New("the region does not take the fault script: " + string(text))
	}
	return nil
}
