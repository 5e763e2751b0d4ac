package deleted

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/expiry"
	"bastide/internal/estate"
	"bastide/internal/kube/reclaim"
	"bastide/internal/scaleway"
)

const (
	day         = 24 * time.Hour
	provisioned = "pvc-00000000-0000-4000-8000-"
)

var now = time.Date(2027, 1, 20, 9, 0, 0, 0, time.UTC)

// dated returns a volume of 1 GiB with the marks that maintain stores.
func dated(name string, lived, waited time.Duration) core.PersistentVolume {
	var v core.PersistentVolume
	v.Name = provisioned + name
	v.CreationTimestamp = metav1.NewTime(now.Add(-lived - waited))
	v.Annotations = map[string]string{"bastide/deleted-claim": "uid", "bastide/keep-for": "168h0m0s",
		"bastide/kept-since": now.Add(-waited).Format(time.RFC3339), "bastide/tenant-storage": "2147483648"}
	v.Spec.ClaimRef = &core.ObjectReference{Namespace: "shop", Name: "data", UID: "uid"}
	v.Spec.CSI = &core.CSIPersistentVolumeSource{Driver: "csi.scaleway.com", VolumeHandle: "fr-par-1/" + name}
	v.Spec.Capacity = core.ResourceList{core.ResourceStorage: resource.MustParse("1Gi")}
	v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimRetain
	v.Status.Phase = core.VolumeReleased
	return v
}

type world struct {
	expiry.Rule
	volumes []core.PersistentVolume
	use     scaleway.VolumeUse
	unread  error
}

func newWorld(volumes ...core.PersistentVolume) *world {
	w := &world{volumes: volumes, use: scaleway.VolumeUse{Idle: true}}
	w.Rule = expiry.Rule{Settings: reclaim.Settings{Period: 7 * day}, Now: now, Needed: map[string]bool{}}
	return w
}

func (w *world) useOf(context.Context, string) (scaleway.VolumeUse, error) { return w.use, w.unread }

// deleted names the volumes that a round would delete.
func (w *world) deleted(t *testing.T) (names []string) {
	k := keeper{Rule: w.Rule, useOf: w.useOf}
	changes, err := k.planExpiry(t.Context(), w.volumes)
	if !errors.Is(err, w.unread) {
		t.Errorf("the error is %v", err)
	}

	for _, c := range changes {
		if c.deletes {
			names = append(names, strings.TrimPrefix(c.Name, provisioned))
		}
	}
	return names
}

func TestOnlyAnUnwantedVolumeExpires(t *testing.T) {
	if len(newWorld(dated("old", 30*day, 8*day)).deleted(t)) != 1 {
		t.Error("an unwanted volume stays after eight days")
	}

	for name, change := range map[string]func(*world){
		"retained":              func(w *world) { w.volumes[0].Annotations = nil },
		"kept forever":          func(w *world) { w.volumes[0].Annotations["bastide/keep-for"] = "forever" },
		"not dated":             func(w *world) { w.volumes[0].Annotations["bastide/kept-since"] = "" },
		"needed by an undo":     func(w *world) { w.volumes[0].Annotations["bastide/replaced"] = "Delete" },
		"of a later claim":      func(w *world) { w.volumes[0].Spec.ClaimRef.UID = "other" },
		"bound":                 func(w *world) { w.volumes[0].Status.Phase = core.VolumeBound },
		"reported as lost":      func(w *world) { w.Needed[provisioned+"old"] = true },
		"needed until now":      func(w *world) { w.volumes[0].Annotations["bastide/kept-since"] += ",needed" },
		"attached":              func(w *world) { w.use.Idle = false },
		"used after its mark":   func(w *world) { w.use.Detached = now.Add(-day) },
		"under a longer period": func(w *world) { w.Period = 9 * day },
		"named twice":           func(w *world) { w.volumes = append(w.volumes, core.PersistentVolume{Spec: w.volumes[0].Spec}) },
		"unread": func(w *world) {
			w.use = scaleway.VolumeUse{}
			w.unread = errors.New("no answer")
		},
		"six days old, under a shorter period": func(w *world) {
			w.Now = now.Add(-2 * day)
			w.Period = day
		},
	} {
		w := newWorld(dated("old", 30*day, 8*day))
		change(w)
		if len(w.deleted(t)) > 0 {
			t.Errorf("a volume is deleted that is %s", name)
		}
	}
}

func TestShortLivedVolumesDisplaceNoOthers(t *testing.T) {
	w := newWorld(dated("old", 30*day, day), dated("wanted", 0, 0), dated("restored", 0, 0))
	w.volumes[2].Name = "pvc-00000000-0000-5000-8000-000000000000"
	w.Needed[provisioned+"wanted"] = true
	var want []string
	for n := range 200 {
		w.volumes = append(w.volumes, dated(fmt.Sprint(n), time.Duration(n+1)*time.Minute, 6*time.Hour))
		want = append(want, fmt.Sprint(n))
	}

	if have := w.deleted(t); fmt.Sprint(have) != fmt.Sprint(want[:190]) {
		t.Errorf("deleted: %v", have)
	}
}

func TestATenantsVolumesFitItsQuota(t *testing.T) {
	w := newWorld(dated("wanted", 2*day, 0), dated("younger", 3*day, 0), dated("older", 4*day, 0))
	w.Needed[provisioned+"wanted"] = true
	tenants := &estate.Tenants{Namespaces: []estate.Tenant{{Name: "shop"}},
		Quota: &estate.Quota{Storage: map[string]estate.Size{"scw-bssd": estate.GiB}}} // lower than in the marks
	w.Tenants = tenants.StorageQuotas()

	if have := fmt.Sprint(w.deleted(t)); have != "[younger]" {
		t.Errorf("deleted: %v", have)
	}

	old := w.Settings
	for _, applied := range []map[string]int64{{"shop": 3 << 30}, {"shop": 0}, nil} {
		w.Settings = old.Or(reclaim.Settings{Tenants: applied})
		if have := w.deleted(t); have != nil {
			t.Errorf("an old checkout deletes %v under the quotas %v", have, applied)
		}
	}
}

func TestTheLimitLeavesTimeToReact(t *testing.T) {
	batch := func(prefix string, count int, lived, waited time.Duration) (all []core.PersistentVolume) {
		for n := range count {
			all = append(all, dated(fmt.Sprint(prefix, n), lived+time.Duration(n)*time.Second, waited))
		}
		return all
	}
	onceNeeded := batch("once", 51, 0, day)
	for _, v := range onceNeeded {
		v.Annotations["bastide/kept-since"] += ",was-needed"
	}

	for name, c := range map[string]struct {
		volumes []core.PersistentVolume
		want    string
	}{
		"twelve, within six hours":   {batch("a", 12, time.Hour, 359*time.Minute), "[]"},
		"twelve, after six hours":    {batch("a", 12, time.Hour, 6*time.Hour), "[a0 a1]"},
		"displaced by new ones":      {append(batch("a", 10, time.Hour, time.Hour), dated("old", 0, day)), "[]"},
		"displaced six hours ago":    {append(batch("a", 10, time.Hour, 6*time.Hour), dated("old", 0, day)), "[old]"},
		"claims have missed them":    {append(batch("a", 10, time.Hour, day), onceNeeded...), "[once0]"},
		"more than the quota allows": {batch("a", 52, time.Hour, 0), "[a0 a1]"},
	} {
		if have := fmt.Sprint(newWorld(c.volumes...).deleted(t)); have != c.want {
			t.Errorf("%s: deleted %s, want %s", name, have, c.want)
		}
	}
}

func TestThePeriodStartsWhenTheNeedIsKnownToBeOver(t *testing.T) {
	for name, c := range map[string]struct {
		needed, unknown bool
		detached        time.Time
		want            string
	}{
		"over":       {want: "no longer needed"},
		"needed":     {needed: true},
		"not known":  {unknown: true},
		"used again": {detached: now.Add(-day), want: "used again"},
	} {
		w := newWorld(dated("old", 30*day, 8*day))
		w.volumes[0].Annotations["bastide/kept-since"] += ",needed"
		w.Needed[provisioned+"old"] = c.needed
		w.use.Detached = c.detached

		k := keeper{Rule: w.Rule, needsUnknown: c.unknown, useOf: w.useOf}
		have, err := k.planMark(t.Context(), reclaim.WaitingIn(w.volumes)[0])
		if err != nil || (have.apply == nil) != (c.want == "") || !strings.Contains(have.why, c.want) {
			t.Errorf("%s: the change is %q (%v), want %q", name, have.why, err, c.want)
		}
	}
}
