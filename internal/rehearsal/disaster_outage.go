package rehearsal

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// The disasters in which a part of Scaleway stops answering.
const (
	LoseZone   = "lose-zone"
	LoseRegion = "lose-region"
)

var (
	loseZone = Disaster{Name: LoseZone, Story: "a zone stops answering, and its servers and volumes are lost",
		Refuse:  func(e *estate.Estate) error { return zoneOutage(e).check(LoseZone) },
		ActsFor: func(e *estate.Estate) []Act { return zoneOutage(e).acts() }}
	loseRegion = Disaster{Name: LoseRegion, Story: "the region stops answering, and only the replica is left",
		Refuse:  func(e *estate.Estate) error { return outage{estate: e}.check(LoseRegion) },
		ActsFor: func(e *estate.Estate) []Act { return outage{estate: e}.acts() }}
)

// outage is the loss of a zone, or of the whole region if zone is empty.
type outage struct {
	estate *estate.Estate
	zone   string
}

// zoneOutage chooses a zone that the estate can leave with its quorum, and otherwise the estate's own.
func zoneOutage(e *estate.Estate) outage {
	members := map[string]int{}
	for _, n := range e.Nodes() {
		if n.Role == estate.RoleControlPlane {
			members[n.Zone]++
		}
	}
	for _, n := range slices.Backward(e.Nodes()) { // workers first, because they have the volumes
		if n.Zone != e.Home() && 2*members[n.Zone] < e.ControlPlane.Count {
			return outage{e, n.Zone}
		}
	}
	return outage{e, e.Home()}
}

func (o outage) needsRebuild() bool { return o.zone == "" || o.zone == o.estate.Home() }

// check names the lines without which the outage would cost data.
func (o outage) check(name string) error {
	e := o.estate
	volumes := e.Addons.Storage.On()
	databases := e.Services.Postgres != nil && o.needsRebuild()
	var lines []string
	if e.Store.Replica == nil && (volumes || o.needsRebuild()) {
		lines = append(lines, "store.replica")
	}
	if (volumes || databases) && e.Backup == nil {
		lines = append(lines, "backup.enabled: true")
	}
	if volumes && (e.Backup == nil || !e.Backup.Volumes) {
		lines = append(lines, "backup.volumes: true")
	}
	if databases && !e.DumpsDatabases() {
		lines = append(lines, "backup.postgres: true")
	}
	if (volumes || databases) && (e.Backup == nil || e.Backup.Copies == nil) {
		lines = append(lines, "backup.copies: {}")
	}
	if len(lines) == 0 {
		return nil
	}
	return outcome.Refuse(e.Name+" would not survive "+name, "it has data without a copy outside "+o.place(),
		"write "+strings.Join(lines, " and "))
}

func (o outage) place() string {
	if o.zone == "" {
		return "the region " + o.estate.Scaleway.Region
	}
	return "the zone " + o.zone
}

// faults is the script of the outage.
func (o outage) faults() string {
	paths := "/zones/" + o.zone + "/"
	if o.zone == "" {
		paths = fmt.Sprintf("/(zones|regions)/%s|^/%s(/|$)", o.estate.Scaleway.Region, o.estate.BucketName())
	}
	var events []string
	for _, n := range o.estate.Nodes() {
		if o.zone == "" || n.Zone == o.zone {
			events = append(events, "{node: "+n.Name+", event: power-loss}")
		}
	}
	return fmt.Sprintf("http: [{path: %q, status: 503}]\nevents: [%s]", "~"+paths, strings.Join(events, ", "))
}

// acts follow the advice of status.
func (o outage) acts() []Act {
	e := o.estate
	loss := &DataLoss{Records: NewRecords(e)}
	acts := []Act{create,
		{Title: "there is a snapshot of etcd", Before: loss.fill, Args: []string{"etcd", "snapshot", "$ENV"}}}
	if e.CopiesPoints() {
		loss.Schedule = "maintain copies a point every " + e.Backup.Copies.Every
		acts = []Act{create, loss.takePoint(), {Title: "the replica has a copy", Args: []string{"backup", "copy", "$ENV"}}}
	}
	fails := Act{Title: "status names " + o.place(), Faults: o.faults(), Args: status, Want: outcome.Unknown,
		Says: "lostZones", Before: loss.addUnsaved}
	leave := Act{Title: "up replaces its nodes in the other zones", Before: o.leaveZone, Args: up}
	switch {
	case o.needsRebuild():
		fails.Says = "--rebuild " + e.BucketName()
		acts = append(acts, fails, Act{Title: "restore rebuilds the estate in " + o.nextRegion(), Before: o.moveRegion,
			Args: []string{"restore", "$ENV", "--rebuild", e.BucketName(), "--confirm", "$NAME"}})
	case e.Addons.Storage.On():
		acts = append(acts, fails, leave, Act{Title: "restore brings the copy back",
			Args: []string{"restore", "$ENV", "--point", "latest", "--from", "replica", "--confirm", "$NAME"}})
	default:
		loss.Schedule = "the zone had no data of its own"
		fails.Before = func(ctx context.Context, p *Play) error {
			err := loss.fill(ctx, p)
			loss.Lost = time.Now()
			return err
		}
		acts = []Act{create, fails, leave}
	}
	last := &acts[len(acts)-1]
	last.Shows = "the records are back"
	last.Then = loss.check
	if !o.needsRebuild() && e.Addons.Storage.On() {
		acts = append(acts, Act{Title: "there is a whole point again", Args: []string{"backup", "create", "$ENV"}})
	}
	return append(acts, afterRestore(e)...)
}
