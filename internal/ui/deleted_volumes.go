package ui

import (
	"fmt"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
)

// DeletedVolume is the volume of a deleted claim, which addons.storage.keepDeleted keeps.
type DeletedVolume struct {
	Claim   string    `json:"claim"`  // as NAMESPACE/NAME
	Volume  string    `json:"volume"` // its PersistentVolume
	Bytes   int64     `json:"bytes"`
	Created time.Time `json:"created"`
	Monthly string    `json:"monthly,omitempty"` // in euros

	KeptUntil time.Time `json:"keptUntil,omitzero"`
	Forever   bool      `json:"forever,omitempty"` // only a person deletes it
	Needed    bool      `json:"needed,omitempty"`  // it does not expire while its claim misses the data
	Due       string    `json:"due,omitempty"`     // why the next round of maintain deletes it
	Limit     string    `json:"limit,omitempty"`   // why it is not kept for the whole period

	Restore string `json:"restore"` // the command that gives it back
	Delete  string `json:"delete"`  // and the one that deletes it now
}

// Summary says whose volume it is, how long it is kept, and what it costs.
func (v DeletedVolume) Summary() string {
	text := fmt.Sprintf("%s: %s (%s, created %s", v.Claim, v.fate(), words.GB(v.Bytes),
		outcome.Time(v.Created))
	if v.Monthly != "" {
		text += ", " + v.Monthly + " euros a month"
	}
	return text + ")"
}

func (v DeletedVolume) fate() string {
	switch {
	case v.Due != "":
		return "maintain deletes it next, because " + v.Due
	case v.Forever:
		return "kept until you delete it"
	case v.Needed:
		return "its volume is kept, so that you can restore the claim"
	case v.KeptUntil.IsZero():
		return "kept"
	case v.Limit != "":
		return "kept only until " + outcome.Time(v.KeptUntil) + ", because " + v.Limit
	}
	return "kept until " + outcome.Time(v.KeptUntil)
}

const (
	mostDeletedVolumes = 5 // without --verbose
)

// deletedVolumes prints the commands only where no problem has the advice.
func (t *text) deletedVolumes(s Status) string {
	if len(s.DeletedVolumes) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString(t.paint.bold("volumes of deleted claims") + "\n")
	for i, v := range s.DeletedVolumes {
		if i == mostDeletedVolumes && !s.Verbose {
			fmt.Fprintf(&b, "  and %d more; see --verbose\n", len(s.DeletedVolumes)-i)
			break
		}

		b.WriteString("  " + v.Summary() + "\n")
		if !v.Needed || s.Verbose {
			b.WriteString("    get it back: `" + v.Restore + "`\n    delete it now: `" + v.Delete + "`\n")
		}
	}
	return b.String()
}
