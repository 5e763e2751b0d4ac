package lossreport

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
)

func TestOneCommandRestoresTheClaimsOfANamespace(t *testing.T) {
	copied := store.PointCopy{Point: store.Point{ID: "P", Taken: time.Now()}}
	for _, name := range []string{"a", "b"} {
		v := store.PointVolume{Namespace: "shop", Claim: name, Volume: name, VolumeID: name}
		copied.Volumes = append(copied.Volumes, v)
		copied.Parts = append(copied.Parts, store.CopyPart{Name: store.VolumePart(v)})
	}
	a := loss.Subject{Namespace: "shop", Name: "a"}
	b := loss.Subject{Namespace: "shop", Name: "b"}
	for want, claims := range map[string]map[loss.Subject]loss.Claim{
		"--namespace shop":                     nil,
		"--namespace shop --claim a --claim b": {a: {}},
		"--namespace shop --claim b":           {a: {Volume: "a"}, b: {Volume: "b", Dead: true}},
	} {
		r := Report{Locator: source.Locator{Catalog: source.Catalog{Copies: []store.PointCopy{copied}},
			Now: loss.Present{Claims: claims, Wants: func(loss.Subject) bool { return true }}}}
		r.Losses = loss.Find(r.Records(), r.Now)
		if len(r.Losses) == 0 {
			t.Errorf("%s: nothing is lost", want)
		}
		for _, p := range r.Problems() {
			if !strings.HasSuffix(p.Advice.Command.String(), want+" --point P --from replica") || p.Cause.Entry().Severity != problem.Critical {
				t.Errorf("%s: %s", want, p)
			}
		}
	}
}

func TestDataOnARetainedVolumeIsNotCalledLost(t *testing.T) {
	for want, kept := range map[string]loss.KeptVolumes{
		"the claim shop/data has lost its data":    nil,
		"the claim shop/data needs to be restored": retainedSince("a", 0),
	} {
		r := Report{Locator: source.Locator{Catalog: source.Catalog{Copies: dailyCopies("a")}, Kept: kept}}
		r.Now.Wants = func(loss.Subject) bool { return true }
		r.Losses = loss.Find(r.Records(), r.Now)

		all := r.Problems()
		if len(all) != 1 || all[0].What != want || all[0].Cause != problem.ClaimLost {
			t.Errorf("want %q, got %v", want, all)
		}
	}
}

func TestATenantsOwnDeletionIsNotCritical(t *testing.T) {
	for name, c := range map[string]struct {
		namespace string
		claim     loss.Claim
		want      problem.Severity
	}{
		"a tenant has recreated its claim":    {"acme", loss.Claim{}, problem.Warning},
		"Scaleway has lost a tenant's volume": {"acme", loss.Claim{Volume: "a", Dead: true}, problem.Critical},
		"another claim was recreated":         {"acme-admin", loss.Claim{}, problem.Critical},
	} {
		point := store.Point{ID: "P", Taken: time.Now(), Volumes: []store.PointVolume{{Namespace: c.namespace, Claim: "a", Volume: "a", VolumeID: "a"}}}
		r := Report{tenants: []string{"acme"}}
		r.Now.Claims = map[loss.Subject]loss.Claim{{Namespace: c.namespace, Name: "a"}: c.claim}
		r.Now.Wants = func(loss.Subject) bool { return true }
		r.Losses = loss.Find([]store.Point{point}, r.Now)

		if all := r.Problems(); len(all) != 1 || all[0].Severity() != c.want {
			t.Errorf("%s: want one problem that is %s: %v", name, c.want, all)
		}
	}
}
