// Package dataloss searches for ways to lose data. It plays seeded histories of writes, accidents, commands and faults
// on an estate, and a ledger judges each step. docs/develop/histories.md says how to use it.
package dataloss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"time"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// World is an estate in a simulated region.
type World interface {
	// Run returns the output of a command, and its exit code, which is -1 after a kill. The fault is no refusal.
	Run(ctx context.Context, args []string, kill script.Fault) (stdout []byte, stderr string, exit int, err error)
	// Kubernetes and Region call those APIs.
	Kubernetes(ctx context.Context, method, path, body string) (status int, answer []byte)
	Region(ctx context.Context, method, path, body string) (status int, answer []byte)
	ReadDatabase(context.Context) ledger.Value
	WriteDatabase(context.Context, ledger.Value) error
	Wait(context.Context, time.Duration) error
	Now() time.Time
	// MayHaveChanged is false if the last command has certainly changed nothing at a path that matches.
	MayHaveChanged(*regexp.Regexp) bool
}

// Account runs what bastide prints about API keys, as a user does who has scw and may manage IAM.
type Account interface {
	// Delete runs a line of commands that delete API keys or versions of secrets.
	Delete(ctx context.Context, line string) error
	// Create runs a script of bastide iam.
	Create(ctx context.Context, script string) error
}

// Player plays histories on one estate, as a user who has only the commands and what they print.
type Player struct {
	World
	Account     Account
	Env         string              // the current checkout
	Identity    string              // the file with the age key
	RealClock   bool                // a wait only makes objects older, and no day of the calendar passes
	OneNode     bool                // the applications run on the control plane node
	LoadsCopies bool                // the world can load the dump of a copy
	Pod         Pod                 // nil if the file has none
	LoseEtcd    func()              // deletes the data of etcd; nil if the world cannot
	FailHost    func(server string) // stops a server without the knowledge of Scaleway; nil if the world cannot
	Hosts       Hosts               // nil if the file has no spare worker
	Instances   Instances           // nil if the world has no colleague
	Log         io.Writer
	Counts      map[string]int // of the steps that were played, by kind

	ledger      *ledger.Ledger
	checkouts   checkouts
	stores      stores
	writes      int
	lastRestore []string
	lastResult  result           // of the last restore that succeeded
	resumeLine  printedCommand   // of the last restore, even if that has ended
	podLog      output           // of the last round
	offers      []printedCommand // of the last command, until something else happens
	deletedKeys []string         // the access keys that the user has deleted

	consoleUsed   bool // the colleague has changed something
	checkLacksSQL bool // the last backup check would have passed with a PostgreSQL
}

// Begin creates the estate and its applications.
func (p *Player) Begin(ctx context.Context) (err error) {
	if p.checkouts, err = openCheckouts(p.Env, p.Identity); err != nil {
		return err
	}
	if _, stderr, exit, err := p.Run(ctx, []string{"up", p.Env, "--yes"}, script.Fault{}); err != nil || exit != 0 {
		return errors.Join(err, errors.New("the first up has failed: "+stderr))
	}
	p.stores = stores{World: p.World, inFile: p.Pod != nil, oneNode: p.OneNode, instances: p.Instances}
	if err := p.stores.create(ctx); err != nil {
		return err
	}
	first := p.stores.read(ctx, ledger.Reading{})
	for s, value := range first.Values {
		if value == ledger.Removed {
			continue
		}
		if err := p.stores.write(ctx, s, ledger.Value(s+"0")); err != nil {
			return err
		}
	}
	file, err := p.fileOf(nil)
	p.ledger = ledger.New(file, p.stores.read(ctx, first))
	return err
}

// errImpossible says that a step can do nothing at this moment.
var errImpossible = errors.New("impossible")

// Play returns the steps up to the first that fails.
func (p *Player) Play(ctx context.Context, h script.History) (script.History, error) {
	for i, step := range h {
		p.logf("%s", step)
		err := p.step(ctx, step)
		switch err = cmp.Or(p.judgeMoves(), err); {
		case errors.Is(err, errImpossible):
			p.logf("    does nothing at this moment")
			p.Counts["(impossible at their moment)"]++
		case err != nil:
			return h[:i+1], err
		default:
			p.Counts[step.Kind()]++
			p.Counts["steps"]++
		}
	}
	p.Counts["histories"]++
	return h, nil
}

func (p *Player) logf(format string, args ...any) { _, _ = fmt.Fprintf(p.Log, format+"\n", args...) }

func (p *Player) step(ctx context.Context, step script.Step) error {
	if p.RealClock && step.Fault().Interrupts() { // that region can only kill
		return errImpossible
	}

	var args []string
	switch words := step.Words(); words[0] {
	case "write":
		return p.write(ctx, "", ledger.Stores...)
	case "poison":
		return p.write(ctx, ledger.Poison, ledger.Database)
	case "lose":
		if words[1] == "worker" {
			return p.loseWorker(ctx)
		}
		if words[1] == "host" {
			return p.loseHost(ctx)
		}
		return p.lose(ctx, words[1], ledger.Store(words[len(words)-1]))
	case "colleague":
		return p.colleague(ctx, step)
	case "dismiss":
		return p.dismissCopies(ctx)
	case "hand":
		return p.handOver(ctx, step)
	case "repair":
		return p.repairHosts()
	case "redeploy":
		return p.redeploy(ctx)
	case "wait":
		d, _ := time.ParseDuration(words[1]) // Parse has checked it
		return errors.Join(p.Wait(ctx, d), p.happened(ctx))
	case "recover":
		return p.followAdvice(ctx)
	case "follow":
		return p.followPrinted(ctx, step)
	case "stop":
		return p.scale(ctx, ledger.Store(words[1]), 0)
	case "start":
		return p.scale(ctx, ledger.Store(words[1]), 1)
	case "rescue":
		return p.rescue(ctx, step)
	case "resume":
		return p.resume(ctx, step.Fault())
	case "round":
		return p.round(ctx, len(words) > 1, step.Fault())
	case "edit":
		return p.edit(ctx, step)
	case "destroy":
		return p.destroy(ctx, step)
	case "iam":
		return p.createKeys(ctx, "bastide iam ENV cluster")
	case "retain":
		return p.stores.setReclaimPolicy(ctx, ledger.Store(words[1]), "Retain")
	case "undo":
		return p.undo(ctx, step.Fault())
	case "restore":
		if words[1] == "deleted" {
			return p.restoreDeleted(ctx, ledger.Store(words[2]), step.Fault())
		}
		args = p.restoreArgs(step)
		p.lastRestore = args
	case "again":
		args = p.lastRestore
	default:
		args = p.commandArgs(step)
	}
	if args == nil {
		return errImpossible
	}
	_, err := p.command(ctx, args, step.Fault(), ledger.Restore{Typo: step.HasTypo()})
	return err
}

func (p *Player) happened(ctx context.Context, changed ...ledger.Store) error {
	p.offers = nil
	now := p.stores.read(ctx, p.ledger.Last())
	p.logf("    %v", now.Values)
	return p.ledger.Happened(now, changed...)
}

func (p *Player) write(ctx context.Context, suffix string, to ...ledger.Store) error {
	to = slices.DeleteFunc(slices.Clone(to), func(s ledger.Store) bool { return !p.ledger.InUse(s) })
	if len(to) == 0 {
		return errImpossible
	}
	p.writes++
	for _, s := range to {
		if err := p.stores.write(ctx, s, ledger.Value(fmt.Sprint(s, p.writes, suffix))); err != nil {
			return err
		}
	}
	return p.happened(ctx, to...)
}

func (p *Player) lose(ctx context.Context, what string, volume ledger.Store) error {
	hit := map[string][]ledger.Store{"volume": {volume}, "claim": {volume}, "database": {ledger.Database},
		"namespace": volumes, "application": {volume}}[what]
	if what == "application" && !p.stores.inFile {
		return errImpossible
	}
	if what == "claim" && p.ledger.Last().Stopped[volume] { // nothing would create it again
		return errImpossible
	}
	if now := p.ledger.Last(); (!now.Serving && what != "database") || !now.Values[hit[0]].IsData() {
		return errImpossible
	}
	if what != "database" && what != "volume" {
		return p.deleteClaims(ctx, what, hit)
	}
	if err := p.stores.lose(ctx, what, hit[0]); err != nil {
		return err
	}
	return p.happened(ctx, hit...)
}

// loseWorker lets the host of the applications' worker fail, and waits until Kubernetes has given the node up.
func (p *Player) loseWorker(ctx context.Context) error {
	if p.FailHost == nil || !p.ledger.Last().Serving {
		return errImpossible
	}

	p.FailHost(p.stores.worker(ctx).Servers[0].ID)
	return errors.Join(p.Wait(ctx, time.Hour), p.happened(ctx))
}

func (p *Player) redeploy(ctx context.Context) error {
	if !p.ledger.Last().Serving || p.stores.get(ctx, shop).status != http.StatusNotFound {
		return errImpossible
	}
	if err := p.stores.deploy(ctx); err != nil {
		return err
	}
	return p.happened(ctx, volumes...)
}

// restoreArgs is nil if there is no such source.
func (p *Player) restoreArgs(step script.Step) []string {
	args := []string{"restore", p.checkouts.back(step.Number("checkout")).dir}
	words := step.Words()
	switch words[1] {
	case "etcd":
		if p.ledger.Restoring() { // the command would continue that one
			return nil
		}
	case "database":
		args = append(args, "--database", database)
	case "namespace":
		args = append(args, "--namespace", namespace)
	case "claim":
		args = append(args, "--namespace", namespace, "--claim", claimOf(ledger.Store(words[2])))
	case "claims":
		args = append(args, "--namespace", namespace, "--claim", claimOf(volumes[0]), "--claim", claimOf(volumes[1]))
	}
	sources := p.ledger.Last().Points
	switch {
	case step.Option("copy") != "":
		sources = p.ledger.Last().Copies
		args = append(args, "--from", "replica")
	case step.Option("point") == "" && words[1] == "cluster":
		return append(args, "--point", "latest")
	case step.Option("point") == "" && words[1] == "etcd":
		return append(args, "--snapshot", "latest")
	case step.Option("point") == "":
		return args
	}
	if len(sources) == 0 {
		return nil
	}
	return append(args, "--point", chosen(sources, step))
}
