package dataloss

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/shell"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

func causesIn(stdout []byte) (all []cause) {
	for line := range bytes.Lines(stdout) {
		var document struct {
			Type             string
			Causes, Problems []cause
		}
		_ = json.Unmarshal(line, &document) // other documents have texts as their problems
		all = append(all, document.Causes...)
		if document.Type == "round" {
			all = append(all, document.Problems...)
		}
	}
	return all
}

// followAdvice follows that of status until the estate is healthy and the pod runs. Lost data comes first.
func (p *LocalPlayer) followAdvice(ctx context.Context) error {
	for range mostAdvice {
		status, err := p.command(ctx, []string{"status", p.Env}, script.Fault{})
		switch {
		case err != nil:
			return err
		case status.exit == 0 && !p.awaitPod(ctx, true):
			return ledger.AdviceRule.Broken("status passes, and the pod does not start")
		case status.exit == 0:
			return p.judge(ctx, ledger.LocalStep{})
		case len(status.causes) == 0:
			return ledger.AdviceRule.Broken("status fails, and names no problem")
		}

		first := max(0, slices.IndexFunc(status.causes, func(c cause) bool { return c.Cause == "volume-deleted" }))
		if err := p.follow(ctx, status.causes[first]); err != nil {
			return err
		}
	}
	return ledger.AdviceRule.Broken("%d rounds of it have not", mostAdvice)
}

// follow runs all commands of a problem's advice. Only the words of that advice make them an acceptance of the loss.
func (p *LocalPlayer) follow(ctx context.Context, c cause) error {
	accepts := strings.HasPrefix(c.Advice, "to accept an empty volume") ||
		strings.HasPrefix(c.Advice, "to start with a free volume")
	if accepts && p.ledger.Disk != "" && !p.ledger.Gone() {
		return ledger.AdviceRule.Broken("status advises giving up the data, whose disk %s exists", p.ledger.Disk)
	}
	if accepts {
		p.ledger.Accept()
		p.Counts["(losses of local data accepted)"]++
	}

	for _, quoted := range quotedCommand.FindAllStringSubmatch(c.Advice, -1) {
		line := strings.Replace(quoted[1], "bastide plan", "bastide up", 1) // the user agrees to the plan
		args, err := shell.Fields(line, func(string) string { return "" })
		if err != nil {
			return err
		}
		if args[0] != "bastide" {
			continue
		}
		if _, err := p.command(ctx, args[1:], script.Fault{}); err != nil {
			return err
		}
	}

	switch {
	case accepts: // the next status would call the application unready
		p.awaitPod(ctx, true)
	case strings.HasPrefix(c.Advice, "stop them"): // the pod that takes its place has to wait
		return expect(p.Kubernetes(ctx, http.MethodDelete, localPods+"?labelSelector=app%3Dfiles", ""))
	}
	return nil
}
