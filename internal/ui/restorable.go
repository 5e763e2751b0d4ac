package ui

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/words"
)

// Restorable says what a restore would bring back.
type Restorable struct {
	Point Saved `json:"point"`
	Copy  Saved `json:"copy"`

	BucketsLeftOut []string `json:"bucketsLeftOut,omitempty"` // those of the applications, which no backup includes
}

// SavedState says whether there is a whole point or copy. The values are in the JSON, so they never change.
type SavedState string

// The values of SavedState.
const (
	SavedWhole     SavedState = "whole"
	SavedNone      SavedState = "none"
	SavedOff       SavedState = "off" // the file asks for none
	SavedUnchecked SavedState = "unchecked"
)

// Saved is the newest whole restore point, or the newest whole copy.
type Saved struct {
	State SavedState `json:"state"`
	ID    string     `json:"id,omitempty"`
	Taken *time.Time `json:"taken,omitempty"`
	Why   string     `json:"why,omitempty"` // it was not checked

	ClaimsLeftOut    []string `json:"claimsLeftOut,omitempty"` // as NAMESPACE/NAME
	DatabasesLeftOut []string `json:"databasesLeftOut,omitempty"`
}

// Line is the text of status, with a line for each topic; empty for nil.
func (r *Restorable) Line() string {
	if r == nil {
		return ""
	}
	if len(r.BucketsLeftOut) == 0 {
		return r.backups() + "\n"
	}
	return r.backups() + "\nbuckets are not included: " + strings.Join(r.BucketsLeftOut, ", ") + "\n"
}

func (r *Restorable) backups() string {
	line := "restore points: " + r.Point.text()
	switch out := r.Point.leftOut(); {
	case out == "":
	case r.Point.State == SavedWhole:
		line += ", without " + out
	default:
		line += ", although there is data in " + out
	}
	if r.Point.State == SavedOff {
		return line
	}

	line += "\noff-site copies: " + r.Copy.text()
	if r.Copy.State == SavedWhole && r.Copy.leftOut() != "" {
		line += ", without " + r.Copy.leftOut()
	}
	return line
}

func (s Saved) text() string {
	switch s.State {
	case SavedWhole:
		return "the newest complete one is " + AgeInSentence(*s.Taken) + " old"
	case SavedOff:
		return "not enabled in the file"
	case SavedUnchecked:
		return "not checked, because " + s.Why
	default:
		return "no complete one exists"
	}
}

// leftOut names the first few.
func (s Saved) leftOut() string {
	const most = 3
	var names []string
	for _, name := range s.DatabasesLeftOut {
		names = append(names, "the database "+name)
	}
	return words.FirstFew(slices.Concat(names, s.ClaimsLeftOut), most)
}
