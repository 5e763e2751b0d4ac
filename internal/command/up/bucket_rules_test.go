package up

import (
	"testing"

	"bastide/internal/command/status"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway/objects"
)

// lapses returns what status says of the bucket's safeguards, with its advice.
func (w world) lapses() (all []string) {
	w.Helper()
	st, err := status.Read(w.Context(), w.Open())
	w.Must(err)
	for _, p := range status.Judge("staging", st).Causes {
		if p.Cause == problem.SafeguardMissing {
			all = append(all, p.Text()+": "+p.Advice.Text)
		}
	}
	return all
}

func TestUpRepairsABucketThatWouldLoseBackups(t *testing.T) {
	const expires = "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"
	withEstate(t, func(w world) {
		w.WantNo("bucket", w.lapses()...)

		storage, _, err := objects.New(w.Open().API())
		w.Must(err)
		w.Must(storage.SetRules(w.Context(), "staging-own", []objects.Rule{
			{Text: "<ID>tidy</ID><Filter/>" + expires}, {Text: "<ID>logs</ID><Prefix>logs/</Prefix>" + expires}}))
		w.Must(storage.Client.SuspendVersioning(w.Context(), "staging-own"))

		lapses := w.lapses()
		p := w.plan(Options{})
		for _, text := range []string{`rule "tidy", which deletes objects after 1 day`, `"staged volumes"`, "versioning"} {
			w.Want(text, lapses...)
			w.Want(text, p.ExtraTexts()...)
		}
		w.Want(" up", lapses...)
		w.WantNo("logs", lapses...)

		w.up(Options{Approved: p.ID()})
		w.WantNo("bucket", w.lapses()...)
		w.WantNo("bucket", w.plan(Options{}).ExtraTexts()...)
		if rules, err := storage.Rules(w.Context(), "staging-own"); err != nil || rules[len(rules)-1].ID != "logs" {
			w.Errorf("the harmless rule is gone: %+v, %v", rules, err)
		}

		w.Scaleway("POST", "/sim/faults", "permissions: [{deny: [ObjectStorageBucketsRead]}]")
		w.Want("could not check whether the rules", w.plan(Options{}).Pending...)
	})
}
