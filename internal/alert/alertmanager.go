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
)

// leastLife is how long Alertmanager keeps an alert that no round repeats. It then calls it resolved, so this has to
// outlast a daily job, and a round that upgrades for hours. A round ends what is solved at once.
const leastLife = 26 * time.Hour

// testLife outlasts the time for which Alertmanager holds back a new alert, 30 seconds by default.
const testLife = 10 * time.Minute

// api is Alertmanager's list of alerts.
func (r receiver) api() receiver {
	const path = "/api/v2/alerts"
	if r.url = r.url.JoinPath(); !strings.HasSuffix(r.url.Path, path) {
		r.url = r.url.JoinPath(path)
	}
	return r
}

// toAlertmanager repeats what is open, and ends what is solved.
//
// All times are by Alertmanager's clock. It ignores an end that lies in its future and before the one that it has.
func (s *Sender) toAlertmanager(ctx context.Context, to receiver, r Round) error {
	open, now, unlisted := listed(ctx, to, r)
	if unlisted != nil {
		unlisted = fmt.Errorf("it did not list the open alerts: %w", unlisted)
	}
	for _, a := range s.posted { // it forgets them when it restarts
		if find(open, a.Identity) < 0 {
			open = append(open, a)
		}
	}
	began, lasting, ended := r.compare(open)
	firing := slices.Concat(startingAt(now, began), lasting)
	var items []Item
	for _, a := range firing {
		items = append(items, r.item(sourceRound, a, now.Add(max(leastLife, 3*s.Every))))
	}
	for _, a := range ended {
		if a.since.After(now) { // it refuses an end before the start
			a.since = now
		}
		items = append(items, r.item(sourceRound, a, now))
	}
	if len(items) > 0 {
		if err := post(ctx, to.api(), items); err != nil {
			return err
		}
	}
	s.posted = firing
	return unlisted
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
	if now = cmp.Or(now, r.At.Truncate(time.Second)); err != nil {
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
		open = append(open, Alert{Identity: Identity{l["alertname"], l["subject"], Severity(l["severity"])},
			Cause: a["cause"], Summary: a["summary"], Advice: a["advice"], Command: a["command"], Task: a["task"], since: it.StartsAt})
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
