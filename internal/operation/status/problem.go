package status

import (
	"slices"
	"strings"

	"bastide/internal/ui"
)

// The causes that status finds itself. Those of the control plane are in the package diagnosis. They are in
// the JSON, so they never change.
const (
	causeUnread       = "status-unread"
	causeGone         = "estate-gone"
	causeNoAccess     = "no-access"
	causeWrongCluster = "wrong-cluster"

	causeNodeGone       = "node-gone"
	causeNodeOff        = "node-off"
	causeNodeSilent     = "node-silent"
	causeNodeUnfinished = "node-unfinished"
	causeNodeNotReady   = "node-not-ready"

	causeBroken       = "resource-broken"
	causeMissing      = "resource-missing"
	causeRefused      = "step-refused"
	causeStepUnread   = "step-unread"
	causeWaiting      = "step-waiting"
	causeDiffers      = "differs-from-file"
	causeLeftover     = "leftover"
	causeAPIDown      = "api-down"
	causeUnsteady     = "readings-differ"
	causeCheck        = "check-failed"
	causeExpired      = "expired"
	causeBackupLate   = "backup-late"
	causeBackupUnread = "backup-unread"

	causeHostUnserved = "host-unserved"

	causeBalancerDeleted = "load-balancer-deleted"
	causeVolumeDeleted   = "volume-deleted"
	causeSnapshotDeleted = "snapshot-deleted"
)

// Subjects that are neither a node nor a step.
const (
	subjectEstate       = "the estate"
	subjectAccess       = "access to the nodes"
	subjectControlPlane = "the control plane"
	subjectAPI          = "the Kubernetes API"
	subjectBackup       = "the snapshots of etcd"
)

// rank is the place of a problem in the list. Each one can hide those after it.
type rank int

const (
	rankAccess rank = iota
	rankControlPlane
	rankNode
	rankRest
	rankFile // the estate works, and the file asks for something else
)

type problem struct {
	ui.Problem
	rank rank
}

func newProblem(r rank, cause, subject, text string) *problem {
	return &problem{ui.Problem{Cause: cause, Subject: subject, Text: oneLine(text)}, r}
}

// run advises a command.
func (p *problem) run(command, effect string) *problem {
	p.Command, p.Advice = command, "run `"+command+"`, which "+effect
	return p
}

// advise takes a sentence from a lower layer. Its command is the first that it quotes.
func (p *problem) advise(sentence string) *problem {
	p.Advice = oneLine(sentence)
	if parts := strings.Split(p.Advice, "`"); len(parts) > 2 && strings.Contains(parts[1], " ") {
		p.Command = parts[1]
	}
	return p
}

func (p *problem) of(nodes ...string) *problem {
	p.Nodes = nodes
	return p
}

func oneLine(text string) string { return strings.ReplaceAll(strings.TrimSpace(text), "\n", "; ") }

// problems are those of one reading.
type problems []*problem

// add lists p, or folds it under the first of these causes that is not nil. It returns what is listed.
func (all *problems) add(p *problem, causes ...*problem) *problem {
	for _, cause := range causes {
		if cause != nil {
			cause.Consequences = append(cause.Consequences, ui.Consequence{Subject: p.Subject, Text: p.Text})
			return cause
		}
	}
	*all = append(*all, p)
	return p
}

// into writes the verdict and the problems.
func (all problems) into(out *ui.Status) {
	slices.SortStableFunc(all, func(a, b *problem) int { return int(a.rank - b.rank) })
	for _, p := range all {
		out.Causes = append(out.Causes, p.Problem)
		out.Problems = append(out.Problems, p.String())
	}
	for _, p := range all {
		for _, c := range p.Consequences {
			out.Problems = append(out.Problems, c.Text)
		}
	}
	out.Healthy = len(all) == 0
}

// when is p if a condition holds.
func when(holds bool, p *problem) *problem {
	if holds {
		return p
	}
	return nil
}
