package rehearsal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// Prepare does what happens before the command of an act, and returns the command's arguments and
// variables.
func (p *Play) Prepare(ctx context.Context, e *estate.Estate, a Act) (args, environ []string, err error) {
	time.Sleep(a.Pause)
	pairs := []string{"$ENV", p.Stage.Env, "$DIR", p.Stage.Dir, "$NAME", e.Name}
	for i := range e.ControlPlane.Count {
		pairs = append(pairs, fmt.Sprintf("$%d", i+1), e.NodeName(estate.ControlPlanePool, i+1))
	}
	if a.Before != nil {
		if err := a.Before(ctx, p); err != nil {
			return nil, nil, err
		}
	}
	if a.LoseEdge {
		if err := p.loseEdge(ctx, e); err != nil {
			return nil, nil, err
		}
	}
	if p.EdgeLoss != nil {
		pairs = append(pairs, "$EDGE", p.EdgeLoss.Node)
	}
	fill := strings.NewReplacer(pairs...)
	if a.Write {
		if err := p.writeData(ctx); err != nil {
			return nil, nil, err
		}
	}
	if a.Find {
		if err := p.findData(ctx); err != nil {
			return nil, nil, err
		}
	}
	if a.Faults != "" {
		if err := p.Break(ctx, fill.Replace(a.Faults)); err != nil {
			return nil, nil, err
		}
	}
	for _, node := range slices.Concat(a.Lose, a.Delete) {
		if err := p.lose(ctx, fill.Replace(fmt.Sprintf("$%d", node)), slices.Contains(a.Lose, node)); err != nil {
			return nil, nil, err
		}
	}
	if a.Edit {
		if err := addExtension(filepath.Join(p.Stage.Env, estate.FileName)); err != nil {
			return nil, nil, err
		}
	}
	if a.Quota != "" {
		if err := setQuota(filepath.Join(p.Stage.Env, estate.FileName), a.Quota); err != nil {
			return nil, nil, err
		}
	}
	for _, arg := range a.Args {
		args = append(args, fill.Replace(arg))
	}
	for _, kv := range a.Env {
		environ = append(environ, fill.Replace(kv))
	}
	return args, environ, nil
}

// Break loads a fault script into the region.
func (p *Play) Break(ctx context.Context, script string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.Access.URL+"/sim/faults", strings.NewReader(script))
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode >= http.StatusBadRequest {
		text, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("the region refused the fault script: %s", text)
	}
	return nil
}

// lose deletes a server, with or without its disks, as a mistake in the console would.
func (p *Play) lose(ctx context.Context, name string, withDisks bool) error {
	client, err := p.client()
	if err != nil {
		return err
	}
	with := scw.WithContext(ctx)
	servers, disks := instance.NewAPI(client), block.NewAPI(client)
	list, err := servers.ListServers(&instance.ListServersRequest{Zone: p.Stage.zones[0], Name: &name}, with, scw.WithZones(p.Stage.zones...))
	if err != nil {
		return err
	}
	i := slices.IndexFunc(list.Servers, func(s *instance.Server) bool { return s.Name == name })
	if i < 0 {
		return fmt.Errorf("the region has no server %s", name)
	}
	s := list.Servers[i]
	if _, err := servers.ServerAction(&instance.ServerActionRequest{Zone: s.Zone, ServerID: s.ID, Action: instance.ServerActionTerminate}, with); err != nil {
		return err
	}
	for _, v := range s.Volumes {
		for { // until the server has let go of it
			now, err := disks.GetVolume(&block.GetVolumeRequest{Zone: s.Zone, VolumeID: v.ID}, with)
			free := err == nil && now.Status == block.VolumeStatusAvailable
			if free && withDisks {
				err = disks.DeleteVolume(&block.DeleteVolumeRequest{Zone: s.Zone, VolumeID: v.ID}, with)
			}
			if gone := new(scw.ResourceNotFoundError); free && err == nil || errors.As(err, &gone) {
				break
			}
			select {
			case <-ctx.Done():
				return errors.Join(err, ctx.Err())
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
	return nil
}

// addExtension adds an extension of Talos to the copy of the estate file, so that an upgrade has
// something to do.
func addExtension(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return err
	}
	talos := value(file.Content[0], "talos", yaml.MappingNode)
	extensions := value(talos, "extensions", yaml.SequenceNode)
	for _, name := range []string{"siderolabs/util-linux-tools", "siderolabs/gvisor"} {
		if !slices.ContainsFunc(extensions.Content, func(n *yaml.Node) bool { return strings.EqualFold(n.Value, name) }) {
			extensions.Content = append(extensions.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: name})
			break
		}
	}
	if text, err = yaml.Marshal(&file); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

// value is the value of a key in a mapping. It is added if there is none.
func value(in *yaml.Node, key string, kind yaml.Kind) *yaml.Node {
	if i := keyIn(in, key); i >= 0 {
		switch v := in.Content[i+1]; {
		case v.ShortTag() == "!!null":
			in.Content[i+1] = &yaml.Node{Kind: kind}
		case v.Kind == yaml.ScalarNode && kind == yaml.SequenceNode: // one value for a list
			in.Content[i+1] = &yaml.Node{Kind: kind, Content: []*yaml.Node{v}}
		}
		return in.Content[i+1]
	}
	v := &yaml.Node{Kind: kind}
	in.Content = append(in.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, v)
	return v
}

// mostKills ends a command that never gets any further.
const mostKills = 100

// RunKilled runs a command and kills it each time it has finished some steps, until it ends by
// itself. It returns how often it killed it.
func (p *Play) RunKilled(ctx context.Context, after int, args ...string) (kills int, code outcome.Code, err error) {
	for kills < mostKills && ctx.Err() == nil {
		cmd := p.Command(ctx, p.asJSON(args)...)
		out, err := cmd.StdoutPipe()
		if err != nil {
			return kills, 0, err
		}
		if err := cmd.Start(); err != nil {
			return kills, 0, err
		}
		finished := 0
		p.read(out, func(e Event) {
			if e.Phase != "finished" {
				return
			}
			if finished++; finished == after {
				_ = cmd.Process.Kill()
			}
		})
		_ = cmd.Wait()
		status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus)
		if !status.Signaled() {
			return kills, outcome.Code(cmd.ProcessState.ExitCode()), nil
		}
		kills++
	}
	if ctx.Err() == nil {
		return kills, 0, fmt.Errorf("it was killed %d times and did not end", kills)
	}
	return kills, 0, ctx.Err()
}
