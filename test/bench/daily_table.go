package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// gap compares a result with one of its goals.
type gap struct {
	factor float64 // measured / allowed, so the goal is missed above 1; 0 if there is no goal
	goal   string
}

func estateLabel(scale int) string {
	if scale > 1 {
		return fmt.Sprintf("%d times", scale)
	}
	return "small"
}

// widestGap returns the goal that a result is furthest from. It ignores goals that refer to something unmeasured.
func (r dailyResult) widestGap(all []dailyResult) (widest gap) {
	consider := func(measured, reference, times float64, goal string) {
		if allowed := reference * times; allowed > 0 && measured/allowed > widest.factor {
			widest = gap{measured / allowed, fmt.Sprintf(goal, times)}
		}
	}
	run, row := r.measured.run, r.row
	wall := run.wall().Seconds()

	consider(wall, r.measured.beside.wall().Seconds(), row.ofBeside, "%g times "+row.beside)
	if r.baseline != nil && r.baseline.failure == nil {
		consider(wall, r.baseline.run.wall().Seconds(), row.ofBaseline, "%g times the baseline")
	}
	consider(run.cpu.Seconds(), runOf(all, row.smaller, r.scale).cpu.Seconds(), row.ofSmaller,
		"%g times the CPU of "+row.smaller)
	consider(float64(run.peak), 1<<20, float64(row.memoryMB), "%g MB")
	if r.scale > 1 {
		consider(wall, runOf(all, row.name, 1).wall().Seconds(), float64(r.scale), "%g times the small estate")
	}
	return widest
}

// runOf returns the measured binary's run of a row, or zero.
func runOf(all []dailyResult, name string, scale int) sample {
	for _, r := range all {
		if r.row.name == name && r.scale == scale {
			return r.measured.run
		}
	}
	return sample{}
}

// printDaily prints the widest gap first. The baseline's row follows that of the measured binary.
func printDaily(w io.Writer, results []dailyResult) {
	sorted := slices.Clone(results)
	slices.SortStableFunc(sorted, func(a, b dailyResult) int {
		return cmp.Compare(b.widestGap(results).factor, a.widestGap(results).factor)
	})

	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(t,
		"\nestate\trow\twall\tchain\tCPU\tmemory\tScaleway\tstorage\tTalos\tKubernetes\tbeside\tits wall\tratio\tgap\tgoal")
	for _, r := range sorted {
		verdict := "\t"
		if g := r.widestGap(results); g.factor > 0 {
			verdict = fmt.Sprintf("%.2f\tat most %s%s", g.factor, g.goal, missedIf(g.factor > 1))
		}
		_, _ = fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", estateLabel(r.scale), r.row.name, r.measured.cells(r.row), verdict)
		if r.baseline != nil {
			_, _ = fmt.Fprintf(t, "\t  baseline\t%s\t\t%s\n", r.baseline.cells(r.row), reason(r.baseline.failure))
		}
	}
	_ = t.Flush()
}

// cells returns the columns from wall to ratio.
func (r reading) cells(row dailyRow) string {
	if r.failure != nil {
		return strings.Repeat("\t", 10)
	}
	seconds := func(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
	s := r.run
	beside := "\t\t"
	if other := r.beside.wall(); other > 0 {
		beside = fmt.Sprintf("%s\t%s\t%.2f", row.beside, seconds(other), s.wall().Seconds()/other.Seconds())
	}
	return fmt.Sprintf("%s\t%s\t%s\t%d MB\t%d\t%d\t%d\t%d\t%s", seconds(s.wall()), seconds(s.chain), seconds(s.cpu),
		s.peak>>20, s.calls["scaleway"], s.calls["storage"], s.calls["talos"], s.calls["kubernetes"], beside)
}

// reason shortens a failure to one line: the command's own error if it printed one.
func reason(failure error) string {
	if failure == nil {
		return ""
	}
	text := failure.Error()
	if _, own, found := strings.CutLast(text, "\nbastide: "); found {
		text = own
	}
	line, _, _ := strings.Cut(text, "\n")
	return "cannot run: " + line
}
