package main

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// tofuGoals are the goals for plan / tofu plan, by the number of nodes.
var tofuGoals = map[int]float64{5: 0.25, 50: 0.08}

// printSpeed prints the runs, and then compares them with the goals.
func printSpeed(w io.Writer, results []sideBySide) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(t,
		"\nestate\tcommand\twall\tchain\tCPU\tregion's CPU\tmemory\tScaleway\tstorage\tTalos\tKubernetes\tdry runs")
	for _, r := range results {
		r.printRuns(t)
	}

	_, _ = fmt.Fprintln(t, "\nestate\tidle\tits own process\twith etcd and Kubernetes")
	for _, r := range results {
		r.printIdle(t, "region", r.idle)
		r.printIdle(t, "baseline's region", r.older.idle)
	}

	_, _ = fmt.Fprintln(t, "\nestate\tside by side\tmeasured\tgoal")
	for _, r := range results {
		if r.scale > 1 {
			r.printGrowth(t, results[0])
		} else {
			r.printGoals(t)
		}
	}
	_ = t.Flush()
}

func (r sideBySide) label() string {
	if r.scale > 1 {
		return fmt.Sprintf("%d nodes, %d points, %d claims", r.nodes, retainedPoints*r.scale, r.scale)
	}
	return fmt.Sprintf("%d nodes", r.nodes)
}

func (r sideBySide) printRuns(w io.Writer) {
	row := func(what string, s sample) {
		if s.wall() == 0 {
			return
		}
		_, _ = fmt.Fprintf(w, "%s\t%s\t%.2f s\t%.2f s\t%.2f s\t%.2f s\t%d MB\t%d\t%d\t%d\t%d\t%d\n", r.label(), what,
			s.wall().Seconds(), s.chain.Seconds(), s.cpu.Seconds(), s.regionCPU.Seconds(), s.peak>>20,
			s.calls["scaleway"], s.calls["storage"], s.calls["talos"], s.calls["kubernetes"], s.dryRuns)
	}

	row("plan", r.plan)
	row("plan, cold cache", r.cold)
	row("plan, baseline", r.baseline)
	row("plan, in turns with the next", r.older.newer)
	row("plan, baseline in its own region", r.older.plan)
	row("status", r.status)
	row("maintain, nothing to do", r.maintain)
	row("up, nothing to do", r.up)
	row(fmt.Sprintf("plan, %d objects", fewObjects), r.few)
	row(fmt.Sprintf("plan, %d objects", manyObjects), r.many)
	row("tofu plan", r.tofu)
}

func (r sideBySide) printIdle(w io.Writer, what string, load idleLoad) {
	if load.all > 0 {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%.3f cores\t%.3f cores\n", r.label(), what, load.own, load.all)
	}
}

func (r sideBySide) printGoals(w io.Writer) {
	ratio := func(what string, a, b time.Duration, goal float64) {
		r.printRatio(w, what, a.Seconds(), b.Seconds(), goal)
	}
	ratio("plan / tofu plan", r.plan.wall(), r.tofu.wall(), tofuGoals[r.nodes])
	ratio("plan with a cold cache / tofu plan", r.cold.wall(), r.tofu.wall(), 0)
	ratio("baseline's plan / tofu plan", r.baseline.wall(), r.tofu.wall(), 0)
	ratio("plan / baseline's plan", r.plan.wall(), r.baseline.wall(), 0)
	ratio("plan / baseline's plan in its own region", r.older.newer.wall(), r.older.plan.wall(), 0)
	r.printRatio(w, "idle region's own process / baseline's", r.idle.own, r.older.idle.own, 0)
	ratio("plan / its slowest chain of calls", r.plan.wall(), r.plan.chain, 1.5)
	ratio("status / plan", r.status.wall(), r.plan.wall(), 1.3)
	ratio("maintain with nothing to do / status", r.maintain.wall(), r.status.wall(), 1.3)
	ratio("up with nothing to do / plan", r.up.wall(), r.plan.wall(), 1.3)
	ratio(fmt.Sprintf("plan with %d objects / with %d", manyObjects, fewObjects), r.many.wall(), r.few.wall(), 5)

	r.printMemory(w, "plan's memory", r.plan, 200)
	r.printMemory(w, "status's memory", r.status, 200)
	r.printMemory(w, fmt.Sprintf("memory with %d objects", manyObjects), r.many, 400)
}

// printGrowth compares an estate that has more restore points and claims with the usual one.
func (r sideBySide) printGrowth(w io.Writer, usual sideBySide) {
	compare := func(command string, grown, before sample) {
		goal := float64(r.scale)
		r.printRatio(w, command+", growth in time", grown.wall().Seconds(), before.wall().Seconds(), goal)
		r.printRatio(w, command+", growth in memory", float64(grown.peak), float64(before.peak), goal)
	}
	compare("plan", r.plan, usual.plan)
	compare("status", r.status, usual.status)
	compare("maintain", r.maintain, usual.maintain)
}

// printRatio prints a / b if both were measured. A goal of 0 means that there is none.
func (r sideBySide) printRatio(w io.Writer, what string, a, b, goal float64) {
	if a == 0 || b == 0 {
		return
	}
	verdict := ""
	if goal > 0 {
		verdict = fmt.Sprintf("at most %g%s", goal, missedIf(a/b > goal))
	}
	_, _ = fmt.Fprintf(w, "%s\t%s\t%.3f\t%s\n", r.label(), what, a/b, verdict)
}

func (r sideBySide) printMemory(w io.Writer, what string, s sample, goalMB int64) {
	if used := s.peak >> 20; used > 0 {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%d MB\tunder %d MB%s\n", r.label(), what, used, goalMB, missedIf(used >= goalMB))
	}
}

func missedIf(missed bool) string {
	if missed {
		return ": MISSED"
	}
	return ""
}
