package maintain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
	"bastide/internal/ui"
)

func TestAFailedTaskStopsNoOther(t *testing.T) {
	acts := func(name string, err error) round.Task {
		return round.Task{Name: name, Run: func(ctx context.Context, r *round.Round) error {
			_, err := r.Act(ctx, round.Reboot, name, func(context.Context) error { return err })
			return err
		}}
	}
	readings := 0
	read := func(context.Context, *round.Round) error { readings++; return nil }
	idle := round.Task{Name: "idle", Run: func(context.Context, *round.Round) error { return nil }}
	got := runTasks(t.Context(), roundOf(&estate.Estate{}), read,
		[]round.Task{acts("one", outcome.Refuse("no", "because", advice.Sayf("run `%s`", advice.Up()))), idle, acts("two", nil)})
	want := "failed: one\ndone: two\nproblem: the task one failed: no: because; run `bastide up ENV`\nshop has 1 problem"
	if got.String() != want || got.Problems[0].Advice.Command.String() != "bastide up ENV" || got.Code() != outcome.Failed || readings != 3 {
		t.Errorf("exit code %d after %d readings:\n%s", got.Code(), readings, got)
	}

	unread := outcome.CannotTell("no answer", "", "")
	for good, code := range []outcome.Code{outcome.Unknown, outcome.Failed} { // 4 promises that nothing was changed
		got := runTasks(t.Context(), roundOf(&estate.Estate{}), func(context.Context, *round.Round) error {
			good--
			if good < 0 {
				return unread
			}
			return nil
		}, []round.Task{acts("one", nil), acts("two", nil)})
		if got.Code() != code || got.SawAll || len(got.Work) > 1 || got.Problems[0].Cause != problem.StatusUnread {
			t.Errorf("exit code %d, want %d:\n%s", got.Code(), code, got)
		}
	}
}

func TestDefragmentsOnlyIfThatPays(t *testing.T) {
	type member struct{ size, inUse int64 } // in MiB of 2048
	small := member{90, 10}
	half := member{400, 150}
	tight := member{1700, 1400}
	full := member{2048, 300}
	for name, c := range map[string]struct {
		members []member
		state   string
		want    string
	}{
		"little to gain":            {[]member{small, {400, 250}, {1700, 1600}}, "", "no"},
		"only the member that pays": {[]member{small, half, tight}, "", "cp-1 cp-2"},
		"a member is down":          {[]member{half, half, half}, "down", "no"},
		"frozen":                    {[]member{half, half, small}, "frozen", "cp-1"},
		"alone":                     {[]member{half}, "", "no"},
		"alone in the window":       {[]member{half}, "window", "cp-0"},
		"alone near the quota":      {[]member{tight}, "", "cp-0"},
		"full of deleted data":      {[]member{full, full, small}, quorum.NoSpace, "cp-0 cp-1"},
		"only the alarm is left":    {[]member{{300, 300}}, quorum.NoSpace, ""},
		"full of live data":         {[]member{full, {2048, 2040}, full}, quorum.NoSpace, "no"},
		"corrupt":                   {[]member{full}, quorum.Corrupt, "no"},
	} {
		e, h := &estate.Estate{}, etcd.Health{}
		for i, m := range c.members {
			node := fmt.Sprint("cp-", i)
			h.Nodes = append(h.Nodes, etcd.Node{Node: node, DBSize: m.size << 20, DBInUse: m.inUse << 20, Quota: 2048 << 20})
			h.Members = append(h.Members, quorum.Member{Node: node, Voter: true, Healthy: i > 0 || c.state != "down"})
		}
		switch c.state {
		case "frozen":
			e.Frozen = []string{"cp-0"}
		case "window":
			e.Maintenance.Window = &estate.Window{Start: "11:00", Hours: 2, TimeZone: "UTC"}
		case quorum.NoSpace, quorum.Corrupt:
			h.Nodes[0].Alarms = []string{c.state}
		}
		choose := worthDefragmenting(e, saturday, true)
		nodes, worth := choose(h)
		if got := strings.Join(nodes, " "); (worth && got != c.want) || (!worth && c.want != "no") {
			t.Errorf("%s: %q, %t; want %q", name, got, worth, c.want)
		}
		for i, n := range h.Nodes {
			h.Nodes[i].Alarms = nil
			if slices.Contains(nodes, n.Node) {
				h.Nodes[i].DBSize = n.DBInUse
			}
		}
		if again, _ := choose(h); worth && len(again) > 0 {
			t.Errorf("%s: again for %q", name, again)
		}
	}
}

func TestWhatHoldsUpAnUpgrade(t *testing.T) {
	for want, change := range map[string]func(*round.Round) []string{
		"":                                  func(*round.Round) []string { return nil },
		"has no maintenance.window":         func(r *round.Round) []string { r.May.Window = nil; return nil },
		"also has the step server/a":        func(*round.Round) []string { return []string{"the step server/a"} },
		"opens on Sat 2027-01-16 12:30 CET": func(r *round.Round) []string { r.Now = r.Now.Add(time.Hour); return nil },
		"until the estate is healthy":       func(r *round.Round) []string { r.Seen.Causes = []problem.Problem{{Cause: problem.NodeOff}}; return nil },
		"is healthy":                        func(r *round.Round) []string { r.Report(problem.Problem{Cause: problem.SnapshotBad}); return nil },
	} {
		r := roundOf(&estate.Estate{
			Maintenance: estate.Maintenance{Window: &estate.Window{Days: []string{"sat"}, Start: "12:30", Hours: 1, TimeZone: "Europe/Paris"}},
		})
		if got := upgradeObstacle(r, change(r)); !strings.HasSuffix(got, want) || (want == "" && got != "") {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestWarnsBeforeAnExpiry(t *testing.T) {
	r := roundOf(&estate.Estate{})
	for what, hours := range map[string]time.Duration{"past": -1, "soon": 23, "later": 25} {
		r.Status.AddExpiries(status.Expiry{
			What: what, At: saturday.Add(hours * time.Hour), Early: 24 * time.Hour, Renew: advice.Sayf("run `%s`", advice.Up()),
		})
	}
	err := expiries(t.Context(), r)
	if err != nil || len(r.Problems) != 1 || r.Problems[0].Text() != "soon expires on 2027-01-10" ||
		r.Problems[0].Advice.Command.String() != "bastide up ENV" {
		t.Errorf("%+v, %v", r.Problems, err)
	}
}

func TestKubeconfigsFromBeforeARenewalAreNews(t *testing.T) {
	r := roundOf(&estate.Estate{})
	for what, days := range map[string]int{"past": -1, "soon": 6, "later": 8} {
		r.Status.OldConfigs = append(r.Status.OldConfigs, status.Expiry{What: what, At: saturday.AddDate(0, 0, days), Early: 7 * 24 * time.Hour})
	}

	err := expiries(t.Context(), r)
	if err != nil || len(r.Problems) > 0 || len(r.News) != 1 || r.News[0].What != "soon expire on 2027-01-15" {
		t.Errorf("problems %+v, news %+v, %v", r.Problems, r.News, err)
	}
}

func TestALongRunPrintsWhatChanges(t *testing.T) {
	down := []problem.Problem{{Cause: problem.NodeOff, Subject: "w", What: "w is off"}}
	waits := []round.Work{{What: "reboot w", State: round.NeedsAdmin}}
	var log round.Log
	for i, c := range []struct {
		round.Result
		want    string
		success int
	}{
		{round.Result{Read: true, SawAll: true, Problems: down, Work: waits}, "needs an admin: reboot w|problem: w is off", 0},
		{round.Result{Read: true, SawAll: true, Problems: down, Work: waits}, "", 1},
		{round.Result{Err: errors.New("503"), Problems: []problem.Problem{{Cause: problem.StatusUnread, Subject: "reading", What: "503"}}},
			"problem: 503", 1},
		{round.Result{Read: true, Status: ui.Status{Kubernetes: &ui.Kubernetes{Reachable: true}}}, "", 3}, // the lock is busy
		{round.Result{Read: true, SawAll: true}, "solved: w|solved: reading|healthy", 4},
	} {
		c.At = saturday.Add(time.Duration(i) * time.Minute)
		if got := strings.Join(log.Next(c.Result), "|"); got != c.want || log.Success.Minute() != c.success {
			t.Errorf("round %d: %q, last success in %d", i, got, log.Success.Minute())
		}
	}
}

// crashing is an autoscaler that runs until it gets an error.
type crashing struct {
	unfit   error
	crash   chan error
	started chan struct{}
}

func (c *crashing) Check() error { return c.unfit }

func (c *crashing) Run(ctx context.Context) error {
	c.started <- struct{}{}
	select {
	case err := <-c.crash:
		return err
	case <-ctx.Done():
		return nil
	}
}

func TestTheAutoscalerStartsAgain(t *testing.T) {
	a := &crashing{unfit: errors.New("not in PATH"), crash: make(chan error), started: make(chan struct{})}
	k := Keeper{Autoscaler: a}
	defer k.Close()
	if err := k.supervise(t.Context()); !errors.Is(err, a.unfit) || k.scaling != nil {
		t.Fatalf("without the program: %v", err)
	}
	a.unfit = nil
	if err := errors.Join(k.supervise(t.Context()), k.supervise(t.Context())); err != nil {
		t.Fatal(err)
	}
	<-a.started
	a.crash <- errors.New("exit code 1")
	k.scaling.ended <- <-k.scaling.ended
	if err := k.supervise(t.Context()); err == nil || err.Error() != "exit code 1" {
		t.Errorf("after a crash: %v", err)
	}
	<-a.started
	k.keepAutoscaler(t.Context(), roundOf(&estate.Estate{}).Session, new(round.Result))
	if k.scaling != nil {
		t.Error("it still runs, and no pool has a maxCount")
	}
}
