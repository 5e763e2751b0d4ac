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
	s.want(outcome.Refused, "write protected: false in ", "up", s.Env, "--delete-data", "buckets", "--confirm", s.estate.Name)
	s.want(outcome.Refused, "store is not a class of data that up can delete", "plan", s.Env, "--delete-data", "store")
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

// up notes the protection in the bucket, so a checkout from before the field cannot destroy the estate, nor end it.
func TestOldCheckoutCannotDestroy(t *testing.T) {
	s := newStage(t)
	s.faults(stop)
	s.edit("kind: Estate\n", "kind: Estate\nprotected: true\n")
	s.want(outcome.Failed, "up marks the estate's bucket as protected", "up", s.Env, "--yes")
	s.edit("protected: true\n", "")
	s.want(outcome.Failed, "", "up", s.Env, "--yes")
	s.want(outcome.Refused, "lacks the field, so it may be out of date", "up", s.Env, "--delete-data", "buckets", "--confirm", s.estate.Name)
	s.want(outcome.Refused, "lacks the field, so it may be out of date", "destroy", s.Env, "--delete-data", "store", "--confirm", s.estate.Name)

	s.edit("kind: Estate\n", "kind: Estate\nprotected: false\n")
	s.want(outcome.Done, "keeps its copies of the secrets bundle", "destroy", s.Env, "--yes")
	s.want(outcome.Failed, "up ends the protection", "up", s.Env, "--yes")
	s.edit("protected: false\n", "")
	s.want(outcome.Done, "has no resources at Scaleway", "destroy", s.Env, "--delete-data", "store,buckets", "--confirm", s.estate.Name)
}

// The journals do not know this server, so it may have data.
func TestDestroyWithoutLastSnapshot(t *testing.T) {
	s := newStage(t)
	s.create("/instance/v1/zones/fr-par-1/servers",
		`{"name": "%[1]s-cp-1", "project": "$P", "commercial_type": "PLAY2-NANO", "dynamic_ip_required": false,
		"volumes": {"0": {"volume_type": "sbs_volume", "size": 10000000000}}, "tags": ["bastide:estate=%[1]s", "bastide:step=server/%[1]s-cp-1"]}`,
		s.estate.Name)
	s.want(outcome.Refused, "add --no-last-snapshot", "destroy", s.Env, "--yes")
	s.want(outcome.Done, "-cp-1", "destroy", s.Env, "--yes", "--no-last-snapshot")
}
