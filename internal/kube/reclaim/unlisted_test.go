package reclaim

import (
	"net/http"
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

func sized(bytes int64) trait {
	return func(v *core.PersistentVolume) {
		v.Spec.Capacity = core.ResourceList{core.ResourceStorage: *resource.NewQuantity(bytes, resource.BinarySI)}
	}
}

func TestReadSettingsFindsTenantsByTheirLabel(t *testing.T) {
	f := newAPI(t)
	f.applyPolicy(map[string]string{periodAnnotation: "24h", quotaAnnotation: "50"})
	label := map[string]string{estate.TenantLabel: ""}
	for _, n := range []metav1.ObjectMeta{{Name: "shop", Labels: label}, {Name: "own"},
		{Name: "leaving", Labels: label, DeletionTimestamp: &metav1.Time{Time: start}}} {
		f.put("/api/v1/namespaces", &core.Namespace{ObjectMeta: n})
	}

	got, err := ReadSettings(t.Context(), f.client)

	noError(t, err)
	expect(t, "settings", got.Unlisted, Unlisted{50, Namespaces{"shop": true, "own": false}})
	expect(t, "certain to wait", got.KeepsWaiting(Binding{*claim(), *volume()}), false)

	f.failures["GET /api/v1/namespaces"] = http.StatusForbidden
	got, err = ReadSettings(t.Context(), f.client)
	expect(t, "unread namespaces fail", err != nil && got.Period == 0, true)
}

func TestTheQuotaOfAnUnlistedTenant(t *testing.T) {
	labelled := Namespaces{"shop": true}
	unlabelled := Namespaces{"shop": false}
	gone := Namespaces{}
	datedWith := func(quota string) Waiting { return waiting(marked, keptSince(date), withQuota(quota)) }

	for name, c := range map[string]struct {
		volume     Waiting
		namespaces Namespaces
		want       int64
	}{
		"labelled":                         {waiting(sized(50)), labelled, 50},
		"labelled, dated":                  {datedWith("10"), labelled, 50},
		"dated before it had a limit":      {datedWith("0"), labelled, 0},
		"larger than the quota":            {waiting(sized(51)), labelled, 0},
		"no tenant":                        {waiting(), unlabelled, 0},
		"no longer a tenant":               {datedWith("50"), unlabelled, 0},
		"dated before its namespace went":  {datedWith("50"), gone, 50},
		"dated under a higher quota, gone": {datedWith("90"), gone, 90},
		"deleted with its namespace":       {waiting(withQuota("50")), gone, 0},
		"dated after its namespace went":   {datedWith("0"), gone, 0},
		"unread namespaces":                {datedWith("50"), nil, 0},
	} {
		expect(t, name, c.volume.Quota(Settings{Unlisted: Unlisted{50, c.namespaces}}), c.want)
	}

	listed := Settings{Tenants: tenants{"shop": 0}, Unlisted: Unlisted{50, labelled}}
	expect(t, "listed without a quota", waiting().Quota(listed), 0)
}

func TestDateRecordsTheQuotaOfAnUnlistedTenant(t *testing.T) {
	for want, namespaces := range map[string]Namespaces{"50": {"shop": true}, "0": {}} {
		f := newAPI(t)
		f.put("/api/v1/persistentvolumes", volume(onHold))

		noError(t, waiting().Date(t.Context(), f.client, start, Settings{Unlisted: Unlisted{50, namespaces}}))

		expect(t, "quota", f.stored("pv").Annotations[quotaAnnotation], want)
	}
}

func TestAnOldFileLowersNoQuotaOfATenant(t *testing.T) {
	labelled := Namespaces{"shop": true}
	file := Settings{Unlisted: Unlisted{Quota: 50}}

	for name, c := range map[string]struct {
		applied Settings
		want    int64
	}{
		"the same":     {Settings{Unlisted: Unlisted{50, labelled}}, 50},
		"raised":       {Settings{Unlisted: Unlisted{90, labelled}}, 90},
		"removed":      {Settings{}, 0},
		"listed since": {Settings{Tenants: tenants{"shop": 90}, Unlisted: Unlisted{50, labelled}}, 0},
	} {
		expect(t, name, waiting().Quota(file.Or(c.applied)), c.want)
	}
}
