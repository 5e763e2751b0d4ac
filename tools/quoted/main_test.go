package main

import (
	"fmt"
	"testing"
)

func TestOnlyARemovedMessageIsReported(t *testing.T) {
	before := []string{`say("the old volumes stay", "a line is wrapped", "it has moved away") // a comment has words`}
	after := []string{`say("the old volumes are kept", "a line " + "is wrapped")`, `say("it has moved away")`}
	const script = `# the old volumes stay
stdout 'a line is wrapped|it has moved away|a comment has words'
! stderr '^the old volumes stay$'
stdout 'the old volumes'`

	if have := fmt.Sprint(quotes(script, removedPhrases(before, after))); have != `[3: quotes "old volumes stay"]` {
		t.Error(have)
	}
}
