// Package advice says what a person can do about a problem, as a sentence and the command in it.
//
// The command is a list of words, so no code has to find it in the sentence, and the sentence can be reworded freely:
//
//	advice.Run(advice.Bastide("node", "replace", advice.Env, node), "creates the node again")
//	advice.Sayf("raise the quota, and run `%s`", advice.Up())
//	advice.Say("correct the file")
package advice

import (
	"fmt"
	"strings"
)

// Advice is what to do. The zero value says nothing.
type Advice struct {
	Text    string  // a sentence, with its commands written out
	Command Command // the one to run first; nil if there is none
	ID      string  // set on advice that code has to recognise, whatever its wording

	Alternative string // the end of Text, if that offers another choice
}

// Say is advice without a command.
func Say(text string) Advice { return Advice{Text: text} }

// Sayf formats advice as fmt.Sprintf does. The first argument that is a Command, or an Advice with a command, gives
// the command to run first.
func Sayf(format string, args ...any) Advice {
	a := Advice{Text: fmt.Sprintf(format, args...)}
	for _, arg := range args {
		switch arg := arg.(type) {
		case Command:
			a.Command = arg
		case Advice:
			a.Command = arg.Command
		}
		if a.Command != nil {
			break
		}
	}
	return a
}

// Run advises a command, and says what it does: "run `bastide up ENV`, which creates what is missing".
func Run(command Command, effect string) Advice { return Sayf("run `%s`, which %s", command, effect) }

// Of turns a plain sentence into advice, for functions that take either.
func Of[T string | Advice](do T) Advice {
	if text, plain := any(do).(string); plain {
		return Say(text)
	}
	return any(do).(Advice)
}

// And adds a second piece of advice after a semicolon. Either may be empty.
func (a Advice) And(next Advice) Advice {
	switch {
	case a.IsZero():
		return next
	case next.IsZero():
		return a
	}
	return Sayf("%s; %s", a, next)
}

// OrElse adds a choice that excludes the first. The text is that of And, but a printer can show the two apart.
func (a Advice) OrElse(other Advice) Advice {
	both := a.And(other)
	both.Alternative = other.Text
	return both
}

// Choices returns the text without its alternative, and the alternative, which may be empty.
func (a Advice) Choices() (first, alternative string) {
	if first, found := strings.CutSuffix(a.Text, "; "+a.Alternative); found {
		return first, a.Alternative
	}
	return a.Text, ""
}

// Or returns the fallback if the advice is empty.
func (a Advice) Or(fallback Advice) Advice {
	if a.IsZero() {
		return fallback
	}
	return a
}

// IsZero reports whether the advice says nothing.
func (a Advice) IsZero() bool { return a.Text == "" }

func (a Advice) String() string { return a.Text }

// MarshalText writes the sentence, which is how JSON documents have advice.
func (a Advice) MarshalText() ([]byte, error) { return []byte(a.Text), nil }

// UnmarshalText reads the sentence. The result has no command.
func (a *Advice) UnmarshalText(text []byte) error {
	*a = Say(string(text))
	return nil
}
