package cli_test

import (
	"testing"

	"bastide/internal/outcome"
)

func TestProtectedFileRefusesDestroy(t *testing.T) {
	s := newStage(t)
	s.edit("kind: Estate\n", "kind: Estate\nprotected: true\ncolour: blue\n")
	for _, flags := range [][]string{{"--yes"}, {"--expired", "--yes"}, {"--delete-data", "store", "--confirm", s.estate.Name}} {
		s.want(outcome.Refused, "write protected: false in ", append([]string{"destroy", s.Env}, flags...)...)
	}
	s.edit("colour: blue\n", "")
	s.want(outcome.Refused, "without --ttl", "up", s.Env, "--ttl", "1h", "--yes")
	s.edit("protected: true", "protectd: true")
	s.want(outcome.Refused, "did you mean protected?", "destroy", s.Env, "--yes")
	s.want(outcome.Done, "", "unlock", s.Env) // only destroy depends on it
	s.edit("protectd: true", "protected: true")
	if writes := s.writes(); len(writes) > 0 {
		t.Errorf("refused commands wrote %v", writes)
	}
	if err := s.Unprotect(); err != nil {
		t.Fatal(err)
	}
	s.want(outcome.Done, "has no resources at Scaleway", "destroy", s.Env, "--yes")
}
