package status

import (
	"errors"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/session"
	"bastide/internal/store"
)

func TestProblemsOfPoints(t *testing.T) {
	now := time.Now()
	old := now.Add(-49 * time.Hour)
	point := func(s points.State, at time.Time) points.Point {
		return points.Point{State: s, Point: store.Point{Written: at}}
	}
	for name, c := range map[string]struct {
		volumes time.Time
		all     points.List
		unread  error
		want    string
	}{
		"no volumes":     {},
		"fresh volumes":  {volumes: now},
		"no point":       {volumes: old, want: "point-late"},
		"unread":         {volumes: old, unread: errors.New("denied"), want: "backup-unread"},
		"never finished": {old, points.List{point(points.Whole, old), point(points.Unfinished, now)}, nil, "point-late"},
		"partial":        {old, points.List{point(points.Partial, now)}, nil, "point-partial"},
		"whole again":    {old, points.List{point(points.Partial, old), point(points.Whole, now)}, nil, ""},
		"broken":         {old, points.List{point(points.Broken, old), point(points.Whole, now)}, nil, "point-broken"},
	} {
		j := &judge{Status: &Status{VolumesSince: c.volumes, Points: &Points{All: c.all, Every: 24 * time.Hour, Unread: c.unread}}}
		j.Survey = &session.Survey{Estate: &estate.Estate{}}
		j.points(now)
		var have []string
		for _, f := range j.findings {
			have = append(have, f.Cause.String())
		}
		if strings.Join(have, " ") != c.want {
			t.Errorf("%s: have %q, want %q", name, have, c.want)
		}
	}
}
