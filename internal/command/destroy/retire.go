package destroy

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/scw"
	"github.com/scaleway/scaleway-sdk-go/validation"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// Predecessor names the estate that a rebuild has replaced. All else is as in the file of its successor.
type Predecessor struct {
	Bucket    string
	Project   string // by default that of the file
	Zone      string // its first; by default the project's other regions are searched
	Unprotect bool   // it goes even if it is protected

	replaced time.Time // when its successor began
	copied   bool      // its successor has a whole copy in the replica
}

const nothingDeleted = "nothing was deleted"

// Flags are those of destroy that name it.
func (p Predecessor) Flags() string {
	words := []string{"--retire", p.Bucket}
	if p.Project != "" {
		words = append(words, "--old-project", p.Project)
	}
	if p.Zone != "" {
		words = append(words, "--old-zone", p.Zone)
	}
	if p.Unprotect {
		words = append(words, "--unprotect")
	}
	return " " + shell.Command(words...)
}

// region is empty if the zone is none.
func (p Predecessor) region() string {
	region, _ := scw.Zone(p.Zone).Region()
	return string(region)
}

// file turns the successor's file into the predecessor's. Without the names of buckets and DNS records, only a mark or
// an address can tie one to it.
func (p Predecessor) file(successor *estate.Estate) *estate.Estate {
	e := *successor
	e.Scaleway = estate.Scaleway{Project: p.Project, Region: p.region(), Zones: []string{p.Zone}}
	e.Store.Bucket = p.Bucket
	e.Network.VPC = "" // the tags of its network say whether it has its own
	e.Services.Buckets = nil
	if e.DNS != nil {
		e.DNS = &estate.DNS{Zone: e.DNS.Zone, TTL: e.DNS.TTL}
	}
	e.ControlPlane.Zones = nil
	e.Pools = slices.Clone(e.Pools)
	for i := range e.Pools {
		e.Pools[i].Zones = nil
	}
	return &e
}

// open returns the predecessor's environment. It refuses unless that is another estate, and the rebuild has ended.
func (p *Predecessor) open(ctx context.Context, e operation.Env) (operation.Env, error) {
	cloud, err := e.Cloud(ctx)
	if err == nil {
		err = p.locate(ctx, e.Estate, cloud)
	}
	if err == nil {
		err = p.checkSuccessor(ctx, e, cloud)
	}
	if err != nil {
		return e, err
	}
	c := e.Config()
	c.Command += p.Flags()
	return operation.Env{Session: session.New(p.file(e.Estate), c), User: e.User}, nil
}

func (p *Predecessor) locate(ctx context.Context, e *estate.Estate, cloud *scaleway.Cloud) error {
	const name = "give --retire the old estate's bucket, --old-zone its scaleway.zones, and --old-project its " +
		"scaleway.project"
	p.Project = strings.ToLower(cmp.Or(p.Project, e.Scaleway.Project))
	sameProject := strings.EqualFold(p.Project, e.Scaleway.Project)
	if p.Zone == "" && sameProject {
		if found := scaleway.FindNamesakes(ctx, cloud).Homes; len(found) == 1 {
			p.Zone = found[0]
		}
	}
	switch {
	case p.Bucket == e.BucketName(), sameProject && p.region() == e.Scaleway.Region:
		return outcome.Refuse(nothingDeleted, "that is the bucket or the place of the estate in "+e.File,
			"run the command with the file of the rebuilt estate, and "+name)
	case !validation.IsUUID(p.Project):
		return outcome.Refuse(nothingDeleted, p.Project+" is not the ID of a project", name)
	case p.Zone == "":
		return outcome.Refuse(nothingDeleted, "bastide cannot tell where the old estate is", name)
	case !validation.IsZone(p.Zone):
		return outcome.Refuse(nothingDeleted, p.Zone+" is not a zone", name)
	}
	return nil
}

func (p *Predecessor) checkSuccessor(ctx context.Context, e operation.Env, cloud *scaleway.Cloud) error {
	cloud.BesideNamesake = true
	inv, err := cloud.Inventory(ctx)
	if err != nil {
		return err
	}
	p.replaced = beginning(inv)
	if e.Estate.Store.Replica != nil {
		soon, cancel := context.WithTimeout(ctx, storeTimeout)
		defer cancel()
		copies, _ := offsite.Read(soon, e.Session) // without them, the old ones stay
		p.copied = slices.ContainsFunc(copies, func(c offsite.Summary) bool { return c.State == points.Whole })
	}
	record, err := e.Restores(ctx)
	if err != nil || (inv.HasServers() && !record.Rebuilds()) {
		return err
	}
	return outcome.Refuse(nothingDeleted, "no finished rebuild in "+e.Estate.Scaleway.Region+" replaces the old estate",
		advice.Run(advice.Bastide("status", advice.Env), "says how to go on"))
}

// beginning is the age of what lives exactly as long as an estate. It is zero if none of that is left.
func beginning(inv *scaleway.Inventory) (first time.Time) {
	for _, it := range inv.Items {
		lasts := it.Kind == blueprint.KindSecurityGroup || it.Kind == blueprint.KindGatewayIP
		if lasts && (first.IsZero() || it.Created.Before(first)) {
			first = it.Created
		}
	}
	return first
}

// runningWorkers show that an estate may still serve, as after a drill.
func (s *Destroyer) runningWorkers(inv *scaleway.Inventory) (names []string) {
	cloud := s.cloud
	if e, err := s.wholeFile(); err == nil { // only that knows imported names
		cloud = cloud.For(e)
	}
	for _, server := range (scaleway.Writers{Cloud: cloud}).Running(inv) {
		names = append(names, server.Name)
	}
	return names
}

// permitRetiring needs the old estate's bucket, because that has its lock and its protection.
func (s *Destroyer) permitRetiring(ctx context.Context, d *Teardown) error {
	if !s.old.replaced.IsZero() && beginning(d.Before).After(s.old.replaced) {
		return outcome.Refuse(nothingDeleted, "the estate in "+s.old.Zone+" is newer than that of "+s.Estate.File,
			"run the command with the file of the rebuilt estate; your checkout may be old")
	}
	running := strings.Join(s.runningWorkers(d.Before), ", ")
	if running != "" {
		s.Warn([]string{"warning: the old estate may still be in use, because these workers run: " + running})
	}
	if s.Estate.ControlPlaneRunsApplications() && d.Before.HasServers() {
		s.Warn([]string{"warning: the old control plane runs applications whenever it is on, so it may still be in use; " +
			"if it is off, it is started for a last snapshot, unless you add --no-last-snapshot"})
	}
	if !d.Stored && d.Before.HasServers() {
		return outcome.Refuse(nothingDeleted, "the old estate has no bucket "+s.old.Bucket,
			"correct --retire; if that bucket is lost, run destroy with the old file, without dns and edge")
	}
	if !d.Stored || (s.old.Unprotect && running == "") {
		return nil
	}
	bucket, err := s.Store()
	if err != nil {
		return err
	}
	if protected, err := bucket.Protected(ctx); err != nil || !protected {
		return err
	}
	return outcome.Refuse("the old estate in "+s.old.region()+" is protected, so "+nothingDeleted,
		"its last up had protected: true", "if nobody uses it any more, power its workers off, and add --unprotect")
}
