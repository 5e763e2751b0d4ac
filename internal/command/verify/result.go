package verify

import (
	"errors"
	"fmt"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/ui"
)

// result is one line of the verdict. A check can have several.
type result struct {
	name     string
	evidence string          // what the check saw, if it passed
	problem  problem.Problem // has no cause if the check passed
}

func pass(name, format string, args ...any) result {
	return result{name: name, evidence: fmt.Sprintf(format, args...)}
}

func fail(cause problem.Cause, name, format string, args ...any) result {
	return result{name: name, problem: problem.Problem{Cause: cause, Subject: name, What: fmt.Sprintf(format, args...)}}
}

// notRun is the result of a check that found no evidence for a pass or a failure.
func notRun(name string, why error) result {
	r := fail(problem.VerifyNotRun, name, "%s", kube.Why(why))
	if advised, ok := errors.AsType[*advisedError](why); ok {
		return r.withAdvice(advised.advice)
	}
	return r
}

// podFailure is the result of a check whose pod gave no report. The check has failed if the cluster accepted the pod
// and did not run it. After any other error, the check has not run.
func podFailure(cause problem.Cause, name string, err error) result {
	if _, ok := errors.AsType[*stuckError](err); ok {
		return fail(cause, name, "%s", err)
	}
	return notRun(name, err)
}

func one(r result) []result { return []result{r} }

func (r result) withAdvice(a advice.Advice) result {
	r.problem.Advice = a
	return r
}

// code is Done, Failed, or Unknown if the check could not run.
func (r result) code() outcome.Code {
	switch {
	case r.problem.Cause.IsZero():
		return outcome.Done
	case r.problem.Cause == problem.VerifyNotRun:
		return outcome.Unknown
	}
	return outcome.Failed
}

// detail is the text that the verdict shows after the name.
func (r result) detail() string {
	if r.code() == outcome.Done {
		return r.evidence
	}
	return r.problem.String()
}

// advisedError is a reason why a check cannot run. Its advice is not in its text: notRun puts it into the problem.
type advisedError struct {
	why    string
	advice advice.Advice
}

func (e *advisedError) Error() string { return e.why }

// Advice that several checks give.
var (
	seeStatus       = advice.Sayf("see `%s`", advice.Bastide("status", advice.Env))
	restorePolicies = advice.Sayf("`%s` restores the policies", advice.Up())
)

// verdictOf sums up the results of an estate. One failure fails the verdict, even if other checks could not run.
func verdictOf(estateName string, results []result) (ui.Verdict, outcome.Code) {
	var v ui.Verdict
	var skipped []string
	failed := 0
	for _, r := range results {
		cause := r.problem.Cause.String()
		if r.code() == outcome.Unknown {
			skipped = append(skipped, r.name)
			v.NotChecked = append(v.NotChecked,
				ui.NotChecked{What: r.name, Why: "could not run: " + r.detail(), Cause: cause})
			continue
		}
		if r.code() == outcome.Failed {
			failed++
		}
		v.Checks = append(v.Checks,
			ui.Check{Name: r.name, Passed: r.code() == outcome.Done, Detail: r.detail(), Cause: cause})
	}
	passed := len(v.Checks) - failed
	v.Sentence = fmt.Sprintf("%s: %d passed, %d failed, %d could not run", estateName, passed, failed, len(skipped))
	switch {
	case failed > 0:
		return v, outcome.Failed
	case len(skipped) > 0:
		v.Skipped = skipped
		return v, outcome.Unknown
	}
	v.Passed = true
	return v, outcome.Done
}
