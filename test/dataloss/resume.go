package dataloss

import (
	"context"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// resumeCommand returns the restore that an error or a status names to continue an unfinished one; empty if none.
func (o output) resumeCommand() printedCommand {
	printed := printedCommand(o.resume)
	for _, c := range o.causes {
		if command := quotedCommand.FindStringSubmatch(c.Advice); c.Cause == "restore-unfinished" && command != nil {
			printed = printedCommand(command[1])
			break
		}
	}

	if !printed.is(playableRestore) {
		return ""
	}
	return printed
}

// noteResume keeps the newest resume command, also after its restore has ended. Another restore takes its place.
func (p *Player) noteResume(args []string, o output, why ledger.Restore) {
	if args[0] == "restore" && !why.IsResume && !p.ledger.Restoring() {
		p.resumeLine = ""
	}
	if printed := o.resumeCommand(); printed != "" {
		p.resumeLine = printed
	}
}

// resume runs the newest resume command, like a user who finds it in their terminal.
func (p *Player) resume(ctx context.Context, fault script.Fault) error {
	if p.resumeLine == "" {
		return errImpossible
	}

	_, err := p.command(ctx, strings.Fields(string(p.resumeLine))[1:], fault, ledger.Restore{IsResume: true})
	return err
}
