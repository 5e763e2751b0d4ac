package reclaim

import (
	"maps"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
)

const storedNote = `{"claim":null,"policy":"Delete"}`

func reserved(v *core.PersistentVolume) { v.Spec.ClaimRef.UID = "" }

var states = map[string][]trait{
	"in use":   nil,
	"retained": {retained, foreseen},
	"spared":   {retained},
	"waiting":  {released, retained, marked},
	"reserved": {retained, reserved, annotated("bastide/policy-when-bound", "Delete")},
	"swapping": {retained, reserved, annotated("bastide/swap", storedNote), annotated("bastide/replaces", "old")},
	"replaced": {released, retained, replaced},
}

// Each result is the reclaim policy, the UID of the claim, and the annotations without "bastide/".
var transitions = map[string]struct {
	apply trait
	from  map[string]string
}{
	"SetRetain": {SetRetain, map[string]string{
		"in use":   "Retain #uid retained-for=uid",
		"retained": "Retain #uid retained-for=uid",
		"spared":   "Retain #uid retained-for=uid",
		"waiting":  "Retain #uid deleted-claim=uid retained-for=uid",
		"reserved": "Retain # policy-when-bound=Delete retained-for=",
		"swapping": "Retain # replaces=old retained-for= swap=NOTE",
		"replaced": "Retain #uid replaced=Delete retained-for=uid",
	}},
	"Spare": {RetainUnmarked, map[string]string{
		"in use":   "Retain #uid",
		"retained": "Retain #uid retained-for=uid",
		"spared":   "Retain #uid",
		"waiting":  "Retain #uid deleted-claim=uid",
		"reserved": "Retain # policy-when-bound=Delete",
		"swapping": "Retain # replaces=old swap=NOTE",
		"replaced": "Retain #uid replaced=Delete",
	}},
	"CancelExpiry": {CancelExpiry, map[string]string{
		"in use":   "Retain #uid deleted-claim=uid keep-for=forever",
		"retained": "Retain #uid deleted-claim=uid keep-for=forever retained-for=uid",
		"spared":   "Retain #uid deleted-claim=uid keep-for=forever",
		"waiting":  "Retain #uid deleted-claim=uid keep-for=forever",
		"reserved": "Retain # deleted-claim= keep-for=forever policy-when-bound=Delete",
		"swapping": "Retain # deleted-claim= keep-for=forever replaces=old swap=NOTE",
		"replaced": "Retain #uid deleted-claim=uid keep-for=forever replaced=Delete",
	}},
	"Reserve": {func(v *core.PersistentVolume) { Reserve(v, &core.ObjectReference{Name: "data"}) }, map[string]string{
		"in use":   "Retain # policy-when-bound=Delete",
		"retained": "Retain # retained-for=uid",
		"spared":   "Retain #",
		"waiting":  "Retain # policy-when-bound=Delete",
		"reserved": "Retain # policy-when-bound=Delete",
		"swapping": "Retain # swap=NOTE",
		"replaced": "Retain # replaced=Delete",
	}},
	"EndReservation": {EndReservation, map[string]string{
		"in use":   "Delete #uid",
		"retained": "Retain #uid retained-for=uid",
		"spared":   "Retain #uid",
		"waiting":  "Retain #uid deleted-claim=uid",
		"reserved": "Delete #",
		"swapping": "Retain # replaces=old swap=NOTE",
		"replaced": "Retain #uid replaced=Delete",
	}},
	"BeginSwap": {func(v *core.PersistentVolume) { BeginSwap(v, []byte(storedNote), "last") }, map[string]string{
		"in use":   "Retain #uid replaces=last swap=NOTE",
		"retained": "Retain #uid replaces=last retained-for=uid swap=NOTE",
		"spared":   "Retain #uid replaces=last swap=NOTE",
		"waiting":  "Retain #uid replaces=last swap=NOTE",
		"reserved": "Retain # policy-when-bound=Delete replaces=last swap=NOTE",
		"swapping": "Retain # replaces=last swap=NOTE",
		"replaced": "Retain #uid replaces=last swap=NOTE",
	}},
	"EndSwap": {func(v *core.PersistentVolume) { EndSwap(v, SwapNote{Policy: "Delete"}) }, map[string]string{
		"in use":   "Delete #uid",
		"retained": "Delete #uid retained-for=uid",
		"spared":   "Delete #uid",
		"waiting":  "Retain #uid deleted-claim=uid",
		"reserved": "Delete # policy-when-bound=Delete",
		"swapping": "Delete # replaces=old",
		"replaced": "Retain #uid replaced=Delete",
	}},
	"Replace": {Replace, map[string]string{
		"in use":   "Retain #uid replaced=Delete",
		"retained": "Retain #uid replaced=Retain retained-for=uid",
		"spared":   "Retain #uid replaced=Retain",
		"waiting":  "Retain #uid deleted-claim=uid replaced=Delete",
		"reserved": "Retain # policy-when-bound=Delete replaced=Retain",
		"swapping": "Retain # replaced=Delete replaces=old",
		"replaced": "Retain #uid replaced=Delete",
	}},
	"Release": {Release, map[string]string{
		"in use":   "Retain #uid replaced=Delete",
		"retained": "Retain #uid replaced=Retain retained-for=uid",
		"spared":   "Retain #uid replaced=Retain",
		"waiting":  "Retain #uid deleted-claim=uid replaced=Delete",
		"reserved": "Retain #own policy-when-bound=Delete replaced=Retain",
		"swapping": "Retain #own replaced=Delete replaces=old",
		"replaced": "Retain #uid replaced=Delete",
	}},
	"Copy": {func(v *core.PersistentVolume) { *v = Copy(*v, "copy") }, map[string]string{
		"in use":   "Delete #uid",
		"retained": "Retain #uid",
		"spared":   "Retain #uid",
		"waiting":  "Delete #uid",
		"reserved": "Retain #",
		"swapping": "Delete #",
		"replaced": "Delete #uid",
	}},
}

func describe(v *core.PersistentVolume) string {
	text := string(v.Spec.PersistentVolumeReclaimPolicy) + " #" + claimUID(v)
	for _, key := range slices.Sorted(maps.Keys(v.Annotations)) {
		text += " " + strings.TrimPrefix(key, "bastide/") + "=" + v.Annotations[key]
	}
	return strings.ReplaceAll(text, storedNote, "NOTE")
}

func TestEachTransitionFromEachState(t *testing.T) {
	for name, transition := range transitions {
		for state, traits := range states {
			v := volume(traits...)
			v.UID = "own"

			transition.apply(v)
			expect(t, name+" from "+state, describe(v), transition.from[state])
		}
	}
}

func TestAReservedVolumeThatIsNotBoundStaysRetained(t *testing.T) {
	v := volume(append([]trait{released}, states["reserved"]...)...)
	EndReservation(v)
	expect(t, "released", describe(v), "Retain #")
}

func TestKubernetesCannotTakeASwapBack(t *testing.T) {
	v := volume(annotated("pv.kubernetes.io/bound-by-controller", "yes"))
	BeginSwap(v, []byte(storedNote), "")
	expect(t, "bound by the controller", describe(v), "Retain #uid replaces= swap=NOTE")
}
