package addons

import (
	"errors"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAReadingForNodesLeavesOutOnlyTheUnreadableApplication(t *testing.T) {
	l := partialLayer(t, siteSettings)
	l.Partial, l.ForNodes = nil, &Partial{}
	l.Estate.Addons.Charts = []estate.Chart{{Name: "shop", Namespace: "shop", Path: "lost"}}

	wantLeftOut(t, l, "shop")
}

func TestAMistakeOfABuiltInAddOnIsNotOneOfApplications(t *testing.T) {
	e := partialLayer(t, "").Estate
	site := &mistake{"site", errors.New("a typo")}
	storage := &mistake{estate.StorageName, errors.New("a typo")}

	for err, want := range map[error]bool{
		errors.Join(errors.Join(site)): true,
		errors.Join(site, storage):     false,
		errors.New("no answer"):        false,
	} {
		if have := OnlyOfApplications(e, err); have != want {
			t.Errorf("%q is only of applications: %t", err, have)
		}
	}
}

func TestAnAddOnDependsOnWhatItUses(t *testing.T) {
	const site = `{apiVersion: v1, kind: Pod, metadata: {name: site},
  spec: {containers: [{name: site, image: site, envFrom: [{secretRef: {name: login}}]}]}}`

	for base, want := range map[string]bool{
		"{apiVersion: v1, kind: Secret, metadata: {name: login}}":                    true,
		"{apiVersion: v1, kind: Secret, metadata: {name: other}}":                    false,
		"{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: other}}":  false,
		"{apiVersion: v1, kind: ResourceQuota, metadata: {name: all}}":               true,
		"{apiVersion: v1, kind: ResourceQuota, metadata: {name: all, namespace: b}}": false,
	} {
		e := estateWith(t, map[string]string{"site.yaml": site, "base.yaml": base})
		e.Addons.Manifests = []estate.Manifests{
			{Name: "site", Files: []string{"site.yaml"}}, {Name: "base", Files: []string{"base.yaml"}},
		}
		l := &Layer{Estate: e}
		if _, err := l.Observe(t.Context(), &blueprint.Graph{}, plan.Live{}); err != nil || l.Wanted.Unread != nil {
			t.Fatal(err, l.Wanted.Unread)
		}

		if have := l.DependsOn("site", "base"); have != want {
			t.Errorf("site depends on %s: %t", base, have)
		}
	}
}
