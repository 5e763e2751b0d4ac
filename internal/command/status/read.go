// Package status reads an estate, and says whether it is healthy.
//
// [Read] asks Scaleway, the nodes and Kubernetes, and returns what they said. [Judge] is a pure function that turns
// those answers into problems. watch and maintain use both, so each problem of status is also an alert.
//
// # Add a problem
//
//  1. Define its cause in outcome/problem, as the comment of that package says.
//  2. If [Status] lacks the facts, add a field, and add a [Probe] to [Probes] that reads them. Its Hides lists your
//     cause, so that its failure becomes a [problem.Gap], and ends no alert.
//     Make no further round of calls if you can avoid it.
//  3. In judge.go, write a method of judge, and call it in Judge. It adds each problem as below. The rank orders the
//     list; finding.go has all ranks. If another problem can explain yours, pass that one to add as well, and yours
//     becomes its consequence.
//  4. Add a test to judge_test.go. Break the healthy estate that newWorld returns, and call
//     w.wantCauses("node-off"). Then run make quick.
//
// This is how step 3 adds a problem:
//
//	j.add(newFinding(rankNode, problem.NodeOff, node, node+" is off").run(advice.Up(), "starts it"))
package status

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/expiry"
	"bastide/internal/backup/loss"
	"bastide/internal/backup/loss/lossreport"
	"bastide/internal/edge"
	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll/once"
	"bastide/internal/session"
	"bastide/internal/session/guard"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/etcd"
	"bastide/internal/team"
	"bastide/internal/ui"
	"bastide/internal/vault"
	"bastide/internal/workload/cnpg"
)

// Status is the current state of an estate.
type Status struct {
	Survey       *session.Survey
	ControlPlane diagnosis.State // it has no nodes without the secrets bundle
	Off          []string        // nodes
	Nodes        []talos.NodeStatus
	Etcd         *etcd.Health
	Endpoint     string
	Kubernetes   []kube.Node
	Version      string            // the Kubernetes version
	APIErr       error             // why the Kubernetes API did not answer
	Checks       []talos.Check     // the same as at the end of up
	Deleted      []problem.Problem // objects in Kubernetes whose resources are gone
	stuck        []stuckVolume
	backlog      []problem.Problem // work that the built-in controllers have not done
	unplaced     []problem.Problem
	lapses       []guard.Lapse
	rulesDenied  bool // the API key may not read the rules of the estate's bucket
	replica      replicaRules
	policyNotes  []string // why the bucket's policy was not compared in full
	fenced       []cnpg.Fenced
	Lost         []problem.Problem // data that is needed, and exists only in backups
	Waiting      []ui.DeletedVolume
	Expiry       expiry.Rule       // by which those are deleted
	Edge         edge.Report       // hosts that are not served, and the certificates
	Tight        []problem.Problem // etcd databases that are close to their quota
	Applications Applications
	Rounds       incluster.Rounds // of the maintenance pod
	Pending      []string
	Expiries     []Expiry
	OldConfigs   []Expiry           // kubeconfigs from before a renewal, which may still be in use
	Gaps         problem.Gaps       // what was not checked
	Barred       vault.LeaversError // keys in the file that were removed from the estate earlier
	Backup       *Backup            // nil if there is nothing to say
	Points       *Points            // likewise
	VolumesSince time.Time          // since when claims have volumes; zero if they have none, or were not read

	ProductErr     error    // why a product that the file uses could not be read
	Incomplete     bool     // the disks or the load balancers are unknown, so no change may rest on this survey
	UnusedProducts []string // a note for each that could not be read; Pending has them too

	Restores       restores.Record
	RestoresUnread error

	dnsOutage *dnsOutage // nil if there is none
	lossFacts lossreport.Facts
	keyTrials []*keyTrial
	keysAsked *int // how many API keys were known when they were tried
	expiryErr error
	usage     claimUsage
	products  []problem.Problem // those that the file uses, and that could not be read

	boundClaims []string // as NAMESPACE/NAME
}

// readOnce is one attempt of Read.
func readOnce(ctx context.Context, s operation.Env) (*Status, error) {
	if _, err := s.Cloud(ctx); err != nil {
		return nil, err
	}

	readingBucket := once.Go(ctx, func(ctx context.Context) bucketReading { return readBucket(ctx, s) })
	defer readingBucket.Stop()

	s.Memory.Refresh(ctx)
	ctx = argo.WithoutRepositoryNotice(ctx)

	ahead := &session.Early[objects]{Stage: session.WithNodes,
		Read: func(ctx context.Context, v *session.Survey) *objects { return new(readObjects(ctx, clusterOf(v))) }}
	defer ahead.Stop()
	early := &session.Early[Status]{Stage: session.WithAddOns,
		Read: func(ctx context.Context, v *session.Survey) *Status { return readEarly(ctx, s, v) }}
	defer early.Stop()

	v, err := s.Survey(ctx, session.Request{Created: true, Checks: true, Purpose: session.ForStatus,
		Early: []session.EarlyReading{ahead, early}})
	// A survey of the wrong cluster comes with an error, which the status reports as a problem.
	wrongCluster := v != nil && v.WrongCluster != nil
	if err != nil && !wrongCluster {
		return nil, err
	}

	if err := s.RefuseSecondHome(ctx, v); err != nil {
		return nil, err
	}
	if err := s.RefuseNewBucket(ctx, v, session.AskPlanToMove); err != nil {
		return nil, err
	}
	if err := s.ObserveTeam(v); err != nil {
		return nil, err
	}
	if err := needsDisks(v); err != nil {
		return nil, err
	}

	st := cmp.Or(early.Result(ctx), &Status{Survey: v})
	st.ControlPlane = v.Etcd
	st.Barred = team.Barred(s.Estate, s.Vault())
	st.Incomplete = incomplete(v)
	if v.Cluster != nil {
		st.Off = v.Cluster.Off(v.Live)
	}

	var wg sync.WaitGroup
	var peopleErr error
	if v.Inventory.HasServers() {
		wg.Go(func() {
			st.askAboutKeys(ctx, s)

			var people []Expiry
			people, st.OldConfigs, peopleErr = peopleExpiries(v.Team, s.Memory)
			// After an error, people is empty. The error becomes a gap below.
			st.AddExpiries(people...)
			if at := v.Inventory.Expires; !at.IsZero() {
				st.Expiries = append([]Expiry{estateExpiry(at)}, st.Expiries...)
			}
		})
	}

	canAsk := reachable(v)
	if canAsk {
		st.Endpoint = config.AddressesOf(v.Graph, v.Estate, v.Inventory.GatewayIP()).Endpoint()
		v.Cluster.Reach.Place(v.Live)
	}

	wg.Go(func() {
		bucket := readingBucket.Wait()
		st.ControlPlane.Snapshots = snapshotsOf(bucket.snapshots, bucket.snapshotsErr, bucket.restores.Cluster)
		st.ControlPlane.Snapshots.File = v.LeftByDestroy()
		st.Restores = bucket.restores
		st.RestoresUnread = bucket.restoresErr
		if canAsk {
			st.Backup = backupState(ctx, v, bucket.snapshots, bucket.snapshotsErr)
			st.Points = bucket.points.compare(ctx, s.Session, st)
		}
	})

	if canAsk {
		st.ask(ctx, s, ahead)
	}
	wg.Wait()

	bucket := readingBucket.Wait()
	st.lossFacts.Emptied = bucket.emptied
	st.lossFacts.Unread = bucket.emptiedErr
	st.noteUnreadProducts(s.Session)
	st.findLost(ctx, s.Session)
	st.noteUnreadBackups(bucket.snapshotsErr)
	st.takeSafeguards(bucket.guards, bucket.guardsErr)
	st.replica = bucket.replica
	st.noteUncheckedPod()
	st.noteUncheckedManifests()
	st.Gaps = append(st.Gaps, v.ValueGaps()...)
	st.noteNeededLeftovers(ctx, s.Session)
	st.noteStoppedDestroy(ctx, s.Session)
	noteUnreadKeys(ctx, s.Session, st)
	st.noteUntriedKeys()
	st.Fail(ExpiryProbe, st.expiryErr)
	st.Fail(peopleProbe, peopleErr)
	if err := s.Memory.Unread(); err != nil && peopleErr == nil && s.Pod() == nil { // the pod has nobody's keys
		st.Gaps = append(st.Gaps, st.BucketGap(teamProbe, err))
	}
	st.AddExpiries(edgeExpiries(st.Edge.Certificates)...)

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, outcome.CannotTell("the state of "+s.Estate.Name+" is not known",
			"the command timed out while querying the nodes", "give it more time").Because(ctx.Err())
	}
	return st, ctx.Err()
}

// bucketReading is what status reads from the estate's bucket.
type bucketReading struct {
	snapshots    []store.Snapshot
	snapshotsErr error
	restores     restores.Record
	restoresErr  error
	points       pointRecords
	emptied      map[string]string
	emptiedErr   error
	guards       guard.Changes
	guardsErr    error
	replica      replicaRules
}

// readBucket asks for all of it at the same time. It needs no survey.
func readBucket(ctx context.Context, s operation.Env) (b bucketReading) {
	var reading sync.WaitGroup
	reading.Go(func() { b.points = readPointRecords(ctx, s.Session) })
	reading.Go(func() { b.emptied, b.emptiedErr = loss.ReadEmptied(ctx, s.Session) })
	reading.Go(func() { b.guards, b.guardsErr = guard.Ask(ctx, s.Session)() })
	reading.Go(func() { b.replica = readReplicaRules(ctx, s.Session) })
	b.snapshots, b.snapshotsErr = s.Snapshots(ctx)
	if b.snapshotsErr == nil {
		b.restores, b.restoresErr = s.Restores(ctx)
	}

	reading.Wait()
	return b
}

// noteUnreadBackups lists the causes that a failed reading of the bucket may hide.
func (st *Status) noteUnreadBackups(snapshotsErr error) {
	st.failReported(cmp.Or(snapshotsErr, st.RestoresUnread), problem.RestoreUnfinished)
	if b := st.Backup; b != nil {
		st.failReported(b.Unread, problem.BackupLate)
		st.Fail(backupSinceProbe, b.sinceUnread)
	}

	if p := st.Points; p != nil {
		st.failReported(p.Unread, problem.PointLate, problem.PointPartial, problem.PointBroken)
		st.failReported(cmp.Or(p.Unread, p.Checks.Unread, p.CopyChecks.Unread),
			problem.BackupCheckFailed, problem.BackupCheckLate)
	}
}

// ask queries the nodes, etcd, Kubernetes and the load balancer at the same time. If all of them work, readEarly has
// asked them already, and only the objects of Kubernetes are left.
func (st *Status) ask(ctx context.Context, s operation.Env, ahead *session.Early[objects]) {
	v := st.Survey
	answered := st.Etcd != nil
	reading := once.Go(ctx, func(ctx context.Context) objects { return earlyOrNew(ctx, ahead.Result(ctx), clusterOf(v)) })
	defer reading.Stop()

	var nodes sync.WaitGroup
	if !answered {
		nodes.Go(func() { st.askNodes(ctx, s) })
	}
	if v.WithoutTalos() {
		st.takeView()
	} else if !answered {
		st.Kubernetes, st.APIErr = v.Cluster.Reach.KubernetesNodes(ctx)
	}
	if st.APIErr != nil {
		reading.Cancel()
	}

	st.takeObjects(ctx, reading.Wait())
	nodes.Wait()
	if !answered && st.APIErr == nil {
		st.usage = readUsage(ctx, st)
	}

	st.Fail(usageProbe, st.usage.unread)
	for _, t := range st.Tight {
		st.Pending = append(st.Pending, t.String())
	}
}

// askNodes asks Talos and the load balancer.
func (st *Status) askNodes(ctx context.Context, s operation.Env) {
	var served []talos.Check
	var balancer sync.WaitGroup
	if !balancersUnread(st.Survey) {
		balancer.Go(func() { served = s.Served(ctx, st.Survey, st.Off...) })
	}
	if !st.Survey.WithoutTalos() {
		st.askTalos(ctx)
	}

	balancer.Wait()
	st.Checks = append(st.Checks, served...)
}

// askTalos queries the nodes and etcd at the same time, for what the status does not have from the survey.
func (st *Status) askTalos(ctx context.Context) {
	v := st.Survey
	var wg sync.WaitGroup
	defer wg.Wait()

	wg.Go(func() { st.Checks = v.Cluster.VerifyUnchanged(ctx, v.Inventory.GatewayIP(), st.Off...) })
	if st.Etcd == nil {
		wg.Go(func() { st.Nodes = v.Cluster.Nodes(ctx, st.Off...) })
		st.Etcd = new(v.Cluster.Etcd().Health(ctx, st.Off...))
	}

	st.Etcd = new(v.Cluster.Etcd().WithQuotas(ctx, *st.Etcd))
	st.Tight = v.Cluster.Etcd().SpaceProblems(ctx, *st.Etcd)
}

// Snapshots returns what a restore would find in the bucket, for the diagnosis. err is the error of listing the etcd
// snapshots.
func Snapshots(ctx context.Context, s *session.Session, all []store.Snapshot, err error) diagnosis.Snapshots {
	var r restores.Record
	if err == nil {
		r, err = s.Restores(ctx) // without it, the diagnosis does not claim to know the bucket
	}
	return snapshotsOf(all, err, r.Cluster)
}

func snapshotsOf(all []store.Snapshot, err error, entry restores.Entry) diagnosis.Snapshots {
	out := diagnosis.Snapshots{Listed: err == nil, OfPoint: entry.KeepsWorkersOff()}
	if snap, ok := store.ChooseForRescue(all, time.Time{}); ok {
		out.Newest = snap.Taken
	} else if len(all) > 0 { // these also keep up from creating an empty cluster
		out.Newest = all[len(all)-1].Taken
	}

	if entry.ChoosesData() {
		out.Restoring = entry.SourceName()
	}
	return out
}
