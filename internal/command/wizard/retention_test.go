package wizard

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/store"
	"bastide/internal/tier"
)

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// schedule is the points of an estate in simulated time.
type schedule struct {
	wanted estate.Retention
	now    time.Time
	all    points.List
}

// take adds a point. As in the product, an undo point prunes nothing.
func (s *schedule) take(undoes string) {
	s.now = s.now.Add(time.Second)
	s.all = append(s.all, points.Point{State: points.Whole, Point: store.Point{ID: s.now.String(), Written: s.now,
		Volumes: make([]store.PointVolume, 1), Undoes: store.Undo{Point: undoes}}})
	if undoes != "" {
		return
	}
	for _, old := range s.all.Outdated(s.wanted) {
		s.all = slices.DeleteFunc(s.all, func(p points.Point) bool { return p.ID == old.ID })
	}
}

// round lets up to an hour pass. Users ask for a point with some chance, and restore one with a tenth of it.
func (s *schedule) round(random *rand.Rand, chance float64) {
	s.now = s.now.Add(time.Duration(1+random.IntN(60)) * time.Minute)
	if s.all.Due(s.now, s.wanted.Every) || random.Float64() < chance {
		s.take("")
	}
	if random.Float64() < chance/10 {
		s.take("another")
	}
}

// check wants a point from before the damage of some time ago, which loses at most so much earlier work.
func (s *schedule) check(start time.Time, ago, loses time.Duration) error {
	damage := s.now.Add(-ago)
	good := func(p points.Point) bool {
		return p.Undoes.Point == "" && p.Written.Before(damage) && damage.Sub(p.Written) <= loses
	}
	if damage.After(start) && !slices.ContainsFunc(s.all, good) {
		return fmt.Errorf("on %s, no point undoes the damage of %s", s.now.Format(time.RFC1123), damage.Format(time.RFC1123))
	}
	return nil
}

// checkCount leaves out the undo points that are in their time, or wait for the next pruning.
func (s *schedule) checkCount(requests bool) error {
	most := s.wanted.Count() + 1 // a day can have two scheduled points
	if requests {
		most = 2*s.wanted.Keep + s.wanted.Daily + s.wanted.Weekly
	}
	counted := slices.DeleteFunc(slices.Clone(s.all), func(p points.Point) bool {
		return p.Undoes.Point != "" && s.now.Sub(p.Written) < time.Duration(s.wanted.Keep+1)*s.wanted.Every+2*time.Hour
	})
	if len(counted) > most {
		return fmt.Errorf("on %s, %d points stay, want at most %d", s.now, len(counted), most)
	}
	return nil
}

// A schedule begins at each hour of a week. Every round looks back, so damage falls on all weekdays and hours.
func TestANewFileUndoesDamageAWeekLater(t *testing.T) {
	t.Parallel()
	wanted := newEstate(t, false).Backup.Points.Retention()
	random := tier.Rand(t)
	for hour := range 7 * 24 {
		chance := []float64{0, 0.01, 0.03, 0.1, 0.5}[hour%5]
		s := &schedule{wanted: wanted, now: time.Date(2026, 12, 14, hour, 0, 0, 0, time.UTC)}
		s.take("")
		for start := s.now; s.now.Sub(start) < 5*week; {
			s.round(random, chance)
			err := errors.Join(s.check(start, week, 9*day), s.check(start, 12*day, 9*day), s.checkCount(chance > 0))
			if err != nil {
				t.Fatalf("begun at %s, with requests at a chance of %v: %v", start, chance, err)
			}
		}
	}
}
