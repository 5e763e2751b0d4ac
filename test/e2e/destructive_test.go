package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bastide/internal/cli"
)

// destructive are the commands that delete data or change keys. A script that CI plays has to run each to success. An
// entry with a flag asks for a run with that flag.
var destructive = []string{
	"autoscale", "backup copy", "backup create", "backup delete",
	"destroy", "destroy --delete-data", "etcd defrag", "etcd snapshot", "image build --replace", "image prune", "maintain",
	"node reboot", "node replace", "node reset", "node rollback",
	"restore", "restore --claim", "restore --database",
	"secrets import", "secrets rekey", "secrets remove", "secrets restore", "secrets rotate", "secrets rotate-ca", "secrets set",
	"up", "up --delete-data", "up --reinstall", "upgrade",
}

// harmless are all other commands, by the reason why they are.
var harmless = map[string][]string{
	"they only read, or write what they print": {
		"backup show", "node list",
		"backup list", "cost", "diff", "doctor", "etcd check", "etcd list", "export tofu", "gitops password", "graph", "help", "history", "iam",
		"image check", "image list", "kubeconfig", "output", "plan", "render addons", "render estate", "render machines",
		"render tenant", "schema", "explain",
		"secrets fingerprint", "secrets list", "secrets show", "status", "support", "talosconfig", "validate", "version", "watch",
	},
	"they create keys, and refuse to replace any":  {"init", "secrets keygen", "secrets new"},
	"they delete only what they have just created": {"backup check", "probe", "verify"},
	"they act in a simulated region":               {"rehearse", "sim env", "sim serve", "sim stop"},
	"they change who manages something":            {"gitops handover", "gitops resume", "gitops takeback", "import", "unlock"},
	"they change only a way in, or a cordon":       {"door", "kubectl", "talosctl", "node cordon", "node uncordon"},
}

// commandNames lists the commands below one that have no subcommands, without the name of the program.
func commandNames(c *cobra.Command) (names []string) {
	if !c.HasSubCommands() {
		return []string{strings.TrimPrefix(c.CommandPath(), "bastide ")}
	}
	for _, sub := range c.Commands() {
		names = append(names, commandNames(sub)...)
	}
	return names
}

func TestEveryCommandIsDestructiveOrHarmless(t *testing.T) {
	var listed []string
	for _, entry := range destructive {
		name, _, _ := strings.Cut(entry, " --")
		listed = append(listed, name)
	}
	for _, names := range harmless {
		for _, name := range names {
			if slices.Contains(listed, name) {
				t.Errorf("bastide %s is listed twice", name)
			}
			listed = append(listed, name)
		}
	}
	all := commandNames(cli.Commands())
	for _, name := range all {
		if !slices.Contains(listed, name) {
			t.Errorf("does bastide %s delete data or change keys? Add it to destructive or to harmless", name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(all, name) {
			t.Errorf("bastide %s is listed, and is no command", name)
		}
	}
}

func TestCIPlaysEveryDestructiveCommand(t *testing.T) {
	var runs [][]string
	for _, folder := range []string{quickScripts, clusterScenes, longScenes} {
		files, err := filepath.Glob(folder + "/*.txtar")
		succeeds(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			succeeds(t, err)
			runs = append(runs, successesInCI(t, string(text))...)
		}
	}
	for _, entry := range destructive {
		if !slices.ContainsFunc(runs, func(args []string) bool { return carriesOut(args, entry) }) {
			t.Errorf("no script of CI runs bastide %s to success; add it to a scene in %s", entry, clusterScenes)
		}
	}
}

func TestWhatCountsAsPlayed(t *testing.T) {
	for script, want := range map[string]bool{
		"exec bastide secrets rotate env":                          true,
		"ends 0 bastide secrets rotate env --yes":                  true,
		"[cluster] [!real] code 0 bastide secrets rotate env":      true,
		"[real] skip 'why'\nexec bastide secrets rotate env":       true,
		"remedy '--yes' bastide secrets rotate env":                true,
		"exec bastide secrets rotate-ca env":                       false,
		"! exec bastide secrets rotate env":                        false,
		"ends 3 bastide secrets rotate env":                        false,
		"ends 0|1 bastide secrets rotate env":                      false,
		"[soak] exec bastide secrets rotate env":                   false,
		"[!cluster] exec bastide secrets rotate env":               false,
		"[exec:talosctl] exec bastide secrets rotate env":          false,
		"[!soak] skip\nexec bastide secrets rotate env":            false,
		"[!exec:sops] stop 'why'\nexec bastide secrets rotate env": false,
		"exec bastide secrets rotate env --dry-run":                false,
		"exec bastide secrets rotate --help":                       false,
		"exec bastide secrets rotate env &killed&":                 false,
		"# exec bastide secrets rotate env":                        false,
		"-- unused.sh --\nexec bastide secrets rotate env":         false,
	} {
		got := slices.ContainsFunc(successesInCI(t, script), func(args []string) bool { return carriesOut(args, "secrets rotate") })
		if got != want {
			t.Errorf("%q counts: %v, want %v", script, got, want)
		}
	}
	if carriesOut([]string{"up", "env", "--yes"}, "up --reinstall") {
		t.Error("a run without the flag counts")
	}
}

func TestWhatCountsAsPlayedOnAPage(t *testing.T) {
	const page = "# One\n```sh\nbastide up env # why\nbastide iam env | sh\n```\n```sh exit=3\nbastide destroy env\n```\n" +
		"## Somebody's turn\n```sh\nbastide restore env\n```\n```\nbastide upgrade env\n```\n"
	for headings, want := range map[string][][]string{
		"":                    {{"up", "env"}, {"restore", "env"}},
		" One":                {{"up", "env"}},
		" 'Somebody''s turn'": {{"restore", "env"}},
	} {
		if got := successesOnPage(page, headingsIn(headings)); !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("page PAGE%s plays %q, want %q", headings, got, want)
		}
	}
}

// carriesOut says that bastide does the work of an entry of destructive when it gets these arguments.
func carriesOut(args []string, entry string) bool {
	name, flag, hasFlag := strings.Cut(entry, " --")
	has := func(flag string) bool {
		return slices.ContainsFunc(args, func(arg string) bool { return arg == flag || strings.HasPrefix(arg, flag+"=") })
	}
	if slices.ContainsFunc([]string{"--dry-run", "--test-alert", "--help", "-h"}, has) {
		return false
	}
	return strings.HasPrefix(strings.Join(args, " "), name+" ") && (!hasFlag || has("--"+flag))
}

// conditionsInCI are the values that the conditions of scripts have in make test-all.
var conditionsInCI = map[string]bool{"cluster": true, "soak": false, "real": false, "charts": false, "common-charts": false}

var (
	conditionPrefix = regexp.MustCompile(`^\[(!?)([^]]+)\]\s*`)
	mustSucceed     = regexp.MustCompile(`^(?:exec|ends 0|code 0|remedy '([^']*)') bastide (.*)$`)
	endsScript      = regexp.MustCompile(`^(skip|stop)\b`)
)

// successesInCI lists the arguments of each run of bastide that a script needs to succeed in CI. It leaves out runs in
// the background, and those inside of shell scripts other than the pages that it plays.
func successesInCI(t *testing.T, script string) (runs [][]string) {
	for line := range strings.Lines(script) {
		if strings.HasPrefix(line, "-- ") { // the script's files follow
			break
		}
		line, _, _ = strings.Cut(line, "#")
		command, may, surely := withoutConditions(strings.TrimSpace(line))
		if may && endsScript.MatchString(command) {
			break
		}
		if m := mustSucceed.FindStringSubmatch(command); m != nil && surely && !strings.HasSuffix(command, "&") {
			runs = append(runs, strings.Fields(m[2]+" "+m[1])) // remedy adds what its pattern finds
		}
		if m := pageLine.FindStringSubmatch(command); m != nil && surely {
			text, err := os.ReadFile(filepath.Join(repository, m[1]))
			succeeds(t, err)
			runs = append(runs, successesOnPage(string(text), headingsIn(m[2]))...)
		}
	}
	return runs
}

// successesOnPage lists the arguments of each run of bastide that has to succeed under these headings of a page, or
// on the whole page if there are none. It leaves out lines with several commands, of which one may fail unnoticed.
func successesOnPage(page string, headings []string) (runs [][]string) {
	for _, b := range blocksOf(page) {
		if !b.isCommands() || b.options != "" || (len(headings) > 0 && !slices.Contains(headings, b.heading)) {
			continue
		}
		for line := range strings.Lines(b.body) {
			line, _, _ = strings.Cut(line, "#")
			if args, ok := strings.CutPrefix(line, "bastide "); ok && !strings.ContainsAny(args, "|&") {
				runs = append(runs, strings.Fields(args))
			}
		}
	}
	return runs
}

// withoutConditions says whether CI may run a line, and whether it surely does. These differ if a condition depends on the machine.
func withoutConditions(line string) (command string, may, surely bool) {
	surely = true
	for {
		m := conditionPrefix.FindStringSubmatch(line)
		if m == nil {
			return line, true, surely
		}
		value, known := conditionsInCI[m[2]]
		if negated := m[1] == "!"; known && value == negated {
			return "", false, false
		}
		surely = surely && known
		line = line[len(m[0]):]
	}
}

// A new command that changes an estate has to show what it does while a worker is dead.
func TestEveryChangingCommandMeetsADeadWorker(t *testing.T) {
	const scene = soakScenes + "/dead-worker.txtar"
	text, err := os.ReadFile(scene)
	succeeds(t, err)
	commands := slices.Concat(destructive, []string{"verify"})
	for reason, names := range harmless {
		if strings.HasPrefix(reason, "they change") {
			commands = append(commands, names...)
		}
	}
	for _, entry := range commands {
		name, _, _ := strings.Cut(entry, " --")
		if !regexp.MustCompile(`(?m)^(ends \d|exec) bastide ` + name + ` `).Match(text) {
			t.Errorf("%s does not run bastide %s", scene, name)
		}
	}
}
