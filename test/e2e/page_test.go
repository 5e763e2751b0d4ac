package e2e

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/outcome/shell"
	"bastide/internal/ui"
)

// repository is where scripts look for pages and pictures.
const repository = "../.."

// answering stands in for the reader at the keyboard: it says yes, and types the estate's name, or the secret NAME from
// the variable READER_NAME. It chooses the preset in READER_PRESET. It also speeds up rehearsals, which take minutes
// otherwise.
const answering = `#!/bin/sh
name() { sed -n 's/^name: *\([^ ]*\).*/\1/p' "$1/estate.yaml"; }
case "$1 $2" in
"init "*) set -- "$@" ${READER_PRESET:+--preset "$READER_PRESET"} ;;
"rehearse "*) set -- "$@" --speed 20 ;;
"secrets set") if typed=$(printenv "READER_$4"); then printf %s "$typed" | "$UNANSWERED" "$@"; exit; fi ;;
"restore "*) set -- "$@" --yes --confirm "$(name "$2")" ;;
"destroy "*) case "$*" in *--delete-data*) set -- "$@" --confirm "$(name "$2")" ;; esac; set -- "$@" --yes ;;
"up "* | "upgrade "* | "probe "* | "import "* | "etcd defrag" | "secrets rotate"* | "node re"* | "node rollback") set -- "$@" --yes ;;
esac
exec "$UNANSWERED" "$@"
`

// playPage runs the commands of a page in one shell, and compares the page's samples with what they printed. With
// headings, it takes only the blocks that follow those directly. Its own output is that of all commands.
func playPage(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: page PAGE [HEADING...]")
	}
	file := filepath.Join(repository, args[0])
	headings := args[1:]
	blocks := readBlocks(ts, file)
	for _, heading := range headings {
		if !slices.ContainsFunc(blocks, func(b block) bool { return b.heading == heading }) {
			ts.Fatalf("%s has no block under the heading %q", args[0], heading)
		}
	}
	var chosen []int
	for i, b := range blocks {
		if len(headings) == 0 || slices.Contains(headings, b.heading) {
			chosen = append(chosen, i)
		}
	}
	printed := runBlocks(ts, blocks, chosen)
	var last string
	var stale []error
	for _, i := range chosen {
		if blocks[i].isCommands() {
			last = printed[i]
		}
		if blocks[i].isSample() {
			stale = append(stale, checkSample(ts, file, i, blocks[i], asOnPage(file, last)))
		}
	}
	ts.Check(errors.Join(stale...))
}

// asOnPage removes the mark of simulated results, except on the page whose reader is in a simulated region too.
func asOnPage(file, output string) string {
	if filepath.Base(file) == "getting-started.md" {
		return output
	}
	return strings.ReplaceAll(strings.ReplaceAll(output, ui.SimulatedMark, ""), ".simulated.snap", ".snap")
}

// pages keeps two scenes from reading and updating one page at the same time.
var pages sync.Mutex

func readBlocks(ts *testscript.TestScript, file string) []block {
	pages.Lock()
	defer pages.Unlock()
	text, err := os.ReadFile(file)
	ts.Check(err)
	return blocksOf(string(text))
}

// regionNotice is a line about the stand-ins for charts, which a user with an account does not get.
var regionNotice = regexp.MustCompile(`(?m)^bastide: the simulated region has (a stand-in|stand-ins) for .*\n`)

// heartbeatNotice appears only if this machine is slow.
var heartbeatNotice = regexp.MustCompile(`(?m)^bastide: still .* \((\d+[hms])+\)(: .*)?\n`)

// runBlocks returns what each of the chosen blocks printed, by its index.
func runBlocks(ts *testscript.TestScript, blocks []block, chosen []int) map[int]string {
	dir, err := os.MkdirTemp(ts.Getenv("TMPDIR"), "page")
	ts.Check(err)
	ts.Check(os.WriteFile(filepath.Join(dir, "bastide"), []byte(answering), 0o700))
	script := fmt.Sprintf("export UNANSWERED=%s PATH=%s:\"$PATH\"\n", shell.Path(bastide), shell.Path(dir))
	outputOf := func(i int) string { return filepath.Join(dir, fmt.Sprint(i)) }
	for _, i := range chosen {
		script += scriptOf(blocks[i], shell.Path(outputOf(i)))
	}
	failure := ts.Exec("sh", "-euc", script)
	stopKeptRehearsals(ts)
	printed := map[int]string{}
	var last block
	for _, i := range chosen {
		output, err := os.ReadFile(outputOf(i))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		ts.Check(err)
		printed[i] = regionNotice.ReplaceAllString(strings.ReplaceAll(string(output), ts.Getenv("WORK")+"/", ""), "")
		printed[i] = heartbeatNotice.ReplaceAllString(printed[i], "")
		_, err = fmt.Fprint(ts.Stdout(), printed[i])
		ts.Check(err)
		last = blocks[i]
	}
	if failure != nil {
		ts.Fatalf("these commands of %q did not end as the page says (%v):\n%s", last.heading, failure, last.body)
	}
	return printed
}

func scriptOf(b block, output string) string {
	code, mustFail := strings.CutPrefix(b.options, "exit=")
	switch {
	case b.isCommands() && mustFail:
		return fmt.Sprintf("set +e\n(set -e\n%s) >%s 2>&1\ncode=$?\nset -e\n"+
			"echo \"exit code $code\" >&2\ntest $code = %s\n", b.body, output, code)
	case b.isCommands():
		return fmt.Sprintf("{\n%s} >%s 2>&1\n", b.body, output)
	case strings.HasPrefix(b.options, "+="):
		return fmt.Sprintf("merge-yaml %s <<'END-OF-BLOCK'\n%sEND-OF-BLOCK\n", strings.TrimPrefix(b.options, "+="), b.body)
	case b.isFile():
		return fmt.Sprintf("cat %s <<'END-OF-BLOCK'\n%sEND-OF-BLOCK\n", b.options, b.body)
	}
	return ""
}

// stopKeptRehearsals ends, with the script, the regions that a page has left running.
func stopKeptRehearsals(ts *testscript.TestScript) {
	regions, err := filepath.Glob(ts.MkAbs("*/region"))
	ts.Check(err)
	for _, dir := range regions {
		ts.Defer(func() { stopRegionIn(dir) })
	}
}

func checkSample(ts *testscript.TestScript, file string, index int, sample block, output string) error {
	got, err := excerpt(output, sample.options)
	if err != nil {
		return fmt.Errorf("%s, %q: %w", file, sample.heading, err)
	}
	if ts.Getenv("READER_PRESET") != "" { // the samples show the default, and others need only have such lines
		return nil
	}

	same, err := sameSample(sample.body, got, ts.Getenv("VARIES"))
	if err != nil || same {
		return err
	}
	if !*update {
		return fmt.Errorf("%s, %q shows:\n%sbut its commands printed this, which -update writes into the page:\n%s",
			file, sample.heading, sample.body, got)
	}
	french := strings.TrimSuffix(file, ".md") + ".fr.md"
	if err := writeSample(french, index, got); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return writeSample(file, index, got)
}

func writeSample(file string, index int, sample string) error {
	pages.Lock()
	defer pages.Unlock()
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	page := string(text)
	blocks := blocksOf(page)
	if index >= len(blocks) || !blocks[index].isSample() {
		return fmt.Errorf("block %d of %s is no sample; give a translation the same blocks as its original", index+1, file)
	}
	return os.WriteFile(file, []byte(page[:blocks[index].from]+sample+page[blocks[index].to:]), 0o644)
}
