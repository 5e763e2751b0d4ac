package cli

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/command/probe"
	"bastide/internal/outcome/words"
)

// probeText returns Markdown that also reads well on a terminal. It ends with the verdict.
func probeText(r *probe.Report, verbose bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Results of the probe in %s, for a %s estate with Talos %s (bastide %s)\n\n",
		r.Zone, r.Network, r.Talos, r.Version)

	if verbose {
		b.WriteString(beliefRows(r.Results) + offerRows(r.NotRun) + "\n")
	}

	count := map[probe.Answer]int{}
	for _, x := range r.Results {
		count[x.Answer]++
	}
	left := "The probe has deleted everything that it created."
	if !r.Clean {
		left = "Some resources that the probe created may still exist."
	}
	b.WriteString(left + "\n")
	if !verbose {
		b.WriteString("Next time, add --verbose to see the result of each test.\n")
	}
	fmt.Fprintf(&b, "The probe ran %s: %d passed, %d failed, %d inconclusive.\n",
		words.Count(len(r.Results), "test"), count[probe.Holds], count[probe.Wrong], count[probe.Unknown])

	return b.String() + probeVerdict(r.Verdict())
}

func beliefRows(results []probe.Result) string {
	var b strings.Builder
	for _, x := range results {
		fmt.Fprintf(&b, "- %s: %s\n  - assumption: %s\n  - seen: %s\n  - for this file: %s\n", x.Name, x.Answer,
			x.Belief, x.Seen, x.Meaning)
		if source := probe.DocumentedIn(x.Name); source != "" {
			fmt.Fprintf(&b, "  - Scaleway documents it in %s\n", source)
		}
	}
	return b.String()
}

func offerRows(offers []probe.Offer) string {
	var b strings.Builder
	if len(offers) > 0 {
		b.WriteString("\nNot run, because they cost money:\n\n")
	}
	for _, o := range offers {
		fmt.Fprintf(&b, "- %s\n  - %s\n", offerText(o), strings.Join(o.Experiments, ", "))
	}
	return b.String()
}

// probeVerdict words a verdict. The wrong beliefs come last, where the user looks first.
func probeVerdict(v probe.Verdict) string {
	var b strings.Builder
	if len(v.Unpaid) > 0 {
		fmt.Fprintf(&b, "\nThis file relies on %s that only a paid run can test: %s.\n",
			words.Count(len(v.Unpaid), "assumption"), strings.Join(v.Unpaid, ", "))
	}
	if len(v.Unknown) > 0 {
		fmt.Fprintf(&b, "\nThis file relies on %s that could not be tested:\n\n%s",
			words.Count(len(v.Unknown), "assumption"), unknownRows(v.Unknown))
	}
	if len(v.Wrong) > 0 {
		fmt.Fprintf(&b, "\nThis file relies on %s:\n\n%s",
			words.Count(len(v.Wrong), "wrong assumption"), beliefRows(v.Wrong))
	}

	if b.Len() == 0 {
		return "\nEvery test that matters for your estate has passed.\n"
	}
	return b.String()
}

// unknownRows returns one row for each reason, because one failure often stops a whole set.
func unknownRows(results []probe.Result) string {
	var reasons []string
	names := map[string][]string{}
	for _, x := range results {
		if !slices.Contains(reasons, x.Seen) {
			reasons = append(reasons, x.Seen)
		}
		names[x.Seen] = append(names[x.Seen], x.Name)
	}

	var b strings.Builder
	for _, reason := range reasons {
		fmt.Fprintf(&b, "- %s: %s\n", strings.Join(names[reason], ", "), reason)
	}
	return b.String()
}
