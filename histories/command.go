package histories

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"bastide/histories/ledger"
	"bastide/histories/script"
)

// output is what a command has printed as JSON.
type output struct {
	exit   int
	stderr string
	causes []cause
	result result
}

type cause struct{ Cause, Text, Advice string }

func (o output) names(wanted string) bool {
	return slices.ContainsFunc(o.causes, func(c cause) bool { return c.Cause == wanted })
}

// result has the fields of the results of all restores and lists.
type result struct {
	Snapshot             string
	Point                json.RawMessage // an ID, or else a result
	Continued, Unchanged bool
	Undo                 string
	Warnings             []string
	Kept                 []struct{ Delete, Why string }
	Claims               []struct{ Point string }
	Points               []listedPoint
	Copies               []struct{ ID, State string }

	source string
}

type listedPoint struct {
	ID, State string
	Volumes   []struct{ Claim string }
	Databases []struct{ Name string }
	Undoes    struct{ Point string }
}

func (p *Player) run(ctx context.Context, args []string, kill script.Fault) (o output, err error) {
	stdout, stderr, exit, err := p.Run(ctx, slices.Concat(args, []string{"--output", "json"}), kill)
	o = output{exit: exit, stderr: stderr}
	for line := range bytes.Lines(stdout) {
		var document struct {
			Type     string
			Causes   []cause
			Problems json.RawMessage // those of a round are causes
		}
		if exit < 0 || json.Unmarshal(line, &document) != nil {
			continue
		}
		if document.Type == "round" {
			err = errors.Join(err, json.Unmarshal(document.Problems, &document.Causes))
		}
		o.causes = append(o.causes, document.Causes...)
		if strings.HasSuffix(document.Type, "restored") || document.Type == "points" || document.Type == "point-copies" {
			err = errors.Join(err, o.result.read(line))
		}
	}
	return o, err
}

func (r *result) read(text []byte) error {
	if err := json.Unmarshal(text, r); err != nil {
		return err
	}
	switch {
	case len(r.Claims) > 0:
		r.source = r.Claims[0].Point
	case bytes.HasPrefix(r.Point, []byte("{")):
		r.source = r.Snapshot
		return json.Unmarshal(r.Point, r)
	default:
		r.source = strings.Trim(string(r.Point), `"`)
	}
	return nil
}

// command agrees to every question, and lets the ledger judge. why says how the user came to a restore.
func (p *Player) command(ctx context.Context, args []string, fault script.Fault, why ledger.Restore) (output, error) {
	args = slices.Clone(args)
	if args[0] == "restore" {
		args = append(args, "--confirm", estateName)
	}
	if args[0] == "restore" || args[0] == "up" || args[1] == "delete" {
		args = append(args, "--yes")
	}
	o, err := p.disturbed(ctx, args, fault)
	if err != nil {
		return o, err
	}
	name, _, _ := strings.Cut(strings.Join(args, " "), " /") // up to its folder
	c := ledger.Command{Name: name, Exit: o.exit, Disturbed: o.exit < 0 || fault.How == "refuse",
		NamesRestore: o.names("restore-unfinished")}
	if c.Name == "restore" {
		c.Restore = p.describeRestore(args, o.result, why)
	}
	if c.Name == "restore" && o.exit == 0 {
		p.lastResult = o.result
		p.Counts["(restores that succeeded)"]++
	}
	now, err := p.readAfter(ctx, args)
	p.logCommand(args, o, now)
	return o, cmp.Or(err, p.ledger.Ran(c, now))
}

func (p *Player) logCommand(args []string, o output, now ledger.Reading) {
	p.logf("    bastide %s: exit %d", strings.Join(args, " "), o.exit)
	for _, c := range o.causes {
		p.logf("      %s: %s; %s", c.Cause, c.Text, c.Advice)
	}
	if _, failure, failed := strings.Cut(o.stderr, "bastide: error: "); failed && o.exit > 0 {
		p.logf("      %s", strings.ReplaceAll(strings.TrimSpace(failure), "\n", "\n      "))
	}
	before := p.ledger.Last()
	if !maps.Equal(before.Values, now.Values) {
		p.logf("    %v", now.Values)
	}
	if points := fmt.Sprint(now.Points, now.Copies); points != fmt.Sprint(before.Points, before.Copies) {
		p.logf("    points and copies: %s", points)
	}
}

// kills is a key of Counts.
const kills = "(kills that struck)"

func (p *Player) disturbed(ctx context.Context, args []string, fault script.Fault) (output, error) {
	if fault.How != "refuse" {
		o, err := p.run(ctx, args, fault)
		if o.exit < 0 {
			p.Counts[kills]++
		}
		return o, err
	}
	// A rule without effect spares the lock: a refusal there only ends this command at once, or makes the next wait.
	rules := fmt.Sprintf(`http: [{path: "~/lock", shortPage: 1}, {method: mutating, path: %q, from: %d, status: 403}]`,
		"~"+fault.Path, fault.Nth)
	if err := expect(p.Region(ctx, http.MethodPost, "/sim/faults", rules)); err != nil {
		return output{}, err
	}
	o, err := p.run(ctx, args, script.Fault{})
	p.Counts["(commands with a rule that refuses calls)"]++
	return o, errors.Join(err, expect(p.Region(ctx, http.MethodPost, "/sim/faults", "{}")))
}

func (p *Player) describeRestore(args []string, done result, r ledger.Restore) ledger.Restore {
	has := func(word string) bool { return slices.Contains(args, word) }
	switch {
	case has("--database"):
		r.Stores = []ledger.Store{ledger.Database}
	case has("--claim"):
		r.Stores = slices.DeleteFunc(slices.Clone(volumes), func(s ledger.Store) bool { return !has(claimOf(s)) })
	case has("--namespace"):
		r.Stores = volumes
		r.OnlyMissing = true
	default:
		r.Stores = ledger.Stores
	}
	r.Asked = pointIn(args)
	r.UndoPoint = pointIn(strings.Fields(done.Undo))
	_, second, _ := strings.Cut(strings.Join(done.Warnings, " "), "an undo of its own")
	r.DatabaseUndo = pointIn(strings.Fields(second))
	r.Waived = has("--no-last-snapshot") || has("--no-trial")
	r.Partial = has("--partial")
	r.FromCopy = has("replica")
	r.Impossible = r.FromCopy && !p.LoadsCopies && slices.Contains(r.Stores, ledger.Database)
	r.Source = done.source
	r.Continued = done.Continued || done.Unchanged
	r.HasUndo = done.Undo != ""
	return r
}

func pointIn(args []string) string {
	if i := slices.Index(args, "--point"); i >= 0 && args[i+1] != "latest" {
		return args[i+1]
	}
	return ""
}

// readAfter spares the lists after status, whose API key need not even have the right to change them.
func (p *Player) readAfter(ctx context.Context, args []string) (now ledger.Reading, err error) {
	now = p.stores.read(ctx, p.ledger.Last())
	if args[0] == "status" {
		return now, nil
	}
	if now.Points, err = p.list(ctx); err == nil && (args[0] == "maintain" || args[1] == "copy") {
		now.Copies, err = p.list(ctx, "--from", "replica")
	}
	return now, err
}

func (p *Player) list(ctx context.Context, flags ...string) (all []ledger.Point, err error) {
	o, err := p.run(ctx, append([]string{"backup", "list", p.Env}, flags...), script.Fault{})
	if err != nil || o.exit != 0 {
		return nil, errors.Join(err, errors.New("backup list has failed: "+o.stderr))
	}
	for _, copied := range o.result.Copies {
		o.result.Points = append(o.result.Points, listedPoint{ID: copied.ID, State: copied.State})
	}
	for _, listed := range o.result.Points {
		point := ledger.Point{ID: listed.ID, Stores: []ledger.Store{ledger.Etcd}, Whole: listed.State == "whole",
			Undo: listed.Undoes.Point != ""}
		for _, v := range listed.Volumes {
			point.Stores = append(point.Stores, ledger.Store(strings.Split(v.Claim, "-")[1]))
		}
		if len(listed.Databases) > 0 {
			point.Stores = append(point.Stores, ledger.Database)
		}
		if listed.State != "unfinished" {
			all = append(all, point)
		}
	}
	return all, nil
}
