package dataloss

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

var (
	quotedCommand = regexp.MustCompile("`((?:bastide|scw|kubectl|talosctl) [^`]+)`")
	// A command without quotes begins a line or follows a colon. It names an environment, which a sentence does not.
	bareCommand = regexp.MustCompile(`(?m)(?:^|: ) *((?:scw |bastide(?: [a-z-]+){1,2} (?:/|` + estateName + `\b)).*)`)
	environment = regexp.MustCompile(`^(bastide(?: [a-z-]+){1,2}?) (?:/\S+|` + estateName + `|ENV)( |$)`)
)

// printedCommand is a command in the output of bastide.
type printedCommand string

// general returns the form that the patterns in known.go match.
func (c printedCommand) general() string {
	return withoutDoor.Replace(environment.ReplaceAllString(string(c), "$1 ENV$2"))
}

// withoutDoor leaves only the program that a command runs behind the door.
var withoutDoor = strings.NewReplacer(
	"bastide door ENV -- ", "", "bastide kubectl ENV ", "kubectl ", "bastide talosctl ENV ", "talosctl ")

func (c printedCommand) is(pattern string) bool { return matches(pattern, c.general()) }

func (c printedCommand) playable() bool {
	return slices.ContainsFunc([]string{playableRestore, playableUpkeep, replacesWorker, createsKeys, acceptsLoss}, c.is)
}

func (c printedCommand) known() bool {
	for beginning := range unplayableCommands {
		if c.is(beginning + ".*") {
			return true
		}
	}
	return c.playable() || c.is(deletesKeys) || c.is(updatesResources)
}

// matches reports whether a pattern matches a whole text.
func matches(pattern, text string) bool {
	return regexp.MustCompile("^(?:" + pattern + ")$").MatchString(text)
}

// stringsIn returns all strings of some JSON documents, one on each line.
func stringsIn(documents []byte) string {
	var all []string
	decoder := json.NewDecoder(bytes.NewReader(documents))
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		if text, isString := token.(string); isString {
			all = append(all, text)
		}
	}
	return strings.Join(all, "\n")
}

// readCommands returns each command in a text once, and fails on those that known.go lacks.
func readCommands(text string) (all []printedCommand, err error) {
	quoted := quotedCommand.FindAllStringSubmatch(text, -1)
	bare := bareCommand.FindAllStringSubmatch(text, -1)
	for _, match := range slices.Concat(quoted, bare) {
		c := printedCommand(strings.Join(strings.Fields(match[1]), " "))
		if slices.Contains(all, c) {
			continue
		}

		all = append(all, c)
		if !c.known() {
			err = errors.Join(err, ledger.OutputRule.Broken("test/dataloss/known.go lacks the command `%s`", c.general()))
		}
	}
	return all, err
}

// offers returns the playable commands of an output. It leaves out undos and the list of deleted volumes, because
// they are no advice, and have steps of their own.
func (o output) offers() []printedCommand {
	return slices.DeleteFunc(slices.Clone(o.printed), func(c printedCommand) bool {
		listed := slices.ContainsFunc(o.deleted, func(v deletedVolume) bool { return v.Restore == string(c) })
		advised := slices.ContainsFunc(o.causes, func(problem cause) bool {
			return strings.Contains(problem.Advice, "`"+string(c)+"`")
		})
		return !c.playable() || string(c) == o.result.Undo || (listed && !advised)
	})
}

// followPrinted runs one of the commands that the last command has printed. It does not run all, because they can be
// alternatives, such as restoring data and accepting its loss.
func (p *Player) followPrinted(ctx context.Context, step script.Step) error {
	wanted := map[string]string{"follow": ".*", "follow restore": playableRestore, "follow accept": acceptsLoss,
		"follow replace": replacesWorker}
	offers := slices.DeleteFunc(slices.Clone(p.offers), func(c printedCommand) bool { return !c.is(wanted[step.Kind()]) })
	if len(offers) == 0 {
		return errImpossible
	}

	c := offers[step.Number("to")%len(offers)]
	if c.is(acceptsLoss) {
		return p.acceptLoss(ctx, c)
	}
	if c.is(createsKeys) {
		return p.createKeys(ctx, c)
	}

	args := p.argsOf(c)
	if args == nil {
		return errImpossible
	}

	p.Counts["(advised commands)"]++
	advised := ledger.Restore{Advised: true, Alternatives: fmt.Sprint(offers)}
	o, err := p.insist(ctx, args, step.Fault(), advised)
	if err != nil || !precaution.MatchString(o.stderr) {
		return err
	}

	if err := p.takePrecaution(ctx, o.stderr); err != nil {
		return err
	}
	_, err = p.command(ctx, args, script.Fault{}, advised)
	return err
}

// argsOf returns the arguments of a printed command; nil if it needs a point and there is none. The pod knows no
// checkout, so its commands run in the current one.
func (p *Player) argsOf(c printedCommand) []string {
	args := strings.Fields(strings.Trim(p.withPoint("`"+c.general()+"`"), "`"))
	if len(args) == 0 {
		return nil
	}

	args[slices.Index(args, "ENV")] = p.checkouts.of(strings.Fields(string(c))).dir
	return args[1:]
}

// acceptLoss sets the annotation of a printed command, if the application has an empty store to continue with.
func (p *Player) acceptLoss(ctx context.Context, c printedCommand) error {
	match := regexp.MustCompile(acceptsLoss).FindStringSubmatch(c.general())
	key, value := match[1], match[2]
	i := slices.IndexFunc(ledger.Stores, func(s ledger.Store) bool {
		return path.Base(key) == claimOf(s) || (s == ledger.Database && path.Base(key) == database)
	})
	if i < 0 || p.ledger.Last().Values[ledger.Stores[i]] != ledger.Empty || p.ledger.Restoring() {
		return errImpossible
	}

	p.logf("    %s", c)
	patch := fmt.Sprintf(`{"metadata": {"annotations": {%q: %q}}}`, key, value)
	if err := expect(p.Kubernetes(ctx, http.MethodPatch, "/api/v1/namespaces/kube-system", patch)); err != nil {
		return err
	}

	p.ledger.LossAccepted(ledger.Stores[i])
	return p.happened(ctx)
}
