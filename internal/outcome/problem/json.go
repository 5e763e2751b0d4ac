package problem

import (
	"encoding/json"

	"bastide/internal/outcome/advice"
)

// Document is a Problem as status, watch and maintain print it in JSON.
type Document struct {
	Cause   string   `json:"cause"`
	Subject string   `json:"subject"`
	Nodes   []string `json:"nodes,omitempty"`
	Text    string   `json:"text"`
	Command string   `json:"command,omitempty"` // the one to run first
	Advice  string   `json:"advice,omitempty"`  // a sentence with that command

	Consequences []Consequence `json:"consequences,omitempty"`
}

// MarshalJSON writes the problem as a Document.
func (p Problem) MarshalJSON() ([]byte, error) {
	return json.Marshal(Document{
		Cause:        p.Cause.String(),
		Subject:      p.Subject,
		Nodes:        p.Nodes,
		Text:         p.Text(),
		Command:      p.Advice.Command.String(),
		Advice:       p.Advice.Text,
		Consequences: p.Consequences,
	})
}

// UnmarshalJSON reads a Document, so that a rehearsal can show what its commands found. The advice is only a sentence
// then, because the document does not have the words of its command.
func (p *Problem) UnmarshalJSON(text []byte) error {
	var d Document
	if err := json.Unmarshal(text, &d); err != nil {
		return err
	}
	*p = Problem{Subject: d.Subject, Nodes: d.Nodes, What: d.Text, Advice: advice.Say(d.Advice),
		Consequences: d.Consequences}
	return p.Cause.UnmarshalText([]byte(d.Cause))
}
