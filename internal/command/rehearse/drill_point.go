package rehearse

import (
	"fmt"
	"strings"

	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/outcome/advice"
	"bastide/internal/ui"
)

// drilledPoint is what a drill saw of the newest restore point, whose content stays at Scaleway.
type drilledPoint struct {
	ID      string       `json:"id"`
	State   points.State `json:"state"`
	NotRead []string     `json:"notRead"` // the parts whose content the drill did not read

	point points.Point
}

// newestPoint is the one that restore takes as the latest; nil if there is none. restored is the drill's snapshot.
func newestPoint(all points.List, restored string) *drilledPoint {
	p, found := source.Catalog{Points: all}.Latest()
	if !found {
		return nil
	}
	d := &drilledPoint{ID: p.ID, State: p.State, NotRead: []string{}, point: p}
	if p.ID != restored {
		d.NotRead = append(d.NotRead, "its snapshot of etcd")
	}
	for _, v := range p.Volumes {
		d.NotRead = append(d.NotRead, "the volume of "+v.Namespace+"/"+v.Claim)
	}
	for _, db := range p.Databases {
		d.NotRead = append(d.NotRead, "the database "+db.Name)
	}
	return d
}

func (d *drilledPoint) check() (passed bool, detail string) {
	if d.State != points.Whole {
		found := d.point.Problem()
		return false, fmt.Sprintf("%s: %s; take a new one with `%s`", found.What, found.Why, points.TakeOne)
	}
	return true, fmt.Sprintf("%s has etcd and %s, all ready", d.ID,
		points.Describe(len(d.point.Volumes), len(d.point.Databases)))
}

// unread says what the drill of a file with restore points has not shown. d may be nil.
func (d *drilledPoint) unread() []ui.NotRehearsed {
	switch {
	case d == nil:
		return []ui.NotRehearsed{{What: "the parts of a restore point",
			Why: "the file enables restore points, but none exists",
			Do:  fmt.Sprintf("take one with `%s`", points.TakeOne)}}
	case len(d.NotRead) == 0:
		return nil
	}
	return []ui.NotRehearsed{{What: "the content of the restore point " + d.ID,
		Why: "the drill did not read " + strings.Join(d.NotRead, ", "),
		Do: fmt.Sprintf("`%s` restores a point with sample data",
			advice.Bastide("rehearse", advice.Env, "--fault", "lose-data"))}}
}
