package reclaim

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
)

func TestIsWaiting(t *testing.T) {
	for name, c := range map[string]struct {
		volume *core.PersistentVolume
		want   bool
	}{
		"held":                        {volume(onHold), true},
		"marked":                      {volume(released, retained, marked), true},
		"retained by a person":        {volume(released, retained), false},
		"marked for an earlier claim": {volume(released, retained, marked, reclaimed), false},
		"in use":                      {volume(retained, marked), false},
		"discarded":                   {volume(onHold, marked, discarded), false},
		"replaced":                    {volume(released, retained, marked, replaced), false},
		"another driver":              {volume(released, retained, marked, otherDriver), false},
	} {
		expect(t, name, IsWaiting(c.volume), c.want)
	}
}

func TestWaitingInListsTheNewestFirst(t *testing.T) {
	newer := volume(onHold, named("new"))
	newer.CreationTimestamp.Time = start

	got := WaitingIn([]core.PersistentVolume{*volume(onHold, named("old")), *volume(), *newer})

	expect(t, "volumes", fmt.Sprint(got), "[the volume new of the deleted claim shop/data the volume old of the deleted claim shop/data]")
}

func TestBeganEmpty(t *testing.T) {
	provisioned := named("pvc-11111111-1111-4111-8111-111111111111")

	expect(t, "provisioned", waiting(provisioned).BeganEmpty(), true)
	expect(t, "restored under the old name", waiting(provisioned, annotated(StandsForAnnotation, "old")).BeganEmpty(), false)
	expect(t, "named by a hash", waiting(named("pvc-11111111-1111-5111-8111-111111111111")).BeganEmpty(), false)
	expect(t, "named by a person", waiting().BeganEmpty(), false)
}

func TestHasOtherName(t *testing.T) {
	handle := func(id string) trait { return func(v *core.PersistentVolume) { v.Spec.CSI.VolumeHandle = id } }
	for name, c := range map[string]struct {
		other *core.PersistentVolume
		want  bool
	}{
		"itself":                {volume(), false},
		"the same ID":           {volume(named("second")), true},
		"the ID without a zone": {volume(named("second"), handle("id")), true},
		"another ID":            {volume(named("second"), handle("fr-par-1/other")), false},
		"no driver":             {volume(named("second"), noDriver), false},
	} {
		expect(t, name, waiting().HasOtherName([]core.PersistentVolume{*c.other}), c.want)
	}
}

func TestExpiresAfterTheLongerPeriod(t *testing.T) {
	var never time.Time
	for name, c := range map[string]struct {
		volume Waiting
		want   time.Time
	}{
		"no stored period": {waiting(marked, keptSince(date)), start.Add(day)},
		"a shorter period": {waiting(marked, keptSince(date), keptFor("1h")), start.Add(day)},
		"a longer period":  {waiting(marked, keptSince(date), keptFor("48h")), start.Add(2 * day)},
		"forever":          {waiting(marked, keptSince(date), keptFor("forever")), never},
		"a broken period":  {waiting(marked, keptSince(date), keptFor("30d")), never},
		"not dated":        {waiting(marked), never},
		"needed":           {waiting(marked, keptSince(date+",needed")), never},
		"no longer needed": {waiting(marked, keptSince(date+",was-needed")), start.Add(day)},
	} {
		expect(t, name, c.volume.Expires(day), c.want)
	}
}

func TestTheQuotaOfADatedVolumeOnlyRises(t *testing.T) {
	now := Settings{Tenants: tenants{"shop": 50}}

	expect(t, "not dated", waiting(withQuota("90")).Quota(now), 50)
	for then, want := range map[string]int64{"10": 50, "90": 90, "0": 0, "much": 0} {
		expect(t, "dated with the quota "+then, waiting(marked, keptSince(date), withQuota(then)).Quota(now), want)
	}
}

func TestEachStageStoresItsPolicyAndAnnotations(t *testing.T) {
	dateIt := func(w Waiting, ctx context.Context, api *kube.Client) error {
		return w.Date(ctx, api, start, Settings{Period: day, Tenants: tenants{"shop": 50}})
	}

	for name, c := range map[string]struct {
		step func(Waiting, context.Context, *kube.Client) error
		from Waiting
		want *core.PersistentVolume
	}{
		"Mark drops an earlier date": {Waiting.Mark, waiting(keptSince(date)), volume(retained, marked, keptSince(""))},
		"Mark again":                 {Waiting.Mark, waiting(retained, marked, keptSince(date)), volume(retained, marked, keptSince(date))},
		"Mark, deleted":              {Waiting.Mark, waiting(deleted), volume(marked, keptSince(""))},
		"KeepForever":                {Waiting.KeepForever, waiting(), volume(retained, marked, keptFor("forever"))},
		"KeepForever, deleted":       {Waiting.KeepForever, waiting(deleted), volume(marked, keptFor("forever"))},
		"RetainForever, deleted":     {Waiting.RetainForever, waiting(deleted), volume(retained, marked, keptFor("forever"))},
		"Discard":                    {Waiting.Discard, waiting(retained, marked), volume(marked, discarded)},
		"EndHold":                    {Waiting.EndHold, waiting(), volume(marked, discarded)},
		"EndHold, retained":          {Waiting.EndHold, waiting(retained, marked), volume(retained, marked)},

		"Date": {dateIt, waiting(), volume(retained, marked, keptSince(date), keptFor("24h0m0s"), withQuota("50"))},
		"Date keeps a need and a longer period": {dateIt, waiting(marked, keptSince(",needed"), keptFor("48h")),
			volume(retained, marked, keptSince(date+",needed"), keptFor("48h0m0s"), withQuota("50"))},
	} {
		f := newAPI(t)
		f.put("/api/v1/persistentvolumes", &c.from.PersistentVolume)

		noError(t, c.step(c.from, t.Context(), f.client))

		expectVolume(t, name, f.stored("pv"), c.want)
	}
}

func TestDiscardSparesAVolumeThatSomebodyHasChanged(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile          trait
		unreadable, spared bool
	}{
		"only the phase":    {meanwhile: released},
		"a new claim":       {meanwhile: reclaimed, spared: true},
		"an annotation":     {meanwhile: keptFor("forever"), spared: true},
		"a deletion":        {meanwhile: deleted, spared: true},
		"an unknown change": {meanwhile: released, unreadable: true, spared: true},
	} {
		f := newAPI(t)
		now := volume(retained, marked, c.meanwhile)
		now.ResourceVersion = "2"
		f.put("/api/v1/persistentvolumes", now)
		if c.unreadable {
			f.failures["GET "+volumeURI] = http.StatusForbidden
		}

		err := waiting(retained, marked).Discard(t.Context(), f.client)

		expect(t, name+": a conflict", apierrors.IsConflict(err), c.spared)
		expect(t, name+": still retained", Retains(f.stored("pv")), c.spared)
	}
}

func TestDiscardIgnoresAMissingVolumeButNotARefusal(t *testing.T) {
	for status, fails := range map[int]bool{http.StatusNotFound: false, http.StatusForbidden: true} {
		f := newAPI(t)
		f.failures["PATCH "+volumeURI] = status

		err := waiting().Discard(t.Context(), f.client)

		expect(t, http.StatusText(status)+": fails", err != nil, fails)
		expect(t, http.StatusText(status)+": calls", f.calls, map[string]int{"PATCH " + volumeURI: 1})
	}
}

func TestDiscardCommandWorksUntilTheVolumeGetsAnotherClaim(t *testing.T) {
	for name, c := range map[string]struct{ from, want *core.PersistentVolume }{
		"released":        {volume(released, retained, marked), volume(marked)},
		"held":            {volume(onHold), volume(discarded)},
		"held and marked": {volume(onHold, marked), volume(marked, discarded)},
	} {
		command := Waiting{*c.from}.DiscardCommand()
		patch, err := jsonpatch.DecodePatch([]byte(command[len(command)-1]))
		noError(t, err)

		patched, err := patch.Apply(encode(t, c.from))
		noError(t, err)
		expectVolume(t, name, decode(t, patched), c.want)

		reclaimed(c.from)
		_, err = patch.Apply(encode(t, c.from))
		expect(t, name+": fails with another claim", err != nil, true)
	}
}

func TestPolicyInUse(t *testing.T) {
	expect(t, "held", PolicyInUse(volume(onHold)), "Delete")
	expect(t, "marked", PolicyInUse(volume(retained, marked)), "Delete")
	expect(t, "retained by a person", PolicyInUse(volume(retained)), "Retain")
	expect(t, "kept forever", PolicyInUse(volume(marked, keptFor("forever"))), "Retain")
}

func TestUnmarkLeavesOtherAnnotations(t *testing.T) {
	v := volume(marked, keptSince(date), keptFor("1h"), withQuota("5"), discarded, foreseen)
	Unmark(v)
	expectVolume(t, "Unmark", v, volume(foreseen))
}

func TestCancelExpiryKeepsAVolumeForever(t *testing.T) {
	v := volume(onHold)
	CancelExpiry(v)
	expectVolume(t, "CancelExpiry", v, volume(retained, marked, keptFor("forever")))
}
