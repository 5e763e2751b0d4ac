package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/news"
	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// announcer is what a Keeper needs for alerts and news.
type announcer struct {
	sender   alert.Sender
	early    sync.WaitGroup // uses the sender
	releases news.Source
	places   []alert.Memory // replace the usual memories in tests
}

// options are those of one round. It announces new problems before each change, which can take long and can
// solve the problem before the round ends. The change does not wait for the receivers.
func (k *Keeper) options(ctx context.Context, s *session.Session) Options {
	var sending sync.Mutex
	announced := map[alert.Identity]bool{}
	o := k.Options
	o.news = &k.releases
	o.memories = k.memories(s)
	o.announce = func(r *round.Round) {
		origins := r.Origins
		origins.Recent = failedReadings(r.Seen.Causes) // the end of the round decides on these
		seen := alertsOf(round.Result{Problems: slices.Concat(r.Seen.Causes, r.Problems), Status: r.Seen,
			Origins: origins}, k.finish)
		if !slices.ContainsFunc(seen, func(a alert.Alert) bool { return !announced[a.Identity] }) {
			return
		}
		for _, a := range seen {
			announced[a.Identity] = true
		}
		to, _ := receivers(ctx, s, false) // the end of the round reports what fails
		k.early.Go(func() {
			sending.Lock()
			defer sending.Unlock()
			k.send(ctx, s, alert.WithoutHeartbeat(to), seen, nil)
		})
	}
	return o
}

// announce sends the result of a round to the receivers that the file names, and adds a problem for each that
// failed. s is nil if the file is broken, and e is then the last one that loaded.
func (k *Keeper) announce(ctx context.Context, s *session.Session, e *estate.Estate, result *round.Result) {
	k.early.Wait()
	fileBroken := s == nil
	if fileBroken {
		c := *cmp.Or(k.opened, &k.Config)
		c.Writes = true
		s = session.New(e, c)
		defer func() { _ = s.Close() }()
	}
	// A round that ran out of time is worth an alert. Each call has its own limit.
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			cancel()
		}
	})()
	to, unusable := receivers(sending, s, false)
	// The heartbeat says that the estate is checked, and that alerts arrive.
	if fileBroken || len(unusable) > 0 || (s.Pod() != nil && result.Err != nil) {
		to = alert.WithoutHeartbeat(to)
	}
	deliveries := k.send(sending, s, to, alertsOf(*result, k.finish), func(a alert.Alert) bool { return sees(*result, a) })
	for _, d := range append(unusable, deliveries...) {
		s.Notices(d.Notes)
		if d.Err != nil {
			test := advice.Bastide("maintain", advice.Env, "--test-alert", "warning")
			result.Problems = append(result.Problems, problem.Problem{Cause: problem.AlertUndelivered, Subject: field(d.Kind),
				What: field(d.Kind) + " failed", Why: d.Err.Error(),
				Advice: advice.Sayf("the next round tries again; `%s` tests the receiver", test)})
		}
	}
}

func (k *Keeper) send(
	ctx context.Context, s *session.Session, to []alert.Receiver, all []alert.Alert, sees func(alert.Alert) bool,
) []alert.Delivery {
	if len(to) == 0 {
		return nil
	}
	r := k.about(s)
	r.Alerts, r.Sees = all, sees
	return k.sender.Send(ctx, r, to, k.memories(s)...)
}

// memories are a folder on this machine, and the estate's bucket.
func (k *Keeper) memories(s *session.Session) []alert.Memory {
	if k.places != nil {
		return k.places
	}
	folder := alert.Folder(filepath.Join(s.Estate.Dir, ".bastide", "alerts"))
	if s.Pod() != nil {
		folder = alert.Folder(filepath.Join(session.PodFolder(s.Config()), "alerts"))
	}
	bucket, err := s.Store()
	if err != nil { // the round reports it
		return []alert.Memory{folder}
	}
	return []alert.Memory{folder, bucket}
}

func (k *Keeper) about(s *session.Session) alert.Round {
	e := s.Estate
	k.sender.UserAgent, k.sender.Every = k.Config.UserAgent, k.Every
	return alert.Round{Estate: e.Name, Project: e.Scaleway.Project, Region: e.Scaleway.Region, At: time.Now(),
		Simulated: s.Simulated()}
}

func field(kind string) string { return "maintenance.alerts." + kind }

// TestAlert sends an alert about nothing, and returns the receivers that took it. It needs only the file.
func (k *Keeper) TestAlert(ctx context.Context, severity string) (reached []string, err error) {
	if !slices.Contains(problem.Severities, problem.Severity(severity)) {
		return nil,
			outcome.Refuse(fmt.Sprintf("--test-alert %q is not a severity", severity), "", "give info, warning or critical")
	}
	s, err := session.Open(k.Config)
	if err != nil {
		return nil, err
	}
	to, unusable := receivers(ctx, s, true)
	if len(to)+len(unusable) == 0 {
		return nil, outcome.Refuse("there is no receiver to test", "the file has no maintenance.alerts",
			"add one, such as `maintenance: {alerts: {webhook: $ALERTS_URL}}`")
	}
	for _, d := range unusable {
		to = alert.WithoutHeartbeat(to)
		err = errors.Join(err,
			outcome.Fail(field(d.Kind)+" failed", d.Err.Error(), "set that variable to the receiver's URL"))
	}
	for _, d := range k.sender.Test(ctx, k.about(s), problem.Severity(severity), to) {
		switch {
		case d.Err != nil && d.Kind == alert.Webhook:
			err = errors.Join(err, outcome.Fail(field(d.Kind)+" failed", d.Err.Error(),
				"check its URL, and that this machine can reach it; if it is a chat's, name that in maintenance.alerts.chat"))
		case d.Err != nil:
			err = errors.Join(err,
				outcome.Fail(field(d.Kind)+" failed", d.Err.Error(), "check its URL, and that this machine can reach it"))
		case len(d.Notes) > 0: // the heartbeat was held back
			s.Notices(d.Notes)
		default:
			reached = append(reached, d.Kind)
		}
	}
	return reached, cmp.Or(ctx.Err(), err)
}
