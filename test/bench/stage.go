package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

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
	shipped, err := estate.Load(grown)
	if err != nil {
		return nil, err
	}
	if len(shipped.Pools) == 0 {
		return nil, fmt.Errorf("%s has no pool", file)
	}
	firstPool := of.workers
	for _, pool := range shipped.Pools[1:] {
		firstPool -= pool.Count
	}
	resize := func(root *yaml.Node) error {
		pools := field(root, "pools").Content
		if len(pools) == 0 {
			return fmt.Errorf("%s lists no pool of its own", file)
		}
		count := func(n int) yaml.Node { return yaml.Node{Kind: yaml.ScalarNode, Value: strconv.Itoa(n)} }
		*field(field(root, "controlPlane"), "count") = count(of.controlPlane)
		*field(pools[0], "count") = count(firstPool)
		return nil
	}
	if err := editFile(grown, resize); err != nil {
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
	play, err := rehearsal.Open(ctx, stage, c.binary, speed, "--offline")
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
		said := debugLine.ReplaceAllString(o.output, "")
		return o, fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, said[max(0, len(said)-4000):])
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

// standInPaths match the downloads of stand-in charts. Every command repeats them, whereas a user's charts are cached.
const standInPaths = `~^/(helm\.cilium\.io|[a-z-]+\.github\.io|quay\.io|github\.com)/`

// slow adds a delay, in real time, to every call of Scaleway's API, object storage, the registry and the replica. If
// wanted, it also delays the Talos API and all that goes through the bastion.
func (s *scene) slow(ctx context.Context, speed float64, api, rpc, bastion time.Duration) error {
	script, err := delayScript(speed, api, rpc, bastion)
	if err != nil {
		return err
	}
	return s.send(ctx, http.MethodPost, "/sim/faults", script)
}

// delayScript returns the fault script for slow.
func delayScript(speed float64, api, rpc, bastion time.Duration) ([]byte, error) {
	scaled := func(d time.Duration) string { return time.Duration(float64(d) * speed).String() } // the script is in the region's time
	script := map[string]any{"bastion": map[string]string{"roundTrip": scaled(bastion)}}
	if api > 0 {
		// The first matching rule applies, and a rule must have an effect.
		script["http"] = []map[string]string{{"path": standInPaths, "delay": "1ns"}, {"path": "/**", "delay": scaled(api)}}
	}
	if rpc > 0 {
		script["rpc"] = []map[string]any{{"rpc": "*", "delay": scaled(rpc)}}
	}
	return json.Marshal(script)
}

// send changes a setting of the simulated region.
func (s *scene) send(ctx context.Context, method, path string, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, method, s.Access.URL+path, bytes.NewReader(body))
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
		return fmt.Errorf("the simulated region refuses %s %s: %s", method, path, text)
	}
	return nil
}
