package dataloss

import (
	"context"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

var (
	newEngine = regexp.MustCompile(`write\s+engine:\s+(PostgreSQL-\d+)`)
	// updateArguments has the resource's kind, its ID, and the rest.
	updateArguments = regexp.MustCompile(`scw (\w+ \w+) update (\S+) ([^;&]+)`)
	endsNotice      = regexp.MustCompile("`(scw [^`]+)`\\s+ends\\s+this\\s+notice")
	collections     = map[string]string{
		"rdb instance": instances, "instance server": servers, "block volume": blockStorage + "/volumes"}
)

// consoleRemedies returns the commands of scw that a user takes from some advice, if they want the newest data. They
// know which instance their application has used, and what the colleague has made.
func (p *Player) consoleRemedies(advice string) (chosen []printedCommand) {
	if !p.consoleUsed {
		return nil
	}

	printed, _ := readCommands(endsNotice.ReplaceAllString(advice, "")) // run has reported the unknown ones
	printed = slices.DeleteFunc(printed, func(c printedCommand) bool { return !c.is(updatesResources) })
	for _, c := range printed {
		mentions := func(uri string) bool { return strings.Contains(string(c), path.Base(uri)) }
		switch {
		case c.handsOver() && mentions(p.Instances.InUse()):
			return []printedCommand{c}
		case c.handsOver(): // a copy may lack rows that a restore point has
		case c.is(`scw rdb .*|.* protected=false .*`), slices.ContainsFunc(p.stores.byHand, mentions):
			chosen = append(chosen, c)
		}
	}
	return chosen
}

func (c printedCommand) handsOver() bool { return c.is(`scw rdb instance update .*bastide:step=.*`) }

// blamesConsole reports whether some advice says how to catch up with the colleague.
func (p *Player) blamesConsole(advice string) bool {
	return len(p.consoleRemedies(advice)) > 0 || (p.consoleUsed && newEngine.MatchString(advice))
}

// isObstructed reports whether a restore has failed because of the colleague, and says what has to come first.
func (p *Player) isObstructed(o output) bool {
	deleted := p.consoleUsed && p.Instances.InUse() == p.stores.deletedInstance
	return (o.refused() && p.blamesConsole(o.text)) || (deleted && strings.Contains(o.text, "has no database instance"))
}

// catchUp follows such advice, in the checkout of a command line.
func (p *Player) catchUp(ctx context.Context, advice string, args []string) (err error) {
	if engine := newEngine.FindStringSubmatch(advice); engine != nil {
		p.logf("    the file gets %s", engine[1])
		err = patchFile(p.checkouts.of(args).dir, "services: {postgres: {engine: "+engine[1]+"}}")
	}
	for _, c := range p.consoleRemedies(advice) {
		err = errors.Join(err, p.runUpdates(ctx, c))
	}

	p.Counts["(advice about the console followed)"]++
	return errors.Join(err, p.happened(ctx))
}

// mostObstacles is how many acts of the colleague can stand in the way of one command.
const mostObstacles = 4

// insist runs a command. While that refuses because of the colleague, it follows the advice, and runs it again.
func (p *Player) insist(ctx context.Context, args []string, fault script.Fault, why ledger.Restore) (output, error) {
	for range mostObstacles {
		o, err := p.command(ctx, args, fault, why)
		if err != nil || !o.refused() || !p.blamesConsole(o.text) {
			return o, err
		}
		if err := p.catchUp(ctx, o.text, args); err != nil {
			return o, err
		}
	}
	return output{}, ledger.AdviceRule.Broken("%s still refuses after its advice about the console", args[0])
}

// runUpdates makes the calls that a printed line of scw stands for.
func (p *Player) runUpdates(ctx context.Context, c printedCommand) (err error) {
	p.logf("    %s", c)
	for _, command := range updateArguments.FindAllStringSubmatch(string(c), -1) {
		body := fields{}
		var tags []string
		for argument := range strings.FieldsSeq(strings.ReplaceAll(command[3], "'", "")) {
			switch key, value, _ := strings.Cut(argument, "="); {
			case strings.HasPrefix(key, "tags."):
				tags = append(tags, value)
				body["tags"] = tags
			case key == "name":
				body[key] = value
			case key == "protected":
				body[key] = value == "true"
			}
		}
		err = errors.Join(err, p.update(ctx, collections[command[1]]+"/"+command[2], body))
	}
	return err
}

// dismissCopies runs the commands with which a plan offers to end its notices about copies.
func (p *Player) dismissCopies(ctx context.Context) error {
	o, err := p.run(ctx, []string{"plan", p.Env}, script.Fault{})
	if err != nil {
		return err
	}
	notices := endsNotice.FindAllStringSubmatch(o.text, -1)
	if len(notices) == 0 {
		return errImpossible
	}

	for _, notice := range notices {
		err = errors.Join(err, p.runUpdates(ctx, printedCommand(strings.Join(strings.Fields(notice[1]), " "))))
	}
	return errors.Join(err, p.happened(ctx))
}

// handOver takes the other choice that up offers after a deletion: the user goes on with the data of a copy.
func (p *Player) handOver(ctx context.Context, step script.Step) error {
	if p.Instances == nil || p.ledger.Last().Values[ledger.Database] != ledger.Gone {
		return errImpossible
	}

	up := []string{"up", p.Env}
	id := p.copyOfDatabase(ctx, step.Number("to"))
	o, err := p.command(ctx, up, script.Fault{}, ledger.Restore{})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(o.printed, func(c printedCommand) bool {
		return c.handsOver() && strings.Contains(string(c), id)
	})
	if id == "" || i < 0 {
		return errImpossible
	}

	p.ledger.HandedOver(id)
	if err := p.runUpdates(ctx, o.printed[i]); err != nil {
		return err
	}
	if _, err = p.insist(ctx, up, script.Fault{}, ledger.Restore{}); err == nil && p.Instances.InUse() != id {
		return ledger.AdviceRule.Broken("the application has not got the instance that was handed over")
	}
	return err
}
