package up

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/command/node"
	"bastide/internal/estate"
	"bastide/internal/operation"
)

func TestARepairHandsOutNothingThatTheBaseHasGained(t *testing.T) {
	withEstate(t, func(w world) {
		w.RecordHostKey()
		w.Write("prod.yaml", "name: prod")
		w.Patch("extends: prod.yaml")
		w.up(Options{})
		bundle := func() string {
			sealed, err := os.ReadFile(filepath.Join(w.Dir, "secrets.age"))
			w.Must(err)
			return string(sealed)
		}
		before := bundle()

		key, err := age.GenerateX25519Identity()
		w.Must(err)
		w.Write("prod.yaml", "{name: prod, services: {buckets: [{name: prod-uploads}]}, "+
			"people: [{name: ada, role: admin, ageKey: "+key.Recipient().String()+"}]}")
		for range 2 { // the first run must not record the file as applied
			result, err := node.Replace(w.Context(), w.Open(), []string{"staging-web-1"}, time.Minute, nil, false)
			w.Must(err)
			w.Want("the inherited people[ada] is left out", result.Pending...)
			w.Want("the inherited services.buckets[prod-uploads] is left out", result.Pending...)
		}
		if bundle() != before {
			w.Error("the bundle was encrypted again")
		}
		w.wantRefusal(func() operation.Env { return w.Open() }, estate.FileName+" has to say what it takes")

		w.Patch("{people: [{name: ada}], services: {buckets: [{name: prod-uploads}]}}")
		w.Want("create bucket/prod-uploads", changesIn(w.plan(Options{}))...)
		w.up(Options{})
		if bundle() == before {
			w.Error("the mention has not let ada in")
		}
	})
}

func TestARepairUsesNoSettingThatTheBaseHasGained(t *testing.T) {
	withEstate(t, func(w world) {
		w.RecordHostKey()
		w.Write("prod.yaml", "name: prod")
		w.Patch("extends: prod.yaml")
		w.up(Options{})
		w.Write("prod.yaml", "{name: prod, kubernetes: {oidc: {issuer: 'https://login.example.org', clientID: prod}, "+
			"apiServer: {auditWebhook: {url: 'https://audit.example.org'}}}}")

		result, err := node.Replace(w.Context(), w.Open(), []string{"staging-web-1"}, time.Minute, nil, false)
		w.Must(err)
		w.Want("the inherited kubernetes.oidc.clientID is left out", result.Pending...)
		w.Want("the inherited kubernetes.apiServer.auditWebhook.url is left out", result.Pending...)

		w.Write("prod.yaml", "name: prod")
		if changes := changesIn(w.plan(Options{})); len(changes) > 0 {
			w.Errorf("the nodes have got settings of the base: %v", changes)
		}
	})
}
