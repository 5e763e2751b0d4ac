package dataloss

import (
	"context"
	"slices"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
	"bastide/test/dataloss/surface"
)

// destroy deletes the estate, and brings it back from a restore point or from its last snapshot.
func (p *Player) destroy(ctx context.Context, step script.Step) error {
	point := chosen(p.ledger.Last().Points, step)
	hidesDatabase := p.RealClock && p.ledger.Last().Values[ledger.Database] != ledger.Removed // it is behind the door
	if !p.ledger.Restorable(point) || hidesDatabase {
		return errImpossible
	}

	args := []string{"destroy", p.checkouts.back(step.Number("checkout")).dir}
	if classes := surface.DeletedData[step.Number("to")%len(surface.DeletedData)]; classes != "" {
		args = append(args, "--delete-data", classes)
	}
	o, err := p.command(ctx, args, step.Fault(), ledger.Restore{})
	if err == nil && o.exit != 0 {
		o, err = p.insist(ctx, args, script.Fault{}, ledger.Restore{})
	}
	if err != nil || o.exit == 3 {
		return err
	}

	if step.Number("keys") > 0 {
		if err := p.deleteKeys(ctx, o.printed); err != nil {
			return err
		}
	}

	// A repeated destroy may print no file, and an old checkout may refuse. Then the restore point is left.
	if i := slices.IndexFunc(o.printed, printedCommand.restoresFile); i >= 0 && step.Number("file") > 0 {
		o, err = p.commandWithKeys(ctx, p.argsOf(o.printed[i]), ledger.Restore{LastSnapshot: true})
		if err != nil {
			return err
		}
		if o.exit != 3 {
			p.Counts[filesRestored]++
			return nil
		}
	}

	_, err = p.commandWithKeys(ctx, []string{"restore", p.Env, "--point", point}, ledger.Restore{})
	return err
}

// filesRestored is a key of Counts.
const filesRestored = "(last snapshots restored from their files)"

func (c printedCommand) restoresFile() bool { return c.is(`bastide restore ENV --file \S+`) }
