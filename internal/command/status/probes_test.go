package status

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/backup/loss"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/vault"
	"bastide/internal/workload"
)

var errForbidden = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role allows it"))

// clusterAt lets the probes read from an API, for a file that needs all of them.
func (w world) clusterAt(connect func() (*kube.Client, error)) cluster {
	e := *w.Survey.Estate
	e.Maintenance.InCluster = true
	e.Edge.Hosts = []estate.EdgeHost{{Name: "app.example.org"}}

	v := &session.Survey{Estate: &e, Graph: w.Survey.Graph, Inventory: w.Survey.Inventory}
	return cluster{Survey: v, connect: connect, drainer: &workload.Drainer{Connect: connect},
		readClaims: func(context.Context, *session.Survey) loss.Reading {
			_, err := connect()
			return loss.Reading{Unread: err}
		}}
}

func TestEachProbeOfKubernetesReportsItsErrorAndIsRepeated(t *testing.T) {
	lost := errors.New("the connection was lost")
	for _, p := range Probes {
		if p.read == nil {
			continue
		}
		t.Run(p.Name, func(t *testing.T) {
			w := newWorld(t)
			early := &objects{failed: map[*Probe]error{p: errors.New("the first try")}}

			o := earlyOrNew(t.Context(), early, w.clusterAt(func() (*kube.Client, error) { return nil, lost }))
			if !errors.Is(o.failed[p], lost) {
				t.Fatalf("its error is %v, want that of the second try", o.failed[p])
			}

			w.takeObjects(t.Context(), objects{failed: map[*Probe]error{p: lost}})
			got := w.wantCauses("reading-failed")
			for _, cause := range problem.All() {
				if want := slices.Contains(p.Hides, cause); got.Gaps.HideAll(cause) != want {
					t.Errorf("it should hide %s: %t", cause, want)
				}
			}
		})
	}
}

func TestAHostStaysDownWhileAListingFails(t *testing.T) {
	for listing, want := range map[string]outcome.Code{
		"orders": outcome.Failed, "challenges": outcome.Failed, "clusterissuers": outcome.Failed,
		"certificates": outcome.Unknown, "endpointslices": outcome.Unknown, "services": outcome.Unknown,
		"httproutes": outcome.Unknown, "pods": outcome.Unknown,
	} {
		t.Run(listing, func(t *testing.T) {
			var watch Watch
			next := func(differs answers) string {
				return strings.Join(watch.Next(Reading{Status: worldWithSite(t, "", differs).judge(), At: time.Now()}), "\n")
			}
			next(nil)

			said := next(answers{listing: unavailable})
			if !strings.HasPrefix(said, "problem: could not check") || strings.Contains(said, "\n") {
				t.Errorf("watch should report only the failure:\n%s", said)
			}
			screen := printed(watch.Last.Status, false)
			if code := Code(watch.Last.Causes); code != want || strings.Contains(screen, "not fully checked") != (want == outcome.Unknown) {
				t.Errorf("exit code %d, want %d:\n%s", code, want, screen)
			}

			said = next(answers{"endpointslices": siteSlice(2, time.Hour, "{}")})
			if !strings.Contains(said, "solved: the application of app.example.org") || !strings.HasSuffix(said, "healthy") {
				t.Errorf("watch misses the recovery:\n%s", said)
			}
		})
	}
}

func TestWhatAReaderIsDeniedIsNoFailure(t *testing.T) {
	w := newWorld(t)
	w.Fail(hostsProbe, errForbidden)
	w.wantCauses("reading-failed")

	w.Survey.Reader = &vault.Credentials{}
	if got := w.wantCauses(); !slices.Contains(got.NotCompared, hostsProbe.Name) || !got.Gaps.HideAll(problem.HostUnserved) {
		t.Errorf("the hosts should be noted, and their alerts kept:\n%s", printed(got, false))
	}

	w.Fail(usageProbe, errors.New("EOF"))
	w.wantCauses("reading-failed")
}

func TestAnUnreadRecordOfHostsIsAFailureUnlessAReaderIsDenied(t *testing.T) {
	w := newWorld(t)
	w.Edge.MemoryUnread = outcome.CannotTell("could not read it", "", "").Because(minio.ErrorResponse{Code: "AccessDenied"})
	w.wantCauses("reading-failed")

	w.Survey.Reader = &vault.Credentials{}
	if got := w.wantCauses(); !slices.Contains(got.NotCompared, servedProbe.Name) {
		t.Errorf("the note is missing:\n%s", printed(got, false))
	}
}

func TestAFailedCheckOfClaimsStaysOpenWhileItsNodeIsSkipped(t *testing.T) {
	w := newWorld(t)
	w.usage.nodes = []*nodeUsage{{name: "a", bytesErr: errors.New("EOF")}}
	failed := w.wantCauses("reading-failed").Causes[0]

	w.usage.nodes = []*nodeUsage{{name: "a", skipped: true}}
	if !w.judge().Gaps.Hide(failed.Cause, failed.Subject) {
		t.Errorf("%s counts as solved", failed.Subject)
	}
}
