package dataloss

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

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// output is what a command has printed as JSON.
type output struct {
	exit   int
	stderr string
	text   string // all strings of its documents, and stderr
	resume string // of its error
	causes []cause
	result result

	question ledger.Question
	deleted  []deletedVolume
	printed  []printedCommand
}

type cause struct{ Cause, Text, Advice string }

func (o output) refused() bool { return o.exit == 3 || o.exit == 4 }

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

	source  string
	ofPoint bool // the cluster has got a whole point
}

type listedPoint struct {
	ID, State string
	Volumes   []struct{ Claim string }
	Databases []struct{ Name string }
	Undoes    struct{ Point string }
}

func (p *Player) run(ctx context.Context, args []string, kill script.Fault) (o output, err error) {
	if err := p.checkouts.enter(args); err != nil {
		return o, err
	}
	stdout, stderr, exit, err := p.Run(ctx, slices.Concat(args, []string{"--output", "json"}), kill)
	o = output{exit: exit, stderr: stderr, question: ledger.Question{Text: stderr}}
	for line := range bytes.Lines(stdout) {
		var document struct {
			Type, Resume   string
			Causes         []cause
			DeletedVolumes []deletedVolume
			Problems       json.RawMessage // those of a round are causes
		}
		if json.Unmarshal(line, &document) != nil {
			continue
		}
		if document.Type == "plan" || document.Type == "restore-changes" {
			err = errors.Join(err, readQuestion(&o.question, line))
		}
		if exit < 0 {
			continue
		}
		if document.Type == "round" {
			err = errors.Join(err, json.Unmarshal(document.Problems, &document.Causes))
		}
		o.resume = cmp.Or(document.Resume, o.resume)
		o.causes = append(o.causes, document.Causes...)
		o.deleted = append(o.deleted, document.DeletedVolumes...)
		if strings.HasSuffix(document.Type, "restored") || document.Type == "points" || document.Type == "point-copies" {
			err = errors.Join(err, o.result.read(line))
		}
	}
	if err == nil && exit >= 0 {
		o.text = stringsIn(stdout) + "\n" + stderr
		o.printed, err = readCommands(o.text)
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
		r.ofPoint = true
		return json.Unmarshal(r.Point, r)
	default:
		r.source = strings.Trim(string(r.Point), `"`)
	}
	return nil
}

// command agrees to every question, and lets the ledger judge. why says how the user came to a restore.
func (p *Player) command(ctx context.Context, args []string, fault script.Fault, why ledger.Restore) (output, error) {
	args = confirmed(args)
	file, err := p.fileOf(args)
	if err != nil {
		return output{}, err
	}
	why.OnlyMissing = slices.Contains(args, "--volume") && slices.Contains(args, namespace) && p.stores.lacksShop(ctx)

	run := p.disturbed
	if why.Typo {
		run = p.withTypo
	}
	o, err := run(ctx, args, fault)
	if err != nil {
		return o, err
	}

	p.offers = o.offers()
	p.noteResume(args, o, why)
	if args[0] == "status" {
		o = p.withoutIncurable(o)
	}
	if args[0] == "backup" && args[1] == "check" {
		p.checkLacksSQL = onlySQLIsMissing.MatchString(o.stderr)
	}
	name, _, _ := strings.Cut(strings.Join(args, " "), " /") // up to its folder
	c := ledger.Command{Name: name, Exit: o.exit, Disturbed: o.exit < 0 || fault.Interrupts() || fault.How == "refuse",
		NamesRestore: o.names("restore-unfinished"), Outdated: o.names("maintain-outdated"),
		File: file, Question: o.question}
	switch c.Name {
	case "restore":
		c.Restore = p.describeRestore(args, o, why)
		if slices.Contains(args, "--no-last-snapshot") {
			c.Question.Deletes = c.Restore.Stores
		}
	case "destroy":
		if slices.Contains(args, "postgres") {
			c.Question.Deletes = []ledger.Store{ledger.Database}
		}
	case "secrets rekey":
		if o.exit == 0 {
			err = p.checkouts.pullSecrets(p.checkouts.of(args))
		}
	case "backup delete":
		c.Question.Point = args[3]
	case "up", "upgrade":
		if o.exit < 3 {
			p.checkouts.applied(p.checkouts.of(args), o.exit == 0 && c.Name == "up")
		}
	}
	if err != nil {
		return o, err
	}
	if file.Stale {
		p.Counts["(commands from another checkout)"]++
	}
	if len(c.Restore.Stores) > 0 && o.exit == 0 {
		p.lastResult = o.result
		p.Counts["(restores that succeeded)"]++
	}
	now, err := p.readAfter(ctx)
	p.logCommand(args, o, now)
	return o, cmp.Or(err, p.ledger.Ran(c, now))
}

// confirmed adds the flags that answer a command's confirmation prompt.
func confirmed(args []string) []string {
	args = slices.Clone(args)
	if args[0] == "restore" || slices.Contains(args, "--delete-data") {
		args = append(args, "--confirm", estateName)
	}
	if slices.Contains([]string{"restore", "up", "upgrade", "node", "destroy"}, args[0]) || args[1] == "delete" {
		args = append(args, "--yes")
	}
	return args
}

// fileOf describes the file of a command line. The pod has that of any checkout, so it gets the weakest demands.
func (p *Player) fileOf(args []string) (ledger.File, error) {
	file, err := p.checkouts.file(p.checkouts.of(args))
	if p.RealClock {
		file.Copies.Every = 0 // a copy is as old as its ID says
	}
	if !slices.Contains(args, inCluster) {
		return file, err
	}

	for _, w := range p.checkouts.all {
		other, unread := p.checkouts.file(w)
		file.WithoutDumps = file.WithoutDumps || other.WithoutDumps
		file.Points.Every = max(file.Points.Every, other.Points.Every)
		err = errors.Join(err, unread)
	}
	return file, err
}

func (p *Player) logCommand(args []string, o output, now ledger.Reading) {
	p.logf("    bastide %s: exit %d", strings.Join(args, " "), o.exit)
	for _, c := range o.causes {
		p.logf("      %s: %s; %s", c.Cause, c.Text, c.Advice)
	}
	if _, failure, failed := strings.Cut(o.stderr, "bastide: error: "); failed && o.exit > 0 {
		p.logf("      %s", strings.ReplaceAll(strings.TrimSpace(failure), "\n", "\n      "))
	}
	for _, c := range o.offers() {
		p.logf("      offers: %s", c.general())
	}
	before := p.ledger.Last()
	if !maps.Equal(before.Values, now.Values) {
		p.logf("    %v", now.Values)
	}
	if points := fmt.Sprint(now.Points, now.Copies); points != fmt.Sprint(before.Points, before.Copies) {
		p.logf("    points and copies: %s", points)
	}
}

// These are keys of Counts.
const (
	kills      = "(kills that struck)"
	interrupts = "(interrupts that have printed a resume command)"
)

func (p *Player) disturbed(ctx context.Context, args []string, fault script.Fault) (output, error) {
	if fault.How != "refuse" {
		o, err := p.run(ctx, args, fault)
		if o.exit < 0 {
			p.Counts[kills]++
		}
		if fault.Interrupts() && o.resume != "" {
			p.Counts[interrupts]++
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

func (p *Player) describeRestore(args []string, o output, r ledger.Restore) ledger.Restore {
	done := o.result
	has := func(word string) bool { return slices.Contains(args, word) }
	switch {
	case has("--database") && !has(database): // no application uses that one
	case has("--database"):
		r.Stores = []ledger.Store{ledger.Database}
	case has("--claim") && !r.OnlyMissing:
		r.Stores = slices.DeleteFunc(slices.Clone(claims), func(s ledger.Store) bool { return !has(claimOf(s)) })
	case has("--namespace"):
		r.Stores = slices.DeleteFunc(slices.Clone(claims), func(s ledger.Store) bool { return !has(namespaceOf(s)) })
		r.OnlyMissing = true
	case !has("--point") && !done.ofPoint:
		r.Stores = append([]ledger.Store{ledger.Etcd}, claims...)
		r.OnlyEtcd = true
	default:
		r.Stores = ledger.Stores
	}
	r.LacksKeys = len(p.deletedKeys) > 0 && len(o.missingKeys()) > 0
	r.Obstructed = p.isObstructed(o)
	r.Ambiguous = o.exit == 3 && strings.Contains(o.text, "because a restore has gone back to")
	r.Asked = pointIn(args)
	r.Chosen = !r.Advised && !r.LastSnapshot && (has("--point") || has("--volume") || r.OnlyEtcd)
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
