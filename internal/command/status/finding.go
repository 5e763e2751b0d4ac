package status

import (
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/ui"
)

// Subjects that are neither a node nor a step.
const (
	subjectEstate  = "the estate"
	subjectAccess  = "access to the nodes"
	subjectAPI     = "the Kubernetes API"
	subjectBackup  = "the snapshots of etcd"
	subjectWorkers = "the workers"
	subjectDNS     = "the cluster's DNS"
)

// rank is the place of a problem in the list. Each one can hide those after it.
type rank int

const (
	rankAccess rank = iota
	rankControlPlane
	rankNode
	rankRest
	rankFile      // the estate works, and the file asks for something else
	rankUnchecked // nothing is known to be wrong
)

// finding is a problem with its place in the list.
type finding struct {
	problem.Problem
	rank rank
}

func newFinding(r rank, cause problem.Cause, subject, what string) *finding {
	return ranked(r, problem.Problem{Cause: cause, Subject: subject, What: what})
}

// unreadBackup returns the finding for a part of the backups that could not be read.
func unreadBackup(subject, what string, err error) *finding {
	f := newFinding(rankRest, problem.BackupUnread, subject, what+": "+err.Error())
	f.Err = err

	return f
}

func ranked(r rank, p problem.Problem) *finding { return &finding{p.InOneLine(), r} }

// run advises a command, and says what it does.
func (f *finding) run(command advice.Command, effect string) *finding {
	return f.advise(advice.Run(command, effect))
}

func (f *finding) advise(do advice.Advice) *finding {
	f.Advice = do
	f.Problem = f.InOneLine()
	return f
}

// readAgain advises a second status, for a problem that may only come from the moment of the reading.
func (f *finding) readAgain() *finding {
	return f.run(advice.Bastide("status", advice.Env), "reads it again")
}

// about names the nodes that have the problem.
func (f *finding) about(nodes ...string) *finding {
	f.Nodes = nodes
	return f
}

// solveFirst is the advice for a problem that cannot be solved before the one at the top of the list.
var solveFirst = advice.Say("solve the first problem, then run status again")

func oneLine(text string) string { return strings.ReplaceAll(strings.TrimSpace(text), "\n", "; ") }

// findings are the problems of one reading.
type findings []*finding

// add lists a finding, and returns it. If any explanation is not nil, the finding becomes a consequence of the first
// such explanation, which add returns instead.
func (all *findings) add(f *finding, explanations ...*finding) *finding {
	for _, e := range explanations {
		if e != nil {
			e.Explain(f.Problem)
			return e
		}
	}
	*all = append(*all, f)
	return f
}

// writeTo gives a status its problems, the worst first, and its verdict.
func (all findings) writeTo(out *ui.Status) {
	slices.SortStableFunc(all, func(a, b *finding) int { return int(a.rank - b.rank) })
	for _, f := range all {
		out.Causes = append(out.Causes, f.Problem)
		out.Problems = append(out.Problems, f.String())
	}

	for _, f := range all {
		for _, c := range f.Consequences {
			out.Problems = append(out.Problems, c.Text)
		}
	}

	out.Healthy = len(all) == 0
}

// when returns the finding if the condition holds, and otherwise nil. It chooses the explanations for add.
func when(condition bool, f *finding) *finding {
	if condition {
		return f
	}
	return nil
}
