package problem

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/outcome/advice"
)

func TestEachCauseHasAWholeEntry(t *testing.T) {
	name := regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
	for _, cause := range All() {
		e := cause.Entry()
		if !name.MatchString(e.Name) || e.Topic == "" || !slices.Contains(Severities, e.Severity) {
			t.Errorf("%s needs a name such as node-off, a topic and a severity", cause)
		}
		if !strings.HasSuffix(e.Meaning, ".") || !strings.HasSuffix(e.Do.Text, ".") {
			t.Errorf("%s needs whole sentences for its meaning and for what to do", cause)
		}
		for _, known := range append(e.OtherNames, e.Name) {
			if found, _ := Named(known); found != cause {
				t.Errorf("the name %s of %s finds %q", known, cause, found)
			}
		}
	}
}

func TestOnlyACommandIsTheFieldCommand(t *testing.T) {
	for _, c := range []struct {
		do   advice.Advice
		want string
	}{
		{advice.Say("write `encryption: {}`"), ""},
		{advice.Sayf("write `encryption: {}`, and run `%s`", advice.Up()), "bastide up ENV"},
	} {
		text, err := json.Marshal(Problem{Cause: StepRefused, What: "it differs", Why: "it was edited", Advice: c.do})
		if err != nil {
			t.Fatal(err)
		}
		var d Document
		if err := json.Unmarshal(text, &d); err != nil {
			t.Fatal(err)
		}
		if d.Command != c.want || d.Advice != c.do.Text || d.Cause != "step-refused" || d.Text != "it differs: it was edited" {
			t.Errorf("%s", text)
		}
	}
}
