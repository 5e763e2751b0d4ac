package ui

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"

	"bastide/internal/outcome"
)

// Question asks for a value. The answer is the number of a choice, any other value, or nothing for the default.
type Question struct {
	Title   string
	Why     string // one sentence
	Choices []Choice
	Default string
}

// Choice is a value that a question offers.
type Choice struct {
	Value string
	Label string // shown in place of a long value; optional
	Note  string // tabs separate its columns
}

func (c Choice) label() string {
	if c.Label != "" {
		return c.Label
	}
	return c.Value
}

// Choose asks a question until accept takes the answer.
func (q Questions) Choose(ctx context.Context, question Question, accept func(string) error) error {
	resume := q.pauseHeartbeat()
	defer resume()
	_, _ = fmt.Fprint(q.Err, forTerminal(q.Err, question.text()))
	for {
		var line string
		_, err := q.answer(ctx, func() (_ bool, err error) {
			fmt.Fprintf(q.Err, "[%s]> ", escapeControls(question.Default, false))
			line, err = bufio.NewReader(q.In).ReadString('\n')
			return true, err
		})
		if errors.Is(err, io.EOF) {
			fmt.Fprintln(q.Err)
			return outcome.Refuse("nothing was done", "the input ended at a question", "run the command again").Because(err)
		} else if err != nil {
			return err
		}
		if err = accept(question.value(strings.TrimSpace(line))); err == nil {
			return nil
		}
		_, _ = fmt.Fprintln(q.Err, forTerminal(q.Err, err.Error()))
	}
}

func (q Question) text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n%s\n%s\n", q.Title, q.Why)
	columns := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for i, c := range q.Choices {
		fmt.Fprintf(columns, "  %d\t%s\t%s\n", i+1, c.label(), c.Note)
	}
	_ = columns.Flush() // into memory
	return b.String()
}

func (q Question) value(typed string) string {
	if typed == "" {
		return q.Default
	}
	for i, c := range q.Choices {
		if typed == strconv.Itoa(i+1) || typed == c.label() {
			return c.Value
		}
	}
	return typed
}
