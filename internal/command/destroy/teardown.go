package destroy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/identity"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// Teardown is the plan of a destroy: what exists, what it deletes in which order, and what it
// keeps.
type Teardown struct {
	Before   *scaleway.Inventory
	Plan     plan.Plan
	Kept     []scaleway.Kept
	After    *scaleway.Inventory         // what exists afterwards; nil before
	Stored   bool                        // the estate's bucket exists
	Replica  string                      // the replica that keeps its copies; empty if there is none
	Copies   int                         // how many copies of the secrets bundle it deletes from the replica
	bucket   string                      // the name of the estate's bucket
	replica  *store.Shelf                // has these copies
	data     []string                    // the classes that the user named
	local    []string                    // the servers that may have local volumes
	removals map[string]scaleway.Removal // by step ID
	claims   map[string]string           // of the kept volumes, by their ID

	Keys       []identity.StoredKey // the cluster's API keys, which stay; read at the end
	KeysUnread error                // why they could not be listed

	old     *Predecessor // nil unless it is retired
	command string
}

// Title tells the estate from its successor.
func (d Teardown) Title() string {
	if d.old != nil {
		return "the old " + d.Plan.Estate + " in " + d.old.region()
	}
	return d.Plan.Estate
}

// DeleteWith is the option that deletes classes of data. For a predecessor it is the whole command, because the option
// alone would delete the successor.
func (d Teardown) DeleteWith(classes ...blueprint.Data) string {
	if d.old != nil {
		return d.DeleteCommand(classes...)
	}
	return "--delete-data " + strings.Join(classes, ",")
}

// DeleteCommand returns the command that deletes classes of data.
func (d Teardown) DeleteCommand(classes ...blueprint.Data) string {
	return d.command + " --delete-data " + strings.Join(classes, ",")
}

// takesStore reports whether the user named the class of the estate's own bucket. The bucket is not
// a step: it holds the lock, so it goes last.
func (d Teardown) takesStore() bool { return slices.Contains(d.data, blueprint.DataStore) }

// AtStake is the plan in the order of its names, with the estate's own bucket, if that is deleted with its data.
func (d Teardown) AtStake() plan.Plan {
	p := d.Plan
	p.Actions = slices.SortedFunc(slices.Values(p.Actions), func(a, b plan.Action) int {
		return strings.Compare(a.Step.ID, b.Step.ID)
	})
	if d.Stored && d.takesStore() {
		bucket := blueprint.Step{
			Kind: blueprint.KindStore, Name: d.bucket + " (snapshots of etcd, copies of the secrets bundle)",
		}
		p.Actions = append(p.Actions, plan.Action{Step: bucket, Op: plan.Delete})
	}
	return p
}

// PerhapsKept is the estate's own bucket, unless the user named its class. Only the end of the run shows whether it
// holds anything worth keeping.
func (d Teardown) PerhapsKept() []Kept {
	if !d.Stored || d.takesStore() {
		return nil
	}
	bucket := Item{Kind: blueprint.KindStore, Name: d.bucket, CloudID: d.bucket}
	return []Kept{{Item: bucket, Class: blueprint.DataStore, Why: "it may hold backups"}}
}

// Going lists the resources that the plan deletes.
func (d Teardown) Going() (items []Item) {
	for _, r := range d.removals {
		if !r.Claim {
			items = append(items, r.Item)
		}
	}
	return items
}

// Unread lists what the last reading of the project could not read.
func (d Teardown) Unread() []string {
	if d.After != nil {
		return d.After.Unread
	}
	return d.Before.Unread
}

// Data are the classes of data that the destroy would delete.
func (d Teardown) Data() []string {
	var out []string
	for _, r := range d.removals {
		if class := r.Item.Kind.Data(); class != "" && !r.Claim && !slices.Contains(out, class) {
			out = append(out, class)
		}
	}
	if (d.Stored || d.Copies > 0) && d.takesStore() {
		out = append(out, blueprint.DataStore)
	}
	if len(d.local) > 0 || (slices.Contains(d.data, blueprint.DataLocal) && d.Before.HasServers()) {
		out = append(out, blueprint.DataLocal)
	}
	slices.Sort(out)
	return out
}

// Teardown reads what exists and plans its deletion. It keeps data unless the user named its class.
// If the cluster works, it first deletes what it created itself.
func (s *Destroyer) Teardown(ctx context.Context, data []string) (Teardown, error) {
	for _, class := range data {
		if !slices.Contains(blueprint.DataClasses, class) {
			return Teardown{}, outcome.Refuse("nothing was done", "--delete-data does not know "+class,
				"use one or more of "+strings.Join(blueprint.DataClasses, ", "))
		}
	}
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return Teardown{}, err
	}
	s.cloud = cloud
	inv, stored, err := s.read(ctx)
	if err != nil {
		return Teardown{}, err
	}
	answers := s.askCluster(ctx, inv, data)
	claims := s.readClaims(ctx, inv, stored)
	inv.OfClaims = claims.ClaimVolumes
	t, err := cloud.Teardown(inv, data)
	if err != nil {
		return Teardown{}, err
	}
	d := Teardown{Before: inv, Kept: t.Kept, Stored: stored, bucket: s.Estate.BucketName(), data: data,
		removals: map[string]scaleway.Removal{}, old: s.old, command: s.Command(), local: s.withLocalVolumes(inv)}
	names := stepNames(t.Removals)
	for _, r := range t.Removals {
		d.removals[names[r.ID]] = r
	}
	d.Plan = s.teardownPlan(t.Removals, names)
	if answers {
		d.addCleanup(s.Estate.Name)
	}
	d.claims = claims.names
	err = s.addReplica(ctx, &d)
	return d, err
}

// read also says whether the estate's bucket exists. If it does, the file has the right region, even if another region
// has an estate of this name.
func (s *Destroyer) read(ctx context.Context) (inv *scaleway.Inventory, stored bool, err error) {
	bucket, unread := s.Store()
	if unread == nil {
		stored, unread = bucket.Exists(ctx)
	}
	s.cloud.BesideNamesake = stored || s.old != nil
	if inv, err = s.cloud.WholeInventory(ctx); err != nil || unread != nil {
		return nil, false, cmp.Or(err, unread)
	}
	inv.Replaced = s.old != nil
	inv.AskNamesakes(ctx, s.cloud, nil)
	return inv, stored, nil
}

// teardownPlan turns removals into steps.
func (s *Destroyer) teardownPlan(removals []scaleway.Removal, names map[string]string) plan.Plan {
	p := plan.Plan{Estate: s.Estate.Name}
	for _, r := range removals {
		step := blueprint.Step{ID: names[r.ID], Kind: r.Item.Kind, Name: r.Item.Name, Spec: r.Item.Spec}
		for _, first := range r.After {
			step.Needs = append(step.Needs, names[first])
		}
		a := plan.Action{Step: step, Op: plan.Delete, Reason: "it is part of " + s.Estate.Name, Disruption: plan.None}
		if r.Claim {
			a.Op, a.Reason = plan.Update, "it has no tags, but its node belongs to "+s.Estate.Name
		}
		p.Actions = append(p.Actions, a)
	}
	return p
}

func stepNames(removals []scaleway.Removal) map[string]string {
	names, taken := map[string]string{}, map[string]bool{}
	for _, r := range removals {
		name := blueprint.ID(r.Item.Kind, r.Item.Name)
		if r.Claim {
			name = "mark " + name
		}
		if taken[name] {
			name += " " + r.Item.CloudID
		}
		taken[name], names[r.ID] = true, name
	}
	return names
}

// lastLook limits the last reading after a failed destroy.
const lastLook = 30 * time.Second

// Destroy carries out a teardown: first the plan, then the copies in the replica, then the estate's
// bucket with the lock in it. It reads the project again after the plan, even if that
// failed: leftovers cost money.
func (s *Destroyer) Destroy(ctx context.Context, d *Teardown, report operation.Report) error {
	if !d.Plan.Empty() {
		if err := s.DeleteAll(ctx, d, report); err != nil {
			return err
		}
	}
	if d.Copies > 0 {
		if err := d.replica.Clear(ctx); err != nil {
			return err
		}
	}
	if d.replica != nil {
		replica, err := s.ReplicaStore()
		if err == nil {
			err = clearPointCopies(ctx, replica)
		}
		if err == nil {
			err = replica.ClearSnapshots(ctx)
		}
		if err != nil {
			return err
		}
	}
	stays, err := s.Held().Retire(ctx, d.takesStore())
	if stays {
		bucket := s.Estate.BucketName()
		d.Kept = append(d.Kept, scaleway.Kept{Item: scaleway.Item{Kind: blueprint.KindStore, Name: bucket, CloudID: bucket},
			Class: blueprint.DataStore, Why: "it holds more than locks and journals"})
	}
	return err
}

// DeleteAll applies the plan, and reads the project again.
func (s *Destroyer) DeleteAll(ctx context.Context, d *Teardown, report operation.Report) error {
	err := s.Each(ctx, d.Plan, report, func(ctx context.Context, a plan.Action) error {
		if a.Step.Kind == blueprint.KindCleanup {
			return s.cleanUp(ctx, d, a.Step.ID)
		}
		r := d.removals[a.Step.ID]
		if r.Item.Kind == blueprint.KindBucket && !r.Claim {
			if err := operation.EmptyBucket(ctx, s.Session, r.Item.Name); err != nil {
				return err
			}
		}
		return s.cloud.Delete(ctx, r)
	})
	if err != nil {
		// ctx may have run out of time.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastLook)
		defer cancel()
		if inv, unread := s.cloud.WholeInventory(ctx); unread == nil {
			d.After = inv
		}
		return err
	}
	if d.After, err = s.cloud.WholeInventory(ctx); err != nil {
		return outcome.Unproven(err)
	}
	if left := len(d.Left()); left > 0 {
		return outcome.Fail("could not delete the whole estate", fmt.Sprintf("%d resources are left", left), "run the command again")
	}
	return nil
}

// Left is what still exists and should not.
func (d *Teardown) Left() (left []scaleway.Item) {
	if d.After == nil {
		return nil
	}
	for _, it := range d.After.Items {
		if !slices.ContainsFunc(d.Kept, func(k scaleway.Kept) bool { return k.Item.CloudID == it.CloudID }) {
			left = append(left, it)
		}
	}
	return left
}

// addReplica adds the replica's copies of the bundle to a teardown. They stay, and the replica is
// not asked, unless the user named the class of the estate's bucket. Then the replica must answer
// before anything is deleted.
func (s *Destroyer) addReplica(ctx context.Context, d *Teardown) error {
	if s.Estate.Store.Replica == nil {
		return nil
	}
	if !d.takesStore() {
		d.Replica = fmt.Sprintf("%s at %s", s.Estate.Store.Replica.Bucket,
			objects.ReplicaAddress(s.Estate, s.Config().LookupEnv))
		return nil
	}
	replica, err := s.Replica()
	if err != nil {
		return err
	}
	copies, err := replica.List(ctx)
	if err != nil && objects.Code(err) != "NoSuchBucket" {
		return err
	}
	if why, err := s.whyFolderStays(ctx, d); err != nil {
		return err
	} else if why != "" {
		s.Warn([]string{"the folder " + s.Estate.BucketName() + " stays in the replica, because " + why})
		return nil
	}
	d.replica, d.Copies = replica, len(copies)
	return nil
}
