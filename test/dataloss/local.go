package dataloss

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// Disks tells where the data of a node is. It asks the region, and never bastide.
type Disks interface {
	// Under returns the disk that a pod on a node would write to. It is empty if there is none.
	Under(ctx context.Context, node string) string
	Exists(ctx context.Context, disk string) bool
}

// LocalPlayer plays a history of local data on an estate of its own.
type LocalPlayer struct {
	World
	Disks  Disks
	Hosts  Hosts // nil on Elastic Metal
	Env    string
	Log    io.Writer
	Counts map[string]int // of the steps that were played, by kind

	ledger      ledger.Local
	metal       bool
	node        string // on which the pod ran last
	allowsLoss  bool   // the file has deleteLocalData
	isDestroyed bool
}

// Play creates the estate that the first step names, and returns the steps up to the first that fails.
func (p *LocalPlayer) Play(ctx context.Context, h script.History) (script.History, error) {
	p.metal = h.HasLocalVolume()
	for i, step := range h {
		p.logf("%s", step)
		switch err := p.step(ctx, step); {
		case errors.Is(err, errImpossible):
			p.logf("    does nothing at this moment")
			p.Counts["(impossible at their moment)"]++
		case err != nil:
			return h[:i+1], err
		default:
			p.Counts["local data: "+step.Kind()]++
			p.Counts["steps"]++
		}
	}
	p.Counts["histories"]++
	return h, nil
}

func (p *LocalPlayer) logf(format string, args ...any) {
	_, _ = fmt.Fprintf(p.Log, format+"\n", args...)
}

func (p *LocalPlayer) step(ctx context.Context, step script.Step) error {
	if p.isDestroyed {
		return errImpossible
	}

	switch words := step.Words(); words[0] {
	case "with":
		return p.begin(ctx, step)
	case "lose":
		return p.lose(ctx, words[1])
	case "repair":
		if p.Hosts == nil || !p.Hosts.RepairHosts() {
			return errImpossible
		}
		return p.judge(ctx, ledger.LocalStep{})
	case "wait":
		d, _ := time.ParseDuration(words[1]) // Parse has checked it
		return errors.Join(p.Wait(ctx, d), p.judge(ctx, ledger.LocalStep{}))
	case "recover":
		return p.followAdvice(ctx)
	}

	if err := p.edit(step); err != nil {
		return err
	}
	_, err := p.command(ctx, p.argsOf(step), step.Fault())
	return err
}

// edit makes the change of the file that a step has before its up.
func (p *LocalPlayer) edit(step script.Step) error {
	switch step.Kind() {
	case "allow deletion":
		p.allowsLoss = true
		return patchFile(p.Env, "maintenance: {repair: {deleteLocalData: true}}")
	case "remove node":
		return patchFile(p.Env, localPools(1, p.metal, true))
	case "remove pool":
		return patchFile(p.Env, localPools(0, p.metal, true))
	case "remove volumes":
		return patchFile(p.Env, localPools(2, p.metal, false))
	case "revert":
		return patchFile(p.Env, localPools(2, p.metal, true))
	}
	return nil
}

func (p *LocalPlayer) argsOf(step script.Step) []string {
	args := []string{"up", p.Env}
	switch step.Kind() {
	case "status", "maintain", "destroy":
		args[0] = step.Kind()
	case "reinstall":
		args = append(args, "--reinstall", p.node)
	case "replace":
		args = []string{"node", "replace", p.Env, p.node}
	case "replace other":
		other := dataNode(1)
		if p.node == other {
			other = dataNode(2)
		}
		args = []string{"node", "replace", p.Env, other}
	}
	if step.Number("local") > 0 {
		args = append(args, "--delete-data", "local")
	}
	return args
}

// command agrees to every question, and lets the ledger judge. It returns the exit code and the problems of status.
func (p *LocalPlayer) command(ctx context.Context, args []string, kill script.Fault) (o output, err error) {
	args = confirmed(args)
	if args[0] != "door" {
		args = append(args, "--output", "json")
	}
	stdout, stderr, exit, err := p.Run(ctx, args, kill)
	if err != nil {
		return o, err
	}
	o = output{exit: exit, stderr: stderr, causes: causesIn(stdout)}
	p.logf("    bastide %s: exit %d", strings.Join(args, " "), exit)
	for _, c := range o.causes {
		p.logf("      %s: %s; %s", c.Cause, c.Text, c.Advice)
	}
	if _, failure, failed := strings.Cut(stderr, "bastide: error: "); failed && exit > 0 {
		p.logf("      %s", strings.ReplaceAll(strings.TrimSpace(failure), "\n", "\n      "))
	}
	if exit == 2 {
		return o, errors.New("the search has written a wrong command line or file")
	}
	if exit < 0 {
		p.Counts[kills]++
		err = p.Wait(ctx, lockExpiry)
	}

	p.isDestroyed = args[0] == "destroy" && !o.refused()
	consents := slices.Contains(args, "--delete-data") || (args[0] == "node" && slices.Contains(args, p.node)) ||
		(args[0] == "maintain" && p.allowsLoss)
	return o, errors.Join(err, p.judge(ctx, ledger.LocalStep{Command: args[0], Exit: exit, Consents: consents}))
}

// judge adds to a step what the region and Kubernetes show now.
func (p *LocalPlayer) judge(ctx context.Context, step ledger.LocalStep) error {
	before := p.ledger
	if node := p.podsNode(ctx); node != "" {
		p.node = node
		step.PodOn = p.Disks.Under(ctx, node)
	}
	step.Exists = p.Disks.Exists(ctx, p.ledger.Disk)
	if before.Disk != "" && !before.Gone() && !step.Exists {
		p.logf("    the disk %s is gone", before.Disk)
		p.Counts["(disks with local data that went)"]++
	}
	if p.Hosts != nil {
		p.Counts[volumesMoved] += len(p.Hosts.Moves())
	}

	// Kubernetes has no record of what a hostPath contained, so nothing could keep its pod from a new server.
	err := p.ledger.Judge(step, !p.metal)
	if p.ledger.Disk != "" && p.ledger.Disk != before.Disk {
		p.logf("    the pod writes to the disk %s of %s", p.ledger.Disk, p.node)
	}
	return err
}
