package maintain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
)

// roundWith plays an admin's round in which these probes fail, and the others find these problems.
func (s *site) roundWith(t *testing.T, found []problem.Problem, failing ...*status.Probe) round.Result {
	return runTasks(t.Context(), roundOf(s.estate), func(_ context.Context, r *round.Round) error {
		r.Origins.Role = alert.Admin
		st := s.status(alert.Admin)
		st.Deleted = found
		for _, p := range failing {
			st.Fail(p, errors.New("503"))
		}
		judge(r, st, lockReading{}, func() lockReading { return lockReading{} })
		return nil
	}, nil)
}

func TestAFailedReadingSolvesNothingThatDependsOnIt(t *testing.T) {
	s := newSite(t)
	for _, probe := range status.Probes {
		t.Run(probe.Name, func(t *testing.T) {
			found := []problem.Problem{{Cause: problem.Leftover, Subject: "unrelated"}}
			for _, cause := range probe.Hides {
				found = append(found, problem.Problem{Cause: cause, Subject: cause.String()})
			}
			broken := s.roundWith(t, found)
			blind := s.roundWith(t, nil, probe)
			fixed := s.roundWith(t, nil)

			if code := status.Code(blind.Status.Causes); blind.Status.Healthy || code != outcome.Unknown || blind.Code() != code {
				t.Errorf("status exits with %d, and maintain with %d: %s", code, blind.Code(), blind)
			}

			var watch status.Watch
			watch.Next(status.Reading{Status: broken.Status, At: saturday})
			said := watch.Next(status.Reading{Status: blind.Status, At: saturday})
			if want := []string{"solved: unrelated", "problem: could not check " + probe.Name}; !slices.EqualFunc(said, want, strings.HasPrefix) {
				t.Errorf("watch says %q, want %q", said, want)
			}

			for _, open := range alertsOf(broken, strings.Clone) {
				if sees(blind, open) != (open.Subject == "unrelated") || !sees(fixed, open) {
					t.Errorf("%s ends without the reading: %t, and with it: %t", open.Subject, sees(blind, open), sees(fixed, open))
				}
			}
			if raised := alertsOf(blind, strings.Clone); len(raised) != 1 || !sees(fixed, raised[0]) {
				t.Errorf("want one alert that ends with the failure: %+v", raised)
			}
		})
	}
}

func TestAFailedReadingIsAnAlertIfItLasts(t *testing.T) {
	s := newSite(t)
	play := func(k *Keeper, failing ...*status.Probe) round.Result {
		result := s.roundWith(t, nil, failing...)
		k.markRecent(&result)
		return result
	}

	k := &Keeper{Every: time.Minute}
	probe := status.ExpiryProbe
	for i, result := range []round.Result{play(k, probe), play(k), play(k, probe), play(k, probe)} {
		lasts := i == 3
		if all := alertsOf(result, strings.Clone); (len(all) > 0) != lasts || summarize(result).Failure != "" {
			t.Errorf("round %d has the alerts %+v, and tells status %q", i, all, summarize(result).Failure)
		}
	}

	single := alertsOf(play(&Keeper{}, probe), strings.Clone)
	if len(single) != 1 {
		t.Fatalf("a single round has the alerts %+v", single)
	}
	if sees(play(&Keeper{Every: time.Minute}, probe), single[0]) {
		t.Error("a restart ends the alert")
	}
}

func TestAFailedReadingHoldsUpAnUpgradeOnlyIfItsProblemsWould(t *testing.T) {
	for cause, want := range map[problem.Cause]bool{problem.DNSDown: true, problem.ClaimFull: false} {
		gap := problem.Gap{Err: errors.New("503"), Causes: []problem.Cause{cause}}
		if holds := hidesObstacle(gap) || blocksUpgrades(gap.Problem()); holds != want {
			t.Errorf("an unchecked %s holds up upgrades: %t", cause, holds)
		}
	}
}

func TestAFailedCheckStaysOpenWhileItCannotRun(t *testing.T) {
	s := newSite(t)
	for child, parent := range map[string]string{
		"the certificate orders":                               "the hosts of the edge",
		"the cluster's load balancers and volumes at Scaleway": "the load balancers and volumes that the cluster uses",
	} {
		at := slices.IndexFunc(status.Probes, func(p *status.Probe) bool { return p.Name == parent })
		failed := s.roundWith(t, nil, &status.Probe{Name: child})
		blind := s.roundWith(t, nil, status.Probes[at])

		var watch status.Watch
		watch.Next(status.Reading{Status: failed.Status, At: saturday})
		said := watch.Next(status.Reading{Status: blind.Status, At: saturday})
		if len(said) != 1 || sees(blind, alertsOf(failed, strings.Clone)[0]) {
			t.Errorf("the check of %s counts as solved; watch says %q", child, said)
		}
	}
}

func TestAnUnreadLockIsNotHealthy(t *testing.T) {
	s := newSite(t)
	r := roundOf(s.estate)
	lock := lockReading{unread: errors.New("503")}

	judge(r, s.status(alert.Admin), lock, func() lockReading { return lock })
	if r.Seen.Healthy || status.Code(r.Seen.Causes) != outcome.Unknown || !r.Seen.Gaps.HideAll(problem.LockHeld) {
		t.Errorf("the problems are %v, and the gaps %v", r.Seen.Causes, r.Seen.Gaps)
	}
}
