package team

import (
	"encoding/json"

	"bastide/internal/plan"
	"bastide/internal/vault"
)

var SuspectKeys = suspectKeys

func (t *Layer) Access(known plan.Known) (vault.Access, bool) { return t.access(known, true) }

// Follow gives a memory what the bucket would contain after the run of another one.
func (m *Memory) Follow(earlier *Memory) error {
	m.last = &reading{}
	if earlier.last == nil {
		return nil
	}

	m.last.unread = earlier.last.unread
	text, err := json.Marshal(earlier.last.record)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &m.last.record)
}

// DropHomeKeys changes the record as an older release does.
func (m *Memory) DropHomeKeys() { m.last.HomeKeys = nil }

// FailReading makes the last reading of the bucket a failed one.
func (m *Memory) FailReading(err error) { m.last = &reading{unread: err} }
