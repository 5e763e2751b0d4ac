package dataloss

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// mostAdvice is how often a user follows the advice of status. A history can have several accidents at once.
const mostAdvice = 8

// lockExpiry is how long the lock of a run lasts that could not release it.
const lockExpiry = 2 * time.Minute

var (
	remedy = regexp.MustCompile(
		"`bastide ((?:restore|up|maintain|etcd snapshot|backup (?:create|copy|check|delete)) [^`]+)`")
	keyScript       = regexp.MustCompile("`(bastide iam [^`]+)`")
	furtherFlag     = regexp.MustCompile(`add (--partial|--no-last-snapshot)`)
	fromUndoPoint   = regexp.MustCompile(`if you want that state, restore with ([^;]+)`)
	strayDatabase   = regexp.MustCompile(`scw rdb database delete instance-id=(\S+) name=(\w+)`)
	volumeDeletion  = regexp.MustCompile(`^scw block volume delete (\S+) zone=(\S+)`)
	unclaimedVolume = regexp.MustCompile(`(unclaimed\.bastide/\S+)=let-go`)
	precaution      = regexp.MustCompile(`scw block snapshot create volume-id=(\S+) name=(\S+) project-id=(\S+) zone=(\S+)`)
)

// untilNextRound are the problems that the pod has to end by itself.
var untilNextRound = []string{"maintain-late", "maintain-failing"}

// incurable reports whether a problem lasts only because the search runs no rotation, CronJob or SQL.
func (p *Player) incurable(c cause) bool {
	noJob := c.Cause == "backup-late" && strings.Contains(c.Text, "so maintain has taken one")
	noSQL := c.Cause == "backup-check-late" && strings.Contains(c.Text, "could not verify the dump")
	neverPasses := c.Cause == "backup-check-failed" && (strings.Contains(c.Text, "the database") || p.checkLacksSQL)
	return noJob || noSQL || neverPasses || c.Cause == "rotation-due"
}

// onlySQLIsMissing matches a check of a point that has found no fault, and could not log in to the database.
var onlySQLIsMissing = regexp.MustCompile(
	`could not be verified\s+why:\s+the dump of \S+ it loaded without errors.*refused`)

// withoutIncurable lets a status count as passed if it has no other problem, so that the ledger still judges it.
func (p *Player) withoutIncurable(o output) output {
	all := len(o.causes)
	o.causes = slices.DeleteFunc(o.causes, p.incurable)
	if o.exit == 1 && all > 0 && len(o.causes) == 0 {
		o.exit = 0
	}
	return o
}

// followAdvice follows that of the first problem of status, until there is none.
func (p *Player) followAdvice(ctx context.Context) error {
	for range mostAdvice {
		status, err := p.command(ctx, []string{"status", p.Env}, script.Fault{}, ledger.Restore{})
		if err != nil {
			return err
		}
		if status.exit == 0 {
			return p.judgeRecovery(ctx)
		}
		if len(status.causes) == 0 {
			return ledger.AdviceRule.Broken("status fails, and names no problem")
		}
		if err := p.solve(ctx, status.causes[0]); err != nil && !errors.Is(err, errImpossible) {
			return err
		}
	}
	return ledger.AdviceRule.Broken("%d commands have not", mostAdvice)
}

// judgeRecovery checks that the cluster's programs can work, once status has passed.
func (p *Player) judgeRecovery(ctx context.Context) error {
	if err := p.judgeKeys(ctx); err != nil {
		return err
	}
	if !p.RealClock { // the model has no pods or load balancers that could be missing
		return nil
	}
	return p.stores.awaitServing(ctx)
}

func (p *Player) solve(ctx context.Context, c cause) error {
	switch {
	case slices.Contains(untilNextRound, c.Cause):
		return p.followPodLog(ctx)
	case p.blamesConsole(c.Advice):
		if err := p.catchUp(ctx, c.Advice, nil); err != nil {
			return err
		}
		return p.follow(ctx, c.Advice)
	case c.Cause == "backup-check-failed": // the first command only shows the cause
		for _, command := range remedy.FindAllString(c.Advice, -1)[1:] {
			if err := p.follow(ctx, command); err != nil {
				return err
			}
		}
		return nil
	case fromUndoPoint.MatchString(c.Advice):
		return p.follow(ctx, "`bastide restore "+p.Env+" "+fromUndoPoint.FindStringSubmatch(c.Advice)[1]+"`")
	case strayDatabase.MatchString(c.Text):
		stray := strayDatabase.FindStringSubmatch(c.Text)
		err := expect(p.Region(ctx, http.MethodDelete, instances+"/"+stray[1]+"/databases/"+stray[2], ""))
		return errors.Join(err, p.happened(ctx))
	case unclaimedVolume.MatchString(c.Advice): // the user cannot tell whose it is, and RescueRule has judged the claims
		patch := `{"metadata": {"annotations": {"` + unclaimedVolume.FindStringSubmatch(c.Advice)[1] + `": "let-go"}}}`
		return expect(p.Kubernetes(ctx, http.MethodPatch, "/api/v1/namespaces/kube-system", patch))
	case keyScript.MatchString(c.Advice): // the advice goes on with up
		if err := p.createKeys(ctx, printedCommand(keyScript.FindStringSubmatch(c.Advice)[1])); err != nil {
			return err
		}
		return p.follow(ctx, c.Advice)
	case remedy.MatchString(c.Advice):
		return p.follow(ctx, c.Advice)
	case c.Cause == "differs-from-file": // the user agrees to the plan
		return p.follow(ctx, strings.Replace(c.Advice, "bastide plan", "bastide up", 1))
	}
	return ledger.AdviceRule.Broken("status has no command that changes something")
}

// followPodLog waits for a round, and reads its log as status advises. An outdated pod names its cure only there.
func (p *Player) followPodLog(ctx context.Context) error {
	if err := p.round(ctx, false, script.Fault{}); err != nil {
		return err
	}

	for _, c := range p.podLog.causes {
		if c.Cause == "maintain-outdated" {
			return p.follow(ctx, strings.Replace(c.Advice, estateName, p.Env, 1))
		}
	}
	return nil
}

// follow runs the first command that changes something. If that fails, it does what the error says, at most twice.
func (p *Player) follow(ctx context.Context, advice string) error {
	var args []string
	for range 3 {
		if command := remedy.FindStringSubmatch(p.withPoint(advice)); command != nil {
			args = strings.Fields(command[1])
		} else if flag := furtherFlag.FindStringSubmatch(advice); flag != nil {
			args = append(args, flag[1])
		} else {
			break
		}
		p.Counts["(advised commands)"]++
		o, err := p.commandWithKeys(ctx, args, ledger.Restore{Advised: true})
		if err != nil {
			return err
		}
		_, advice, _ = strings.Cut(o.stderr, "\n  do: ")
		if strings.Contains(advice, "wait for it to end") {
			return p.Wait(ctx, lockExpiry)
		}
	}
	return nil
}

// takePrecaution takes the snapshot that a refusal asks for.
func (p *Player) takePrecaution(ctx context.Context, refusal string) error {
	m := precaution.FindStringSubmatch(refusal)
	body := fmt.Sprintf(`{"volume_id": %q, "name": %q, "project_id": %q}`, m[1], m[2], m[3])
	if err := expect(p.Region(ctx, http.MethodPost, "/block/v1/zones/"+m[4]+"/snapshots", body)); err != nil {
		return err
	}
	return p.Wait(ctx, time.Minute)
}

var askingForAPoint = regexp.MustCompile("(`bastide [^`]+ --point) ID([^`]*`)")

// withPoint chooses the newest whole point where the advice leaves that to the user. Without one, it drops the command.
func (p *Player) withPoint(advice string) string {
	command := ""
	for _, point := range p.ledger.Last().Points {
		if point.Whole && !point.Undo {
			command = "$1 " + point.ID + "$2"
		}
	}
	return askingForAPoint.ReplaceAllString(advice, command)
}

// undo first deletes all that the result has offered for deletion.
func (p *Player) undo(ctx context.Context, fault script.Fault) error {
	if !p.ledger.CanUndo() {
		return errImpossible
	}
	for _, kept := range p.lastResult.Kept {
		if kept.Why != "" {
			continue
		}
		p.logf("    %s", kept.Delete)
		volume := volumeDeletion.FindStringSubmatch(kept.Delete)
		if volume == nil {
			return ledger.AdviceRule.Broken("%q deletes no volume", kept.Delete)
		}
		status, answer := p.Region(ctx, http.MethodDelete, "/block/v1/zones/"+volume[2]+"/volumes/"+volume[1], "")
		if err := expect(status, answer); err != nil && status != http.StatusNotFound {
			return err
		}
	}
	if err := p.happened(ctx); err != nil {
		return err
	}
	_, err := p.command(ctx, strings.Fields(p.lastResult.Undo)[1:], fault, ledger.Restore{IsUndo: true})
	return err
}
