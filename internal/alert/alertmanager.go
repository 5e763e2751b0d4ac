package alert

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/problem"
)

// leastLife is how long Alertmanager keeps an alert that no round repeats. It then calls it resolved, so this has to
// outlast a daily job, and a round that upgrades for hours. A round ends what is solved at once.
const leastLife = 26 * time.Hour

// testLife outlasts the time for which Alertmanager holds back a new alert, 30 seconds by default.
const testLife = 10 * time.Minute

// lateLife outlasts the time for which Alertmanager holds back a new alert of a known group, 5 minutes by default.
const lateLife = 15 * time.Minute

// annotationEnded marks an alert that ends by itself. No round repeats it, or ends it sooner.
const annotationEnded = "ended"

// api is Alertmanager's list of alerts.
func (r receiver) api() receiver {
	const path = "/api/v2/alerts"
	if r.url = r.url.JoinPath(); !strings.HasSuffix(r.url.Path, path) {
		r.url = r.url.JoinPath(path)
	}
	return r
}

// toAlertmanager repeats what is open, and ends what is solved. Alertmanager itself says which alerts are open, so
// its record only serves to find those that have not arrived.
func (s *Sender) toAlertmanager(
	ctx context.Context, to receiver, r Round, memories []Memory,
) (notes []string, err error) {
	l := &s.alertmanager
	l.load(ctx, to, digest(r.account(), r.Estate, Alertmanager, to.url.Host, to.api().url.RequestURI())+".json", memories)
	l.record.expect(r.Alerts, r.At)
	l.save(ctx, r.At)
	err = s.tellAlertmanager(ctx, to, r, l)
	return l.save(ctx, r.At), err
}

// tellAlertmanager gives all times by Alertmanager's clock. It ignores an end that lies in its future and before
// the one that it has.
func (s *Sender) tellAlertmanager(ctx context.Context, to receiver, r Round, l *sharedRecord) error {
	told := &l.record
	arrived, now, unlisted := listed(ctx, to, r)
	s.posted = slices.DeleteFunc(s.posted, told.hasEnded)      // by another machine's round
	open := slices.Concat(arrived, without(s.posted, arrived)) // it forgets them when it restarts
	missed := startingAt(now, without(told.undelivered(r.Alerts), slices.Concat(arrived, r.Alerts)))
	began, lasting, ended := r.compare(slices.Concat(open, without(missed, open)))
	firing := slices.Concat(startingAt(now, began), lasting)
	if unlisted != nil {
		unlisted = fmt.Errorf("it did not list the open alerts: %w", unlisted)
		ended = nil // only the list says which of them have arrived, and which a wider role has found too
	}
	var items []Item
	for _, a := range firing {
		items = append(items, r.item(sourceRound, a, now.Add(max(leastLife, 3*s.Every))))
	}
	for _, a := range ended {
		if i := find(missed, a.Identity); i >= 0 {
			items = append(items, r.lateItem(missed[i], now))
			continue
		}
		if a.since.After(now) { // it refuses an end before the start
			a.since = now
		}
		items = append(items, r.item(sourceRound, a, now))
	}
	told.set(without(ended, missed), stateEnding, r.At)
	l.save(ctx, r.At)
	if len(items) > 0 {
		if err := post(ctx, to.api(), items); err != nil {
			// The record can be wrong about an open alert, after a restart of Alertmanager or another machine's round.
			told.set(without(r.Alerts, arrived), stateUndelivered, r.At)
			return err
		}
	}
	told.set(ended, stateEnded, r.At)
	told.set(firing, stateOpen, r.At)
	if unlisted == nil {
		told.set(without(told.open(), firing), stateEnded, r.At)
	}
	s.posted = slices.Concat(startingAt(now, r.Alerts), without(s.posted, slices.Concat(ended, r.Alerts)))
	return unlisted
}

// lateItem is an alert whose problem ended before Alertmanager heard of it. Alertmanager tells nobody of an alert
// that has ended when its group is due, so this one is sent as firing, and ends by itself.
func (r Round) lateItem(a Alert, now time.Time) Item {
	it := r.item(sourceRound, a, now.Add(lateLife))
	it.Annotations[annotationEnded] = "true"
	it.Annotations["summary"] += "; the problem has ended"
	return it
}

// listed returns the estate's open alerts, silenced ones too. The time is valid in spite of an error.
func listed(ctx context.Context, to receiver, r Round) (open []Alert, now time.Time, err error) {
	to = to.api()
	query := to.url.Query()
	for name, value := range r.labels(sourceRound) {
		query.Add("filter", fmt.Sprintf("%s=%q", name, value))
	}
	to.url.RawQuery = query.Encode()
	text, now, err := to.call(ctx, http.MethodGet, nil, maxAnswer)
	now = cmp.Or(now, r.At.Truncate(time.Second))
	if err != nil {
		return nil, now, err
	}
	var items []struct {
		Labels, Annotations map[string]string
		StartsAt            time.Time
	}
	if json.Unmarshal(text, &items) != nil {
		return nil, now, errors.New("its answer is not that of an Alertmanager")
	}
	for _, it := range items {
		l, a := it.Labels, it.Annotations
		ofNamesake := l["region"] != "" && l["region"] != r.Region
		ofOtherWorld := (l[labelSimulated] != "") != r.Simulated
		if a[annotationEnded] != "" || ofNamesake || ofOtherWorld {
			continue
		}
		open = append(open, Alert{Identity: Identity{l["alertname"], l["subject"], problem.Severity(l["severity"])},
			Cause: a["cause"], Summary: a["summary"], Advice: a["advice"], Command: a["command"], Task: a["task"],
			Role: Role(a["role"]), since: it.StartsAt, region: l["region"]})
	}
	return open, now, nil
}

// testAlertmanager also lists, because rounds need both calls.
func testAlertmanager(ctx context.Context, to receiver, r Round) error {
	_, now, err := listed(ctx, to, r)
	if err != nil {
		return err
	}
	return post(ctx, to.api(), []Item{r.item(sourceTest, startingAt(now, r.Alerts)[0], now.Add(testLife))})
}
