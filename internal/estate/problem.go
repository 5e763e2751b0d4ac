package estate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome"
)

// Problem is one error in an estate file.
type Problem struct {
	File   string `json:"file"`
	Line   int    `json:"line,omitempty"`   // 1-based; 0 when the estate did not come from text
	Column int    `json:"column,omitempty"` // 1-based, in characters
	Path   string `json:"path,omitempty"`   // such as pools[1].disk.size; empty for the file as a whole
	What   string `json:"what"`
	Why    string `json:"why"`
	Hint   string `json:"hint"`

	cause       error // what the system said, where that is the reason
	unknownKey  bool  // the section has no such key; that is the whole reason, so Why is empty
	unsupported bool  // a version outside the built-in tables

	subjects string // whom or what a warning is about, with commas between; see about
}

// Error is the problem in one line: place, path, what; why; what to do.
func (p Problem) Error() string {
	var b strings.Builder
	if p.File != "" {
		b.WriteString(p.File)
		if p.Line > 0 {
			fmt.Fprintf(&b, ":%d:%d", p.Line, p.Column)
		}
		b.WriteString(": ")
	}
	if p.Path != "" {
		b.WriteString(p.Path + ": ")
	}
	b.WriteString(p.What)
	for _, part := range []string{p.Why, p.Hint} {
		switch {
		case strings.HasPrefix(part, "so "): // it continues the sentence
			b.WriteString(", " + part)
		case part != "":
			b.WriteString("; " + part)
		}
	}
	return b.String()
}

// Problems are all problems of a file in the order of the file. As an error they have one
// line each.
type Problems []Problem

func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.Error()
	}
	return strings.Join(lines, "\n")
}

// Mistakes are the problems for JSON.
func (ps Problems) Mistakes() []outcome.Mistake {
	out := make([]outcome.Mistake, len(ps))
	for i, p := range ps {
		out[i] = outcome.Mistake{File: p.File, Line: p.Line, Column: p.Column, Path: p.Path, Message: p.What, Why: p.Why, Hint: p.Hint}
	}
	return out
}

// Unwrap returns the system's errors behind the problems.
func (ps Problems) Unwrap() []error {
	var causes []error
	for _, p := range ps {
		if p.cause != nil {
			causes = append(causes, p.cause)
		}
	}
	return causes
}

// orNil avoids a non-nil error without problems.
func (ps Problems) orNil() error {
	if len(ps) == 0 {
		return nil
	}
	return ps
}

func (ps Problems) inFileOrder() Problems {
	slices.SortStableFunc(ps, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return ps
}
