package lossreport

import (
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube/reclaim"
	"bastide/internal/store"
)

const restored = "pvc-11111111-1111-5111-8111-111111111111"

func day(n int) time.Time { return time.Date(2026, 1, n, 0, 0, 0, 0, time.UTC) }
func idOf(n int) string   { return day(n).Format(time.RFC3339) }

// dailyCopies has a copy for each word, which is the volume of shop/data on that day. "undo:" marks an undo point.
func dailyCopies(volumes string) (all []store.PointCopy) {
	for i, word := range strings.Fields(volumes) {
		name, undo := strings.CutPrefix(word, "undo:")
		v := store.PointVolume{Namespace: "shop", Claim: "data", Volume: name, VolumeID: name}
		p := store.Point{ID: idOf(i + 1), Taken: day(i + 1), Volumes: []store.PointVolume{v}}
		if undo {
			p.Undoes.Point = "earlier"
		}
		all = append(all, store.PointCopy{Point: p, Parts: []store.CopyPart{{Name: store.VolumePart(v)}}})
	}
	return all
}

func retainedSince(name string, created int) loss.KeptVolumes {
	return loss.KeptVolumes{{ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.NewTime(day(created))},
		Spec: core.PersistentVolumeSpec{ClaimRef: &core.ObjectReference{Namespace: "shop", Name: "data", UID: "u"}}}}
}

func TestAdviceLeadsToTheNewestGoodData(t *testing.T) {
	fromDay := func(n int) string { return "--point " + idOf(n) + " --from replica" }
	byBastide := retainedSince("a", 0)
	reclaim.SetRetain(&byBastide[0])

	for name, c := range map[string]struct {
		points                 string
		retained               loss.KeptVolumes
		last, ofClaim          loss.LastRestore
		successor, noNamespace bool
		want                   string // the end of the command; empty if there is no problem
	}{
		"retained":                      {points: "a", retained: retainedSince("a", 0), want: "--claim data --volume a"},
		"retained beside an empty one":  {points: "a b", retained: retainedSince("a", 0), successor: true, want: "--volume a"},
		"retained without a namespace":  {points: "a", retained: retainedSince("a", 0), noNamespace: true, want: "--namespace shop"},
		"retained after a restore":      {points: "a", retained: retainedSince(restored, 2), want: "--volume " + restored},
		"and without a namespace":       {points: "a", retained: retainedSince(restored, 2), noNamespace: true, want: "--volume " + restored},
		"retained between two points":   {points: "a b", retained: retainedSince(restored, 1), successor: true, want: "--volume " + restored},
		"retained without any point":    {retained: retainedSince("a", 0), want: "--volume a"},
		"retained by bastide":           {points: "b", retained: byBastide, successor: true, want: "--volume a"},
		"an archive is no loss":         {retained: retainedSince("a", 0), successor: true},
		"an archive is no cure":         {points: "b", retained: retainedSince("a", 0), want: fromDay(1)},
		"an empty successor is no cure": {points: "a b", retained: retainedSince("b", 2), want: fromDay(1)},
		"an undo point is no cure":      {points: "a undo:" + restored, want: fromDay(1)},
		"even if it is the only one":    {points: "undo:a", want: "backup list ENV"},
		"an abandoned point is no cure": {points: "a a undo:a", last: loss.LastRestore{Point: idOf(1), At: day(3)}, want: fromDay(1)},
		"also after a claim's restore":  {points: "a a", ofClaim: loss.LastRestore{Point: idOf(1), At: day(3)}, want: fromDay(1)},
		"a point after the restore":     {points: "a undo:a a", last: loss.LastRestore{Point: idOf(1), At: day(2)}, want: fromDay(3)},
		"the restore was undone":        {points: "a undo:a undo:a", last: loss.LastRestore{Point: idOf(2), At: day(3)}, want: fromDay(2)},
	} {
		restores := loss.Restores{Cluster: c.last, Notes: map[string]string{"shop.restored.bastide/data": c.ofClaim.String()}}
		r := Report{deletedNamespaces: map[string]bool{"shop": c.noNamespace}}
		r.Kept = c.retained
		r.Now = loss.Present{Restored: restores, Wants: func(loss.Subject) bool { return true }}
		r.Copies = dailyCopies(c.points)
		var claims []core.PersistentVolumeClaim
		if c.successor {
			claims = []core.PersistentVolumeClaim{{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data"}}}
			r.Now.Claims = map[loss.Subject]loss.Claim{{Namespace: "shop", Name: "data"}: {Volume: "b", VolumeID: "b", Since: day(2)}}
		}
		r.Losses = loss.Find(r.Lineage(claims), r.Now)

		have := ""
		for _, p := range r.Problems() {
			have += p.Advice.Command.String()
		}
		if !strings.HasSuffix(have, c.want) || (c.want == "" && have != "") {
			t.Errorf("%s: the advice is %q, want %q", name, have, c.want)
		}
	}
}
