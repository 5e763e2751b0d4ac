//go:build cluster || soak

package e2e

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"bastide/internal/cli"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// The parser of its program accepts each command of the catalogue of causes, and each one that a message advises.
func TestAdvisedCommandsParse(t *testing.T) {
	t.Parallel()
	commands := advisedCommands(t)
	if len(commands) < 300 {
		t.Errorf("only %d commands were found in the source", len(commands))
	}
	for _, cause := range problem.All() {
		commands["the cause "+cause.String()] = cause.Entry().Do.Command
	}
	results := map[string]error{}
	for place, command := range commands {
		line := command.String()
		if _, tried := results[line]; !tried {
			results[line] = parseLine(t, command)
		}
		if err := results[line]; err != nil {
			t.Errorf("%s: %s: %v", place, line, err)
		}
	}
}

func TestWrongCommandsDoNotParse(t *testing.T) {
	t.Parallel()
	for _, command := range []advice.Command{
		advice.Bastide("node", "renew", advice.Env, "web-1"),
		advice.Bastide("node", "replace", advice.Env),
		advice.Up("--force-it"),
		advice.Kubectl("gett", "pods"),
		advice.Kubectl("get", "pods", "--name-space", "shop"),
		advice.Sequence(advice.Up(), advice.Command{"scw", "instance", "server", "restart", unknown}),
		{"scw", "instance", "server", "reboot", unknown, "region=fr-par"},
	} {
		if parseLine(t, command) == nil {
			t.Errorf("%s was accepted", command)
		}
	}
}

// parseLine checks each command of a line. Programs other than these four are not at hand.
func parseLine(t *testing.T, line advice.Command) error {
	separators := []string{advice.Then, advice.OnSuccess, advice.Pipe}
	if i := slices.IndexFunc(line, func(word string) bool { return slices.Contains(separators, word) }); i >= 0 {
		return errors.Join(parseLine(t, line[:i]), parseLine(t, line[i+1:]))
	}
	switch {
	case line.Is("bastide"):
		return parseBastide(t, line[1:])
	case line.Is("scw"):
		return parseScw(t, line[1:])
	case len(line) > 1 && line[1] == unknown: // the source does not show its subcommand
		return nil
	case line.Is("talosctl", "-n", unknown, unknown): // likewise
		return nil
	case line.Is("kubectl"), line.Is("talosctl") && tier.Soak:
		_, err := helpOf(t, line...)
		return err
	}
	return nil
}

func parseBastide(t *testing.T, args []string) error {
	args = slices.Clone(args)
	if i := slices.Index(args, advice.Env); i >= 0 {
		args[i] = "staging"
	}
	cmd, rest, err := cli.Commands().Find(args)
	if !cmd.Runnable() || cmd.HasSubCommands() {
		if len(rest) > 0 && rest[0] == unknown { // the source does not show its subcommand
			return nil
		}
		return errors.Join(err, fmt.Errorf("%s has no such command", cmd.CommandPath()))
	}
	cmd.InitDefaultHelpFlag()
	cmd.Flags().AddFlagSet(cmd.InheritedFlags())
	err = cmd.Flags().ParseAll(rest, func(flag *pflag.Flag, value string) error {
		if value == unknown {
			return nil
		}
		return cmd.Flags().Set(flag.Name, value)
	})
	if err != nil || cmd.Flags().Changed("help") {
		return err
	}
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		err = parseLine(t, cmd.Flags().Args()[dash:])
	} else if name := cmd.Name(); (name == "kubectl" || name == "talosctl") && cmd.Flags().NArg() > 1 {
		err = parseLine(t, advice.Command{name}.With(cmd.Flags().Args()[1:]...))
	}
	return errors.Join(err, cmd.ValidateArgs(cmd.Flags().Args()))
}

// scwIndex matches the index in the name of an argument, as in tags.0.
var scwIndex = regexp.MustCompile(`\.(\d+|` + unknown + `)\b`)

// parseScw looks the command and its arguments up in the help, because scw would call the API to try them.
func parseScw(t *testing.T, args []string) error {
	end := slices.IndexFunc(args, func(word string) bool { return word == unknown || strings.ContainsAny(word, "=") })
	if end < 0 {
		end = len(args)
	}
	if end < 3 && end < len(args) && args[end] == unknown { // the source does not show its product or its verb
		return nil
	}
	command := advice.Command{"scw"}.With(args[:end]...)
	help, err := helpOf(t, command...)
	if err != nil || !strings.Contains(help, "USAGE:\n  "+command.String()+" ") {
		return errors.Join(err, errors.New("scw has no such command"))
	}
	for _, word := range args[end:] {
		name, _, named := strings.Cut(word, "=")
		name = regexp.QuoteMeta(scwIndex.ReplaceAllString(name, ".{index}"))
		if named && !regexp.MustCompile(`(?m)^  \[?`+name+`[]= ]`).MatchString(help) {
			return fmt.Errorf("scw does not know %s", word)
		}
	}
	return nil
}

// helpOf runs a command with --help. The program then reads its subcommand and its flags, and connects to nothing.
func helpOf(t *testing.T, words ...string) (string, error) {
	if dash := slices.Index(words, "--"); dash >= 0 {
		words = words[:dash]
	}
	cmd := exec.CommandContext(t.Context(), program.Need(t, words[0]), append(slices.Clone(words[1:]), "--help")...)
	cmd.Args[0] = words[0] // scw has that name in its help
	cmd.Env = []string{"HOME=" + t.TempDir(), "SCW_DISABLE_CHECK_VERSION=true"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return string(out), nil
}
