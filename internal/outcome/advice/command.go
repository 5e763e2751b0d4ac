package advice

import (
	"slices"
	"strings"

	"bastide/internal/outcome/shell"
)

// Command is a program and its arguments, without quotes, such as Command{"scw", "lb", "ip", "delete", id}.
type Command []string

// These words of a Command have a meaning of their own. No real argument can be one of them, because each has a NUL.
const (
	// Env stands for the environment of the running command, so that the code that gives advice need not know it.
	Env = "\x00ENV"
	// Then separates two commands that run one after the other.
	Then = "\x00;"
	// OnSuccess separates two commands, of which the second runs only if the first has succeeded.
	OnSuccess = "\x00&&"
	// Pipe gives the output of one command to the next.
	Pipe = "\x00|"
)

// Bastide is a command of bastide, such as Bastide("etcd", "list", Env).
func Bastide(args ...string) Command { return append(Command{"bastide"}, args...) }

// Up is the command that most advice ends with.
func Up(flags ...string) Command { return Bastide("up", Env).With(flags...) }

// Kubectl is a command of kubectl for the estate's cluster, which only the door reaches.
func Kubectl(args ...string) Command { return Bastide("kubectl", Env).With(args...) }

// Talosctl is a command of talosctl for the estate's nodes, which only the door reaches.
func Talosctl(args ...string) Command { return Bastide("talosctl", Env).With(args...) }

// Sequence is one line that runs several commands in turn.
func Sequence(commands ...Command) Command {
	var line Command
	for _, command := range commands {
		if len(line) > 0 {
			line = append(line, Then)
		}
		line = append(line, command...)
	}
	return line
}

// With returns a copy of the command with more arguments.
func (c Command) With(args ...string) Command { return slices.Concat(c, args) }

// WithList adds a flag with a list of values, unless the list is empty.
func (c Command) WithList(flag string, values []string) Command {
	if len(values) == 0 {
		return c
	}
	return c.With(flag, strings.Join(values, ","))
}

// Is reports whether the command begins with these words, as in Is("bastide", "up").
func (c Command) Is(words ...string) bool {
	return len(c) >= len(words) && slices.Equal(c[:len(words)], words)
}

// String quotes the command for a shell. The environment is the placeholder ENV, until Fill replaces it.
func (c Command) String() string {
	words := make([]string, len(c))
	for i, word := range c {
		switch word {
		case Env:
			words[i] = " ENV"
		case Then:
			words[i] = ";"
		case OnSuccess:
			words[i] = " &&"
		case Pipe:
			words[i] = " |"
		default:
			words[i] = " " + shell.Word(word)
		}
	}
	return strings.TrimPrefix(strings.Join(words, ""), " ")
}
