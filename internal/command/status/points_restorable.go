package status

import (
	"context"
	"slices"

	"bastide/internal/addons"
	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/command/backup/check"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// presentData names the data that the estate currently stores.
type presentData struct{ claims, databases, buckets []string }

// boundClaims names the claims that have a volume at Scaleway.
func boundClaims(uses []addons.Use) (names []string) {
	for _, u := range uses {
		if u.Kind == blueprint.KindClusterVolume && u.Claim != "" {
			names = append(names, u.Namespace+"/"+u.Claim)
		}
	}
	return names
}

// restorableOf describes what the backups could restore. It returns nil if there is nothing to show.
func restorableOf(st *Status) *ui.Restorable {
	clusterUnread := st.Endpoint == "" || st.APIErr != nil
	if st.Points == nil && (st.Survey.Estate.TakesPoints() || clusterUnread) {
		return nil // a worse problem needs the screen
	}

	data := presentData{claims: st.boundClaims}
	for _, it := range st.Survey.Inventory.Items {
		if it.Kind == blueprint.KindPostgresDatabase {
			data.databases = append(data.databases, it.Name)
		}
	}

	for _, b := range st.Survey.Estate.Services.Buckets {
		data.buckets = append(data.buckets, b.Name)
	}
	return data.restorable(st.Points)
}

// restorable compares the data with the newest backups. p is nil if the file asks for no restore points. The result is
// nil if there is neither data nor a backup.
func (d presentData) restorable(p *Points) *ui.Restorable {
	off := d.compare(ui.SavedOff, store.Point{})
	r := &ui.Restorable{Point: off, Copy: off, BucketsLeftOut: d.buckets}
	if p != nil {
		r.Point = d.newestPoint(p)
	}
	if p != nil && p.Copies != nil {
		r.Copy = d.newestCopy(p.Copies)
	}

	noData := len(d.claims)+len(d.databases)+len(d.buckets) == 0
	if noData && r.Point.ID == "" && r.Copy.ID == "" {
		return nil
	}
	return r
}

func (d presentData) newestPoint(p *Points) ui.Saved {
	if p.Unread != nil {
		return ui.Saved{State: ui.SavedUnchecked, Why: "they could not be read"}
	}

	for _, one := range slices.Backward(p.All.In(points.Whole)) {
		if check.Regular(one.Point) {
			return d.compare(ui.SavedWhole, one.Point)
		}
	}
	return d.compare(ui.SavedNone, store.Point{})
}

func (d presentData) newestCopy(c *Copies) ui.Saved {
	if c.Unchecked != "" {
		return ui.Saved{State: ui.SavedUnchecked, Why: c.Unchecked}
	}

	for _, one := range slices.Backward(c.All) {
		if check.Regular(one.Point) && one.Damaged == "" && len(offsite.Lacks(one)) == 0 {
			return d.compare(ui.SavedWhole, one.Point)
		}
	}
	return d.compare(ui.SavedNone, store.Point{})
}

// compare lists what a restore point left out when it was taken, and what was created since.
func (d presentData) compare(state ui.SavedState, p store.Point) ui.Saved {
	s := ui.Saved{State: state, ID: p.ID}
	if state == ui.SavedWhole {
		s.Taken = &p.Taken
	}

	claims := slices.DeleteFunc(slices.Clone(d.claims), func(name string) bool {
		return slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool { return v.Namespace+"/"+v.Claim == name })
	})

	databases := slices.DeleteFunc(slices.Clone(d.databases), func(name string) bool {
		return p.Database(name).Name != ""
	})

	for _, l := range p.LeftOut {
		if l.Database != "" {
			databases = append(databases, l.Database)
		} else {
			claims = append(claims, l.Name())
		}
	}

	slices.Sort(claims)
	slices.Sort(databases)
	s.ClaimsLeftOut = slices.Compact(claims)
	s.DatabasesLeftOut = slices.Compact(databases)
	return s
}

// noteNeededLeftovers names the restore points that the deletion of a leftover would make unusable.
func (st *Status) noteNeededLeftovers(ctx context.Context, s *session.Session) {
	if st.Points == nil {
		return
	}

	live := &st.Survey.Live
	live.Strays = st.Points.All.Needs(ctx, s, live.Strays).AddTo(live.Strays)
}
