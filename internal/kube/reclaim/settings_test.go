package reclaim

import (
	"testing"
	"time"

	core "k8s.io/api/core/v1"
)

type tenants = map[string]int64

func TestReadSettings(t *testing.T) {
	for name, c := range map[string]struct {
		annotations map[string]string
		want        Settings
	}{
		"no admission policy": {nil, Settings{}},
		"a period": {map[string]string{periodAnnotation: "24h"},
			Settings{Period: day, Tenants: tenants{}}},
		"a broken period": {map[string]string{periodAnnotation: "long"},
			Settings{Period: time.Hour, Tenants: tenants{}}},
		"a tenant": {map[string]string{"tenant-storage.bastide/shop": "50"},
			Settings{Period: time.Hour, Tenants: tenants{"shop": 50}}},
		"a broken quota": {map[string]string{"tenant-storage.bastide/shop": "much"},
			Settings{Period: time.Hour, Tenants: tenants{"shop": 0}}},
	} {
		f := newAPI(t)
		if c.annotations != nil {
			f.applyPolicy(c.annotations)
		}

		got, err := ReadSettings(t.Context(), f.client)

		noError(t, err)
		expect(t, name, got, c.want)
	}
}

func TestOrKeepsWhatEitherKeeps(t *testing.T) {
	a := Settings{Period: time.Hour, Tenants: tenants{"limited": 9, "unlimited": 0, "only-a": 5}}
	b := Settings{Period: day, Tenants: tenants{"limited": 7, "unlimited": 3}}

	expect(t, "a or b", a.Or(b), Settings{Period: day, Tenants: tenants{"limited": 9, "unlimited": 0, "only-a": 0}})
	expect(t, "b or a", b.Or(a), Settings{Period: day, Tenants: tenants{"limited": 9, "unlimited": 0, "only-a": 0}})
}

func TestHolds(t *testing.T) {
	for name, c := range map[string]struct {
		settings Settings
		volume   *core.PersistentVolume
		want     bool
	}{
		"outside the tenants": {Settings{Period: day, Tenants: tenants{"other": 1}}, volume(), true},
		"of a tenant":         {Settings{Period: day, Tenants: tenants{"shop": 0}}, volume(), false},
		"no admission policy": {Settings{}, volume(), false},
		"another driver":      {Settings{Period: day}, volume(otherDriver), false},
		"retained":            {Settings{Period: day}, volume(retained), false},
	} {
		expect(t, name, c.settings.KeepsWaiting(Binding{*claim(), *c.volume}), c.want)
	}
}
