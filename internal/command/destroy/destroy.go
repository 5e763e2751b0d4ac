// Package destroy deletes an estate, and proves that nothing is left.
package destroy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/backup"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
)

// Options are the flags of destroy.
type Options struct {
	Data    []string // classes of data to delete too
	Expired bool     // only an estate that is past its deadline
	Show    func(Teardown)

	Retire *Predecessor // this estate goes, and the file's stays; optional

	OtherSecrets bool // delete the estate even if it was created with other secrets than the environment's

	NoSnapshot bool               // take no last snapshot
	Unattended bool               // flags have answered the question, so nobody may be there to type a key
	Saved      func(LastSnapshot) // optional; gets the last snapshot as soon as it is safe
}

// anySecrets reports whether the user has chosen the estate by something else than the environment's secrets.
func (o Options) anySecrets() bool { return o.OtherSecrets || o.Expired || o.Retire != nil }

// Item and Kept are rows of a teardown.
type (
	Item = scaleway.Item
	Kept = scaleway.Kept
)

// Destroyer plans teardowns and applies them.
type Destroyer struct {
	*session.Session
	NoCluster bool // the cluster is not asked to delete what it created

	cloud  *scaleway.Cloud
	whole  *session.Session    // has the whole file, while destroy needs only its first lines
	addOns *addons.Layer       // of its cluster
	saved  addons.LastSnapshot // by this run
	old    *Predecessor        // nil if the file is this estate's own

	expired bool // the estate is past its deadline, so the last snapshot is optional

	claims *claims // see readClaims
	silent bool    // connect asks, prints and opens nothing
}

// Run deletes the estate. It returns the last teardown, also after a failure.
func Run(ctx context.Context, e operation.Env, o Options) (d Teardown, err error) {
	if o.Retire == nil {
		if err := Permitted(e.Estate); err != nil {
			return d, err
		}
		if err := checkOwnership(ctx, e.Session, o); err != nil {
			return d, err
		}
		return deleteEstate(ctx, e, o)
	}
	old, err := o.Retire.open(ctx, e)
	if err != nil {
		return d, err
	}
	defer func() { _ = old.Close() }()
	d, err = deleteEstate(ctx, old, o)
	if old.Wrote() {
		e.MarkChanged()
	}
	return d, err
}

// checkOwnership refuses an estate with other secrets. An unattended run prompts for no age key.
func checkOwnership(ctx context.Context, s *session.Session, o Options) error {
	if o.anySecrets() {
		return nil
	}

	if c := s.Config(); o.Unattended && c.Ask != nil {
		c.Ask = nil
		s = session.New(s.Estate, c)
		defer func() { _ = s.Close() }()
	}
	return ownership.Check(ctx, s, ownership.Deletes)
}

func deleteEstate(ctx context.Context, e operation.Env, o Options) (d Teardown, err error) {
	name := e.Estate.Name
	// A predecessor's cluster keeps its Services, because its controllers may share their DNS names with the successor.
	s := &Destroyer{Session: e.Session, old: o.Retire, NoCluster: o.Retire != nil, expired: o.Expired}
	defer s.leaveCluster()
	look := func(ctx context.Context) (_ *Teardown, err error) {
		if d, err = s.Teardown(ctx, o.Data); err == nil && o.Expired && stays(name, d.Before.Expires) != "" {
			err = outcome.Refuse("nothing was done", "another run changed the deadline: "+stays(name, d.Before.Expires), "")
		}
		if err == nil {
			s.NoteDoor(d.Before)
			err = cmp.Or(s.permittedByBucket(ctx, &d), d.permitLocalVolumes())
		}
		return &d, err
	}
	err = operation.Run(ctx, e, e.User, look, func(_ context.Context, d *Teardown) (*operation.Proposal, error) {
		p := propose(d, e.Command())
		p.Show = func() {
			o.Show(*d)
			e.Warn(d.sharedKeyWarnings())
			if d.Stored {
				backup.WarnOfRunningCopy(ctx, e.Session, "", "it may leave unencrypted data at Scaleway after destroy")
			}
		}
		without := cmp.Or(p.Resume, e.Command()) + " --no-last-snapshot"
		if o.NoSnapshot {
			p.Resume = without
		}
		p.Apply = func(ctx context.Context, report operation.Report) error {
			if err := s.lastSnapshot(ctx, d, o); err != nil {
				return err
			}
			if !s.expired { // what is left after a failure cannot give one
				e.User.Resume(without)
			}
			return s.Destroy(ctx, d, report)
		}
		return p, nil
	})
	if err == nil {
		d.Keys, d.KeysUnread = s.cloud.Identity().KeysLeft(ctx)
	}
	return d, err
}

// propose asks for a yes or, if data would be deleted, for the estate's name.
func propose(d *Teardown, command string) *operation.Proposal {
	p := &operation.Proposal{Title: "destroy " + d.Plan.Estate, Plan: d.Plan, OtherWork: d.Stored || d.Copies > 0}
	if data := d.Data(); len(data) > 0 {
		p.Loss = fmt.Sprintf("This deletes the estate, and you lose this data for good: %s", strings.Join(data, ", "))
		p.Resume = command + shell.ListFlag("--delete-data", data) + " --confirm " + shell.Word(d.Plan.Estate)
	}
	if d.old != nil && (p.Loss != "" || len(d.Plan.Actions) > 0) {
		p.Loss = cmp.Or(p.Loss, "This deletes all except what is kept") + ". It is about " + d.Title() +
			" of the project " + d.old.Project + ", and the rebuilt estate stays"
		p.Resume = cmp.Or(p.Resume, command+" --confirm "+shell.Word(d.Plan.Estate))
	}
	except := ""
	if len(d.Kept)+len(d.PerhapsKept()) > 0 {
		except = ", except what is kept"
	}
	if len(d.Plan.Actions) > 0 {
		// otherwise at most the estate's bucket goes, and only if it holds nothing but locks and journals
		p.Question = "Delete " + d.Plan.Estate + except + "?"
	}
	return p
}

// Stays says why an estate has not expired; empty if it has.
func Stays(ctx context.Context, s *session.Session) (string, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return "", err
	}
	inv, err := cloud.Inventory(ctx)
	if err != nil {
		return "", err
	}
	return stays(s.Estate.Name, inv.Expires), nil
}

func stays(name string, deadline time.Time) string {
	switch {
	case deadline.IsZero():
		return name + " has no deadline, so it stays"
	case time.Now().After(deadline):
		return ""
	}
	return name + " stays until " + outcome.Time(deadline)
}

// forCluster limits the wait of destroy for an answer of the cluster, which may be broken.
const forCluster = 30 * time.Second

// askCluster asks the cluster about its load balancers, if it may have something to delete at
// Scaleway. It says whether the cluster answers. Without it, destroy deletes by tags and names.
func (s *Destroyer) askCluster(ctx context.Context, inv *scaleway.Inventory, data []string) bool {
	goes := func(k blueprint.Kind) bool {
		return k == blueprint.KindClusterBalancer ||
			(k == blueprint.KindClusterVolume && slices.Contains(data, blueprint.DataVolumes))
	}
	created := slices.ContainsFunc(inv.Items, func(it scaleway.Item) bool { return goes(it.Kind) })
	perhaps := slices.ContainsFunc(inv.Lookalikes, func(l scaleway.Lookalike) bool { return goes(l.Kind) })
	if (!created && !perhaps) || !inv.HasServers() || s.NoCluster {
		return false
	}
	asking, cancel := context.WithTimeout(ctx, forCluster)
	defer cancel()
	services, err := s.services(asking, inv)
	if err != nil {
		s.NoCluster = true
		if told, ok := errors.AsType[*outcome.Error](err); ok {
			err = errors.New(told.Summary()) // its advice is for an estate that stays
		}
		if created && ctx.Err() == nil {
			s.Notice("the cluster cannot delete what it created at Scaleway, so bastide does it: " + err.Error())
		}
		return false
	}
	reserved := map[string]bool{}
	for _, v := range services {
		reserved[v.UID] = v.Reserved
	}
	inv.Served(reserved)
	return true
}

func (s *Destroyer) services(ctx context.Context, inv *scaleway.Inventory) ([]addons.Service, error) {
	if s.addOns == nil {
		if err := s.connect(ctx, inv); err != nil {
			return nil, err
		}
	}
	api, err := s.addOns.API()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	return addons.ListServices(ctx, api)
}

// wholeFile reads what is needed to find the nodes. Its warnings do not matter now.
func (s *Destroyer) wholeFile() (*estate.Estate, error) {
	e, _, err := estate.LoadFor(s.Config().Path, estate.Layout)
	if err == nil && s.old != nil {
		e = s.old.file(e)
	}
	return e, err
}

// connect reaches the cluster by the whole file.
func (s *Destroyer) connect(ctx context.Context, inv *scaleway.Inventory) error {
	c := s.Config()
	c.Need, c.Writes = estate.Layout, false
	e, err := s.wholeFile()
	if err != nil {
		return outcome.Refuse(c.Path+" cannot be used", "", "").Because(err)
	}
	c.Outer = s.Session
	if s.silent {
		c.Ask = nil
		c.Note = func(string, string) {}
		c.Notice = func(string) {}
	}
	s.whole = session.New(e, c)
	if s.silent {
		s.whole.KeepClosed()
	}
	v, err := s.whole.Around(inv, session.Request{})
	if err == nil {
		v.Live = inv.Live(v.Graph)
		err = s.whole.Connect(ctx, v)
	}
	if err == nil {
		s.addOns = v.AddOns
	}
	return err
}

func (s *Destroyer) leaveCluster() {
	if s.whole != nil {
		_ = s.whole.Close()
	}
}

// addCleanup lets the cluster go first in a teardown.
func (d *Teardown) addCleanup(name string) {
	step := blueprint.Step{ID: blueprint.ID(blueprint.KindCleanup, name), Kind: blueprint.KindCleanup, Name: name}
	for i := range d.Plan.Actions {
		needs := &d.Plan.Actions[i].Step.Needs
		*needs = append(*needs, step.ID)
	}
	d.Plan.Actions = slices.Insert(d.Plan.Actions, 0, plan.Action{Step: step, Op: plan.Delete, Disruption: plan.None,
		Reason: "the cluster deletes what it created at Scaleway"})
}

// cleanUp lets the cluster delete what it created. What it leaves, the next steps delete.
func (s *Destroyer) cleanUp(ctx context.Context, d *Teardown, step string) error {
	err := s.addOns.Vacate(ctx, step, slices.Contains(d.data, blueprint.DataVolumes), s.saved)
	s.leaveCluster() // the door would break with the gateway
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		s.Notice("the cluster did not delete all that it created at Scaleway, so bastide deletes the rest: " + err.Error())
	}
	return nil
}
