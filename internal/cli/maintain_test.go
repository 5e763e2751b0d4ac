package cli_test

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
)

func TestMaintainWithoutAnEstate(t *testing.T) {
	s := newStage(t)
	for _, c := range []struct {
		args []string
		code outcome.Code
		says string
	}{
		{[]string{s.Env}, outcome.Failed, "problem: " + s.estate.Name + " has no resources at Scaleway"},
		{[]string{s.Env, "--output", "json"}, outcome.Failed, `"problems":[{"cause":"estate-gone"`},
		{[]string{s.Dir}, outcome.Refused, "cannot be used"},
		{[]string{s.Dir, "--every", "1m"}, outcome.Refused, "cannot be used"},
		{[]string{s.Env, "--every", "0"}, outcome.Refused, "give one second or more"},
		{[]string{s.Env, "--listen", "127.0.0.1:0"}, outcome.Refused, "--listen needs --every"},
		{[]string{s.Env, "--", "--v=2"}, outcome.Refused, "the flags after -- have no use"},
	} {
		if code, text := s.run(append([]string{"maintain"}, c.args...)...); code != c.code || !strings.Contains(text, c.says) {
			t.Errorf("%q: exit code %d\n%s", c.args, code, text)
		}
	}
	if got := s.writes(); len(got) > 0 {
		t.Errorf("calls that change something: %v", got)
	}
}
