package up

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/command/node"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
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

func TestARepairKeepsTheSettingsThatTheControlPlaneHas(t *testing.T) {
	settings := func(client, receiver string) string {
		return "kubernetes: {oidc: {issuer: 'https://login.example.org', clientID: " + client + "}, " +
			"apiServer: {auditWebhook: {url: 'https://audit.example.org/" + receiver + "'}}}"
	}
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		t.Run(version, func(t *testing.T) {
			withFile(t, func(w world) {
				w.Write("prod.yaml", "name: prod")
				w.Patch("extends: prod.yaml")
				silent, err := os.ReadFile(filepath.Join(w.Dir, estate.FileName))
				w.Must(err)
				w.Patch(settings("first", "first")) // an earlier release would have inherited them
				w.up(Options{})
				w.RecordHostKey()

				w.Write(estate.FileName, string(silent))
				w.Write("prod.yaml", "{name: prod, "+settings("first", "second")+"}")
				v, err := w.Open().Survey(w.Context(), session.Request{})
				w.Must(err)
				if k := v.Estate.Kubernetes; len(v.Inherited) != 1 || k.OIDC == nil || k.APIServer.AuditWebhook != nil {
					w.Errorf("it leaves out %v, and has %v and %v", v.Inherited, k.OIDC, k.APIServer.AuditWebhook)
				}

				w.Write("prod.yaml", "{name: prod, "+settings("second", "first")+"}")
				result, err := node.Replace(w.Context(), w.Open(), []string{"staging-web-1"}, time.Minute, nil, false)
				w.Must(err)
				w.Want("the inherited kubernetes.oidc.clientID is left out", result.Pending...)
				w.WantNo("auditWebhook", result.Pending...)

				w.Patch(settings("first", "first"))
				if changes := changesIn(w.plan(Options{})); len(changes) > 0 {
					w.Errorf("the repair has changed the settings: %v", changes)
				}
			}, "talos: {version: "+version+"}")
		})
	}
}

func TestNoBackupIsEncryptedToAnAdminThatTheBaseHasGained(t *testing.T) {
	withEstate(t, func(w world) {
		w.RecordHostKey()
		key, err := age.GenerateX25519Identity()
		w.Must(err)
		w.Write("prod.yaml", "{name: prod, maintenance: {alerts: {webhook: 'https://chat.example.org/prod'}}, "+
			"people: [{name: ada, role: admin, ageKey: "+key.Recipient().String()+"}]}")
		w.Patch("extends: prod.yaml")
		_, err = node.Replace(w.Context(), w.Open(), []string{"staging-web-1"}, time.Minute, nil, false)
		w.Must(err)

		opens := func() bool {
			s := w.Open()
			bundle, err := s.Bundle()
			w.Must(err)
			var sealed bytes.Buffer
			snapshot, err := s.Vault().EncryptSnapshot(bundle, &sealed)
			w.Must(err)
			w.Must(snapshot.Close())
			_, err = age.Decrypt(&sealed, key)
			return err == nil
		}
		if opens() {
			w.Error("ada opens a snapshot")
		}

		files, err := session.PodFiles(w.Open().Session)
		w.Must(err)
		pods, err := estate.Load(w.Write("pod.yaml", files.Estate))
		w.Must(err)
		if slices.Contains(pods.Recipients(), key.Recipient().String()) || pods.Maintenance.Alerts.Any() {
			w.Errorf("a new pod would get:\n%s", files.Estate)
		}

		w.Patch("people: [{name: ada}]")
		if !opens() {
			w.Error("the mention has not let ada in")
		}
	})
}
