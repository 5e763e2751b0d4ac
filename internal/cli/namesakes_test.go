package cli_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

const (
	firstProject  = "11111111-1111-4111-8111-111111111111"
	secondProject = "22222222-2222-4222-8222-222222222222"
	secondSSHKey  = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbJ"
)

// asReleased gives a record the comment of format 4.
func asReleased(r *dnsRecord) { r.Comment = "bastide:estate=small" }

func (s site) wantUntouched(after string) {
	s.Helper()
	replica, err := s.session().Replica()
	s.must(err)
	copies, err := replica.List(s.Context())
	s.must(err)
	if changes := s.changes(); len(changes) > 0 || len(copies) != 1 || s.keyTrial()() {
		s.Fatalf("after %s, %s has the plan %q and %d bundles in the replica, or has lost its API key", after, s.bucket, changes, len(copies))
	}
}

// followDeletions makes the call of each command of scw in an output.
func (s *stage) followDeletions(output string) {
	s.Helper()
	for _, command := range regexp.MustCompile(`scw [^\n;|)]+`).FindAllString(output, -1) {
		words := strings.Fields(command)
		switch strings.Join(words[1:4], " ") {
		case "iam api-key delete":
			s.api("DELETE", "/iam/v1alpha1/api-keys/"+words[4], "")
		case "secret version delete":
			s.api("DELETE", "/secret-manager/v1beta1/regions/"+strings.TrimPrefix(words[6], "region=")+"/secrets/"+words[4]+
				"/versions/"+strings.TrimPrefix(words[5], "revision="), "")
		default:
			s.Fatalf("the test cannot follow %s", command)
		}
	}
}

func namesakes(t *testing.T, project, region, suffix string) (first, second site) {
	t.Helper()
	s := newStage(t)
	s.api("POST", "/sim/seed", `{"domains": [{"domain": "example.org", "project": "$P"}]}`)
	first = s.site("small-first", firstProject, "fr-par", "")
	second = s.site("small-second", project, region, suffix)
	application := s.application("small-storage", "BlockStorageFullAccess")
	first.storeKey(application)
	second.storeKey(application)
	first.up()
	// Only a rebuild may begin beside a namesake in the same project.
	s.create("/vpc/v2/regions/"+region+"/vpcs", `{"project_id": %q, "name": "small", "tags": ["bastide:estate=small", "bastide:step=vpc/small"]}`, project)
	return first, second
}

var otherPlaces = []struct{ name, project, region string }{
	{"another region", firstProject, "nl-ams"},
	{"another project", secondProject, "fr-par"},
}

func TestAnEstateLeavesItsNamesakeAlone(t *testing.T) {
	for _, place := range otherPlaces {
		t.Run(place.name, func(t *testing.T) {
			first, second := namesakes(t, place.project, place.region, "-test")
			first.editRecords(asReleased)
			first.wantUntouched("the update")
			second.edit("sshKeys: [", "sshKeys: ["+secondSSHKey+", ")
			second.up()
			first.wantUntouched("the other's up")
			first.up()
			second.wantUntouched("the other's up")
			if !slices.ContainsFunc(first.addressRecords(), func(r dnsRecord) bool {
				return r.Name == "www" && strings.HasSuffix(r.Comment, " bastide:place="+firstProject+"/fr-par")
			}) {
				t.Errorf("up has not marked the record: %v", first.addressRecords())
			}

			second.edit("edge: www-test", "edge: www")
			if changes := second.changes(); !slices.Contains(changes, "refuse dns-record/www.example.org") {
				t.Errorf("a file with the other's record has the plan %q", changes)
			}
			rejected := second.keyTrial()
			first.edit("sshKeys: [", "sshKeys: ["+secondSSHKey+", ") // a key that the other estate has registered
			first.up()
			second.followDeletions(second.want(outcome.Done, "", "destroy", second.Env, "--no-last-snapshot", "--confirm", "small",
				"--delete-data", strings.Join(blueprint.DataClasses, ",")))
			first.wantUntouched("the other's destroy")
			if records := first.addressRecords(); len(records) != 2 || !rejected() {
				t.Errorf("the destroyed estate keeps its API key, or records: %v", records)
			}
		})
	}
}

func TestARebuildTakesTheRecordsAndRetiresTheOldEstate(t *testing.T) {
	for _, place := range otherPlaces {
		t.Run(place.name, func(t *testing.T) {
			old, next := namesakes(t, place.project, place.region, "")
			old.must(old.store().Protect(t.Context(), true))
			next.edit("name: small\n", "name: small\nprotected: true\n")
			retire := func(code outcome.Code, says string, more ...string) string {
				t.Helper()
				args := []string{"destroy", next.Env, "--no-last-snapshot", "--retire", old.bucket}
				if place.project != firstProject {
					args = append(args, "--old-project", firstProject, "--old-zone", "fr-par-1")
				}
				return next.want(code, says, append(args, more...)...)
			}
			next.must(next.store().SetIntent(t.Context(), store.Intent{Snapshot: "x", Token: "t", Point: store.PointRestore{Run: "a", Rebuild: old.bucket}}))
			next.up()
			retire(outcome.Refused, "no finished rebuild", "--unprotect", "--confirm", "small")
			next.must(next.store().SetIntent(t.Context(), store.Intent{}))
			if changes := old.changes(); !slices.Equal(changes, []string{"refuse dns-record/k8s.example.org", "refuse dns-record/www.example.org"}) {
				t.Errorf("the old file has the plan %q", changes)
			}

			old.want(outcome.Refused, "is newer than", "destroy", old.Env, "--retire", next.bucket, "--old-project", next.project,
				"--old-zone", next.place+"-1", "--confirm", "small")
			next.editRecords(asReleased) // as after a rebuild by that release
			retire(outcome.Refused, "add --unprotect", "--confirm", "small")
			retire(outcome.Refused, "--confirm", "--unprotect", "--yes")
			retire(outcome.Refused, "needs its bucket", "--retire", "", "--confirm", "small")
			retire(outcome.Refused, "has no bucket small-frist", "--retire", "small-frist", "--confirm", "small")
			retire(outcome.Refused, "the file of the rebuilt estate", "--retire", next.bucket, "--confirm", "small")
			retire(outcome.Refused, "the file of the rebuilt estate", "--old-project", next.project, "--old-zone", next.place+"-2", "--confirm", "small")
			saved := "last-snapshot-retired-small-first-" + time.Now().Add(time.Second).UTC().Format("20060102T150405Z") + ".snap.zst.age"
			next.must(os.WriteFile(filepath.Join(next.Env, saved), nil, 0o600)) // as after a kill
			out := retire(outcome.Done, "an earlier run has saved", "--no-last-snapshot=false", "--unprotect", "--confirm", "small")
			next.followDeletions(out)
			rest := regexp.MustCompile(`destroy \S+ --retire [^\n;]+? --delete-data store`).FindString(out)
			next.want(outcome.Done, "the old small in fr-par", append(strings.Fields(rest), "--confirm", "small")...)
			next.wantUntouched("the retirement")
			if servers := old.api("GET", "/instance/v1/zones/fr-par-1/servers?project="+firstProject, ""); strings.Contains(servers, "small-cp-1") {
				t.Error("the old server is left")
			}
		})
	}
}

func TestAnAddressGoesOnlyByNameAndNeverFromAProtectedEstate(t *testing.T) {
	s, _ := namesakes(t, secondProject, "fr-par", "")
	s.edit(", edgeAddress: reserved}\ndns: {zone: example.org, api: k8s, edge: www}", "}")
	want := []string{"delete dns-record/k8s.example.org", "delete dns-record/www.example.org"}
	for range 20 { // the ID of a plan depends on this order
		if have := s.changes(); !slices.Equal(have, want) {
			t.Fatalf("the plan is %q", have)
		}
	}
	s.editRecords(func(r *dnsRecord) { r.Data = "192.0.2.1" })
	if have := s.changes(); len(have) > 0 {
		t.Errorf("with records that a person has pointed elsewhere, the plan is %q", have)
	}
	_, p := s.cloudPlan(s.session(), blueprint.DataAddresses)
	if have := s.changes(blueprint.DataAddresses); !slices.Equal(have, append(want, "delete edge-ip/small-edge")) || len(p.DeletedData()) != 1 {
		t.Errorf("with the class, the plan is %q, and asks for the name because of %q", have, p.DeletedData())
	}
	s.must(s.store().Protect(t.Context(), true))
	s.want(outcome.Refused, "is protected", "up", s.Env, "--delete-data", "addresses", "--confirm", "small")

	// A silent region may have a namesake, which would need the SSH key.
	s.edit("name: small\n", "name: small\nprotected: false\n")
	s.faults("- {path: /instance/v1/zones/nl-ams-1/**, status: 400}\n")
	s.want(outcome.Done, "nl-ams-1 did not answer", "destroy", s.Env, "--yes", "--no-last-snapshot")
	if keys := s.api("GET", "/iam/v1alpha1/ssh-keys?project_id="+firstProject, ""); !strings.Contains(keys, "small-bastide-") {
		t.Error("the SSH key is gone")
	}
}
