package rehearsal

import (
	"bytes"
	"path/filepath"

	"bastide/internal/estate"
)

// standInPeople gives each person who is no admin a throwaway age key, in people/NAME.key of the stage. With it,
// the user can try that person's rights, and no plug-in is needed.
func (s *Stage) standInPeople(e *estate.Estate, text []byte) ([]byte, error) {
	for _, p := range e.Members() {
		identity, recipient, err := standIn(estate.PostQuantum(p.AgeKey))
		if err == nil {
			err = writeFile(filepath.Join(s.Dir, "people", p.Name+".key"), []byte(identity+"\n"))
		}
		if err != nil {
			return nil, err
		}
		text = bytes.ReplaceAll(text, []byte(p.AgeKey), []byte(recipient))
	}
	return text, nil
}
