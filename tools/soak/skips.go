package main

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

var (
	// speakerLine names the test that prints the lines after it.
	speakerLine = regexp.MustCompile(`=== (?:RUN|CONT|NAME) +(\S*)`)
	logLine     = regexp.MustCompile(`^ {4}(\w+\.go):\d+: (.+)`)
)

// lastMessages returns what each test has logged last, which for a skipped test is its reason. It leaves out the
// transcript that testscript adds after a script has ended.
func lastMessages(output string) map[string]string {
	messages, speaker := map[string]string{}, ""
	for line := range strings.Lines(output) {
		if m := speakerLine.FindStringSubmatch(line); m != nil {
			speaker = m[1]
		}
		if m := logLine.FindStringSubmatch(line); m != nil && m[1] != "testscript.go" {
			messages[speaker] = m[2]
		}
	}
	return messages
}

// explainSkips returns a line for each reason, with the first subtest that has skipped for it.
func explainSkips(t test, skips []string, output string) string {
	messages := lastMessages(output)
	var reasons []string
	byReason := map[string][]string{}
	for _, name := range skips {
		reason := cmp.Or(messages[name], "it gave no reason")
		if byReason[reason] == nil {
			reasons = append(reasons, reason)
		}
		byReason[reason] = append(byReason[reason], name)
	}

	var lines []string
	for _, reason := range reasons {
		switch names := byReason[reason]; {
		case len(names) > 1:
			reason = fmt.Sprintf("%s and %d more: %s", names[0], len(names)-1, reason)
		case names[0] != t.Name:
			reason = names[0] + ": " + reason
		}
		lines = append(lines, "    "+reason)
	}
	return strings.Join(lines, ";\n")
}
