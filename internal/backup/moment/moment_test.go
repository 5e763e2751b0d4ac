package moment

import (
	"testing"
	"time"
)

func TestSpellingsOfATime(t *testing.T) {
	const id = "2026-12-24T12:00:00Z"
	for _, text := range []string{id, "2026-12-24T12:00:00", "2026-12-24 12:00:00 UTC", "2026-12-24 13:00:00+01:00", "2026-12-24T13:00:00+0100",
		"2026-12-24 13:00:00 +0100 CET", "2026-12-24t12:00:00.25z", "20261224T120000Z", "20261224-120000"} {
		if have := ID(text); have != id {
			t.Errorf("%q is the ID %q", text, have)
		}
	}
	for _, text := range []string{"2026-12-24T12:00", "2026-12-24T12:00Z", "2026-12-24 13:00+01:00", "2026-12-24 12:00 UTC"} {
		if have, _ := Parse(text); have.Format(time.RFC3339) != id || ID(text) != text {
			t.Errorf("%q is the time %v, and the ID %q", text, have, ID(text))
		}
	}
	for _, text := range []string{"", "yesterday", "2026-12-24 13:00:00 CET", "2026-12-24-12", "24.12.2026"} {
		if have, ok := Parse(text); ok {
			t.Errorf("%q is the time %v", text, have)
		}
	}
	if have := Suggest("2026-12-24 12:00", []string{"2026-12-23T12:00:00Z", id}); have != "; did you mean "+id+"?" {
		t.Errorf("the suggestion is %q", have)
	}
}
