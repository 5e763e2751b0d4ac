package session

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/image/rescue"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/talos/config"
)

// disks is the layer that writes Talos to the disks of Elastic Metal. Before that it lets the server in
// at the other nodes, whose firewalls may be older than its address.
func (s *Session) disks() run.Executor {
	disks := &rescue.Layer{Estate: s.Estate, LookupEnv: s.config.LookupEnv, Step: s.say, Reading: s.image.Reading,
		Factory: func() (*factory.Factory, error) { return factory.New(s.image.Factory) },
		Signers: func() ([]ssh.Signer, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if err := s.findKeys(); err != nil {
				return nil, err
			}
			return s.sshKeys.Signers()
		}}
	return run.Func(func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		if err := s.cloud.LetIn(ctx, known); err != nil {
			return plan.Observed{}, err
		}
		there := *disks
		there.Cloud = s.cloud.Of(a.Step.Node)
		there.Talos = func() (estate.Talos, error) {
			nodes := s.Estate.Nodes()
			return config.ImageFor(s.Estate, nodes[slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == a.Step.Node })])
		}
		there.Wish.Erase = s.config.EraseDisks
		if slices.Contains(s.config.Reinstall, a.Step.Node) {
			there.Wish.Again, there.Wish.Position = true, s.config.DiskPosition
		}
		return there.Apply(ctx, a, known)
	})
}

func (s *Session) metalNodes() (names []string) {
	for _, n := range s.Estate.Nodes() {
		if n.Metal != nil {
			names = append(names, n.Name)
		}
	}
	return names
}

// Flags are the options with which an interrupted command continues.
func (s *Session) Flags() string {
	out := ""
	if len(s.config.Reinstall) > 0 {
		out += " --reinstall " + shell.Word(strings.Join(s.config.Reinstall, ","))
	}
	if len(s.config.Reinstall) > 0 && s.config.DiskPosition > 0 {
		out += " --disk-position " + shell.Word(strconv.Itoa(s.config.DiskPosition))
	}
	if len(s.config.EraseDisks) > 0 {
		out += " --erase-disk " + shell.Word(strings.Join(s.config.EraseDisks, ","))
	}
	if len(s.config.SkipChecks) > 0 {
		out += " --skip-check " + shell.Word(strings.Join(s.config.SkipChecks, ","))
	}
	if len(s.config.Replace) > 0 {
		out += " " + shell.Command(s.config.Replace...)
	}
	return out
}

// reinstall forgets the disks that are to be written again, so that the plan creates them again. Nobody
// then asks these nodes, which may belong to a stranger.
func (s *Session) reinstall(v *Survey) error {
	for _, node := range s.config.Reinstall {
		disk := blueprint.ID(blueprint.KindMetalDisk, node)
		if _, ok := v.Graph.Step(disk); !ok {
			return outcome.Refuse("cannot write the disk of "+node+" again", "the file has no such node on Elastic Metal",
				"name one of "+strings.Join(s.metalNodes(), ", "))
		}
		delete(v.Live.Steps, disk)
		v.Live.Renewed = append(v.Live.Renewed, disk)
	}
	return nil
}
