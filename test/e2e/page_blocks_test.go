package e2e

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// block is a fenced block of a page. "Samples" in docs/develop/writing.md says what its first line can ask for.
type block struct {
	heading  string // the last one before it
	language string
	options  string // the rest of its first line
	body     string
	from, to int // where the body is in the page
}

func (b block) isCommands() bool { return b.language == "sh" }
func (b block) isSample() bool   { return b.language == "text" }
func (b block) isFile() bool     { return !b.isSample() && strings.HasPrefix(b.options, ">") }

func blocksOf(page string) []block {
	var blocks []block
	var open *block
	heading, offset := "", 0
	for line := range strings.Lines(page) {
		info, isFence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case isFence && open == nil:
			language, options, _ := strings.Cut(info, " ")
			open = &block{heading: heading, language: language, options: options, from: offset + len(line)}
		case isFence:
			open.to = offset
			open.body = page[open.from:open.to]
			blocks = append(blocks, *open)
			open = nil
		case open == nil && strings.HasPrefix(line, "#"):
			heading = strings.TrimSpace(strings.TrimLeft(line, "#"))
		}
		offset += len(line)
	}
	return blocks
}

// excerpt returns the lines of an output that addresses of sed select, such as "1,3; /^price/,$". Three dots
// stand for the lines that it leaves out.
func excerpt(output, addresses string) (string, error) {
	lines := strings.Split(strings.Trim(output, "\n"), "\n")
	shown := make([]bool, len(lines))
	for address := range strings.SplitSeq(addresses, "; ") {
		sed := exec.Command("sed", "-n", "-E", address+"=")
		sed.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
		numbers, err := sed.Output()
		if err != nil {
			return "", fmt.Errorf("sed does not take the address %s: %w", address, err)
		}
		if len(numbers) == 0 {
			return "", fmt.Errorf("the address %s selects no line", address)
		}
		for number := range strings.FieldsSeq(string(numbers)) {
			n, err := strconv.Atoi(number)
			if err != nil {
				return "", err
			}
			shown[n-1] = true
		}
	}
	var text strings.Builder
	inGap := false
	for i, line := range lines {
		line = strings.TrimRight(line, " ")
		switch {
		case shown[i]:
			text.WriteString(line + "\n")
			inGap = false
		case !inGap && line != "":
			text.WriteString("...\n")
			inGap = true
		}
	}
	return text.String(), nil
}

// varying is what differs between two runs of the same commands.
var varying = []string{
	`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`,                                        // IDs
	`\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d)?(\.\d+)?(Z| UTC)?)?`,                         // dates
	`\d{8}[T-]\d{6}(\.\d+)?Z?(-[0-9a-z]+)?`,                                            // names with a time
	`\b\d\d:\d\d(:\d\d)?\b`,                                                            // times
	`\b(\d+(\.\d+)?(ms|s|m|h|d))+\b|\b\d+(\.\d+)? (ms|s|seconds?|minutes?|hours?)\b`,   // durations
	`\b\d+\.\d+ ?[kKMG]i?B\b|\b\d+ ?[kKM]i?B\b`,                                        // sizes of files, but not those of disks
	`\b127(\.\d+){3}(:\d+)?`,                                                           // public addresses of the region
	`\bage1[0-9a-z]{58}\b|\bSCW[0-9A-Z]{17}\b|SHA256:\S+|AAAA\S{20,}|\b[0-9a-f]{8,}\b`, // keys and digests
}

// sameSample compares two samples without what differs from run to run, and without the padding of columns. A
// scene can name more of that in a regular expression.
func sameSample(a, b, alsoVarying string) (bool, error) {
	patterns := varying
	if alsoVarying != "" {
		patterns = append([]string{alsoVarying}, varying...)
	}
	varies, err := regexp.Compile(strings.Join(patterns, "|"))
	if err != nil {
		return false, err
	}
	steady := func(sample string) []string {
		sample = strings.ReplaceAll(varies.ReplaceAllString(sample, "*"), "\n", " \x00 ")
		return strings.Fields(sample)
	}
	return slices.Equal(steady(a), steady(b)), nil
}
