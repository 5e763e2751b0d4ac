package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"bastide/internal/sim/program"
)

// tunnel is an open door, through which Helm and kubectl run without the cost of opening it.
type tunnel struct {
	door    *exec.Cmd
	input   io.Closer // the door ends when this is closed, so it cannot outlive the benchmark
	environ []string
}

const holdDoor = `echo "KUBECONFIG=$KUBECONFIG"; echo "HTTPS_PROXY=$HTTPS_PROXY"; cat`

func (s *scene) openTunnel(ctx context.Context) (*tunnel, error) {
	door := s.Command(ctx, "door", s.Stage.Env, "--", "sh", "-c", holdDoor)
	var complaints bytes.Buffer
	door.Stderr = &complaints
	input, err := door.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := door.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := door.Start(); err != nil {
		return nil, err
	}

	// The tools keep their caches in the scratch folder, and do not read the user's settings.
	t := &tunnel{door: door, input: input, environ: []string{"HOME=" + filepath.Join(s.Stage.Dir, "home")}}
	lines := bufio.NewScanner(output)
	for range 2 {
		if !lines.Scan() {
			t.close()
			return nil, fmt.Errorf("the tunnel did not open:\n%s", &complaints)
		}
		t.environ = append(t.environ, lines.Text())
	}
	return t, nil
}

// close ends the tunnel, if there is one.
func (t *tunnel) close() {
	if t != nil {
		_ = t.input.Close()
		_ = t.door.Wait() // the results do not depend on it
	}
}

// sampler runs helm or kubectl.
func (t *tunnel) sampler(ctx context.Context, tool string, args ...string) draw {
	return func() (sample, error) {
		path, err := program.Find(os.Getenv, tool)
		if err != nil {
			return sample{}, err
		}
		cmd := exec.CommandContext(ctx, path, args...)
		cmd.Env = t.environ
		o, err := timed(cmd)
		return sample{outcomeOf: o}, err
	}
}

// kubectl runs a command that is not measured, and returns the words of its output.
func (t *tunnel) kubectl(ctx context.Context, args ...string) ([]string, error) {
	one, err := t.sampler(ctx, "kubectl", args...)()
	return strings.Fields(one.output), err
}
