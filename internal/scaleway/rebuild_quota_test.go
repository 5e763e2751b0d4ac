package scaleway_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/sim/api"
	"bastide/internal/sim/clock"
)

const successorProject = "33333333-3333-4333-8333-333333333333"

// rebuildWorld has an estate with two workers and 190 GB in Paris, a quota of three workers, and a file for another place.
type rebuildWorld struct {
	*world
	lost preflight.LostEstate
}

// newRebuildWorld gives each project its own organization if none is named.
func newRebuildWorld(t *testing.T, organization, toProject, toZone string) *rebuildWorld {
	t.Parallel()
	w := newWorldIn(t, publicEstate(2), api.New(api.Options{Clock: clock.New(speed), Organization: organization}), speed)
	w.mustUp()
	w.seed(api.Seed{Projects: []api.SeedProject{{ID: successorProject}}, Quotas: quotas{"PLAY2-MICRO": 3},
		Snapshots: []api.SeedSnapshot{{Project: toProject, Name: w.estate.Talos.Snapshot, Zone: toZone, SizeBytes: 10e9}}})
	w.estate.Scaleway = estate.Scaleway{Project: toProject, Region: estate.RegionOf(toZone), Zones: []string{toZone}}
	return &rebuildWorld{w, preflight.LostEstate{Project: project, Home: zone}}
}

func (w *rebuildWorld) rebuilder() *scaleway.Cloud {
	c := w.cloud()
	c.Rebuilds = true
	return c
}

// want is like wantProblems. It returns the advice.
func (w *rebuildWorld) want(want ...string) (do string) {
	w.Helper()
	c := w.rebuilder()
	_, p, live, err := w.plan(w.Context(), c)
	w.did(err)
	in := preflight.Input{Estate: w.estate, Plan: p, Live: live, Cloud: c}
	claims := slices.Clone(w.lost.Claims)
	for i := range claims {
		claims[i].Zone = w.estate.Home()
	}
	u := w.lost.Usage(w.Context(), in)
	found := preflight.RebuildFits(w.Context(), in, claims, u)
	if !slices.EqualFunc(found, want, func(p preflight.Precondition, want string) bool {
		how, text, _ := strings.Cut(want, ": ")
		do += p.Advice.Text
		return p.Blocks == (how == "blocks") && strings.Contains(p.Why, text) && (p.Blocks || u.Doubt != "")
	}) {
		w.Fatalf("got: %s\n%s\nwant %q", u.Doubt, strings.Join(found.Warnings(true), "\n"), want)
	}
	return do
}

const (
	besideTwo    = "the rebuild creates 2 Instances of the type PLAY2-MICRO, while 2 are in use at the lost estate's place and 0 elsewhere"
	countedTwo   = "blocks: " + besideTwo
	estimatedTwo = "warns: by an estimate, " + besideTwo
)

func TestRebuildQuotaCountsAnEstateThatAnswers(t *testing.T) {
	w := newRebuildWorld(t, project, project, "nl-ams-1")
	w.want(countedTwo)
	w.lost = preflight.LostEstate{} // as with a snapshot of etcd
	w.want(countedTwo)
	w.seed(api.Seed{Quotas: quotas{"nl-ams-1/PLAY2-MICRO": 2, "block-storage": 380, "addresses": 10}})
	w.want()
	w.loadScript(`http: [{path: "~/fr-par-2/", status: 400}]`) // what has answered is not estimated too
	w.want()
	w.loadScript(`http: []`)
	w.seed(api.Seed{Quotas: quotas{"block-storage": 379, "addresses": 9}})
	w.want("blocks: 190 GB of volumes, while 190 are", "blocks: 5 public addresses of Instances, while 5 are")

	successor := w.estate
	w.estate = publicEstate(2)
	w.did(w.destroy(t.Context(), w.cloud()))
	w.estate = successor
	w.lost = preflight.LostEstate{Project: project, Home: zone}
	w.want()
}

func TestRebuildQuotaEstimatesASilentEstate(t *testing.T) {
	w := newRebuildWorld(t, project, project, "nl-ams-1")
	w.loadScript(`http: [{path: "~/(zones|regions)/fr-par", hang: true}]`)
	w.seed(api.Seed{Quotas: quotas{"block-storage": 399}})
	w.lost.Claims = []preflight.Storage{{Zone: zone, Size: 10 * estate.GB, Volumes: 1}}
	w.want("warns: 200 GB of volumes, while 200 are", estimatedTwo)

	w.loadScript(`http: [{path: "~/(zones|regions)/fr-par", status: 400}]`) // this fails without a wait
	w.lost = preflight.LostEstate{Types: map[string]string{"staging-system-1": "PLAY2-MICRO", "staging-system-2": "PLAY2-MICRO"}}
	other := regexp.MustCompile(`has room for (\S+) in nl-ams-1`).FindStringSubmatch(w.want(estimatedTwo))
	if other == nil {
		t.Fatal("the advice names no other type")
	}
	w.estate.Pools[0].Type = other[1]
	w.seed(api.Seed{Quotas: quotas{other[1]: 2}})
	w.want()
	w.did(w.up(t.Context(), w.rebuilder()))
}

func TestRebuildQuotaCountsItsOwnPurchasesOnce(t *testing.T) {
	w := newRebuildWorld(t, project, project, "nl-ams-1")
	wantError(t, w.up(t.Context(), w.rebuilder()), outcome.Failed, "higher quota, choose another type in the file")
	w.want("blocks: creates 1 Instances of the type PLAY2-MICRO, while 2 are in use at the lost estate's place and 1 elsewhere")
	w.seed(api.Seed{Quotas: quotas{"PLAY2-MICRO": 4, "block-storage": 380, "addresses": 10}})
	w.want()
	w.did(w.up(t.Context(), w.rebuilder()))
}

func TestRebuildQuotaCountsAnotherProject(t *testing.T) {
	w := newRebuildWorld(t, project, successorProject, zone)
	w.want(countedTwo)
}

func TestRebuildQuotaLeavesOutAnotherOrganization(t *testing.T) {
	w := newRebuildWorld(t, "", successorProject, zone)
	w.want()
}

func TestRebuildQuotaAndRestoreQuotaAreKnownBeforehand(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(2))
	w.mustUp()
	g := must(blueprint.Build(w.estate, nil, nil))(t)
	read := func(q quotas) preflight.Headroom {
		w.seed(api.Seed{Quotas: q})
		claims := []preflight.Storage{{Zone: zone, Size: 10 * estate.GB, Volumes: 1}}
		return must(preflight.ReadHeadroom(t.Context(), w.cloud(), w.estate, g, claims))(t)
	}
	want := func(f preflight.Fit, exceeded int, checked bool) {
		t.Helper()
		if len(f.Exceeded) != exceeded || (f.Unchecked == "") != checked {
			t.Errorf("%+v", f)
		}
	}
	want(read(quotas{"block-storage": 199}).Restore(), 1, true)
	want(read(quotas{"block-storage": 200}).Restore(), 0, true)
	want(read(quotas{"block-storage": 379, "PLAY2-MICRO": 3}).Rebuild(), 2, true)
	want(read(quotas{"block-storage": 380, "PLAY2-MICRO": 4}).Rebuild(), 0, true)
	if f := read(quotas{"PLAY2-MICRO": 0, "pl-waw-1/PLAY2-MICRO": 2}).Rebuild(); !slices.Equal(f.OnlyIn, []string{"pl-waw-1"}) {
		t.Errorf("with a quota for each zone: %+v", f)
	}
	w.loadScript(`http: [{path: "~/nl-ams-2/", status: 400}]`)
	want(read(nil).Restore(), 0, false)
	w.loadScript(`http: []`)
	w.seed(api.Seed{Permissions: &api.Credential{Deny: []string{"OrganizationReadOnly"}}})
	want(read(nil).Rebuild(), 0, false)
}
