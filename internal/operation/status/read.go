// Package status reads an estate, and says whether it is healthy.
package status

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"bastide/internal/addons/edge"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/ui"
)

// Status is the current state of an estate.
type Status struct {
	Env          string // the environment, quoted for a command
	Survey       *session.Survey
	ControlPlane diagnosis.State // it has no nodes without the secrets bundle
	Off          []string        // nodes
	Nodes        []talos.NodeStatus
	Etcd         *talos.EtcdHealth
	Endpoint     string
	Kubernetes   []talos.KubernetesNode
	Version      string          // of Kubernetes
	APIErr       error           // why the Kubernetes API did not answer
	Checks       []talos.Check   // the same as at the end of up
	Deleted      []ui.Problem    // objects in Kubernetes whose resources are gone
	Edge         []edge.Trouble  // hosts that are not served
	Tight        []talos.Trouble // databases of etcd that near their quota
	Pending      []string
	Expiries     []Expiry
	Unchecked    []string // causes that a failed call may hide
	Backup       *Backup  // nil if there is nothing to say

	certificates []edge.Certificate
}

// Read reads the cloud and, if there are nodes and a secrets bundle, the cluster. If it runs out
// of time it returns an error, so that a node that was not asked in time is not shown as broken.
func Read(ctx context.Context, s operation.Env) (*Status, error) {
	if _, err := s.Cloud(ctx); err != nil {
		return nil, err
	}
	var all []store.Snapshot
	var unlisted error
	var snapshots diagnosis.Snapshots
	var bucket sync.WaitGroup // it needs no survey
	early, cancel := context.WithCancel(ctx)
	ahead := &objectsAhead{env: s.Path()}
	defer ahead.running.Wait()
	defer bucket.Wait()
	defer cancel()
	bucket.Go(func() {
		all, unlisted = s.Snapshots(early)
		snapshots = Snapshots(early, s.Session, all, unlisted)
	})
	v, err := s.Survey(ctx, session.Request{Created: true, Checks: true, Reached: func(v *session.Survey) { ahead.begin(early, v) }})
	if err != nil && (v == nil || v.WrongCluster == nil) {
		return nil, err
	}
	if err := s.ObserveTeam(v); err != nil {
		return nil, err
	}
	st := &Status{Env: s.Path(), Survey: v, ControlPlane: v.Etcd}
	st.ControlPlane.Env = st.Env
	if v.Cluster != nil {
		st.Off = v.Cluster.Off(v.Live)
	}
	var wg sync.WaitGroup
	var keyUnread bool
	if v.Inventory.HasServers() {
		wg.Go(func() {
			st.Expiries, keyUnread = expiries(ctx, s, v)
			st.Expiries = append(st.Expiries, peopleExpiries(v.Team, s.Path())...)
			slices.SortStableFunc(st.Expiries, func(a, b Expiry) int { return a.At.Compare(b.At) })
			if at := v.Inventory.Expires; !at.IsZero() {
				st.Expiries = append([]Expiry{{"the estate", at, time.Hour, "after " + at.Local().Format(time.TimeOnly) +
					", `bastide destroy --expired` deletes it; keep it longer with `bastide up " + s.Path() + " --ttl 4h`"}}, st.Expiries...)
			}
		})
	}
	asks := v.Cluster != nil && v.Inventory.HasServers() && (v.Inventory.GatewayIP().IsValid() || s.Estate.Public()) && v.NoAccess == nil
	if asks {
		st.Endpoint = config.AddressesOf(v.Graph, v.Estate, v.Inventory.GatewayIP()).Endpoint()
		v.Cluster.Place(v.Live)
	}
	wg.Go(func() {
		bucket.Wait()
		st.ControlPlane.Snapshots = snapshots
		if asks {
			st.Backup = backupState(ctx, v, all, unlisted)
		}
	})
	if asks {
		st.ask(ctx, s, ahead)
	}
	wg.Wait()
	if keyUnread {
		st.Unchecked = append(st.Unchecked, causeExpired)
	}
	st.AddExpiries(edgeExpiries(st.certificates, st.Env)...)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, outcome.CannotTell("the state of "+s.Estate.Name+" is not known",
			"the command ran out of time while it asked the nodes", "give it more time").Because(ctx.Err())
	}
	return st, ctx.Err()
}

// ask asks the nodes, etcd, Kubernetes and the load balancer at the same time.
func (st *Status) ask(ctx context.Context, s operation.Env, ahead *objectsAhead) {
	v := st.Survey
	var wg sync.WaitGroup
	var served []talos.Check
	var unchecked, noEdge error
	var well bool
	if v.WithoutTalos() {
		st.takeView()
	} else {
		st.Nodes, st.Etcd, st.Kubernetes, well = v.Cluster.Recall()
		wg.Go(func() { st.askTalos(ctx, well) })
	}
	wg.Go(func() {
		var o objects
		var others sync.WaitGroup
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		others.Go(func() { o = ahead.get(ctx, v) })
		if !well && !v.WithoutTalos() {
			st.Kubernetes, st.APIErr = v.Cluster.KubernetesNodes(ctx)
		}
		if st.APIErr != nil {
			cancel()
		}
		others.Wait()
		st.Edge = o.edge
		st.certificates = o.certificates
		noEdge = o.noEdge
		if st.APIErr == nil {
			st.Version, st.APIErr = o.version, o.noVersion
		}
		if st.APIErr != nil {
			return
		}
		if unchecked = o.noUses; unchecked == nil {
			st.Deleted, unchecked = Deleted(ctx, v, o.uses, st.Env)
		}
	})
	wg.Go(func() { served = s.Served(ctx, v, st.Off...) })
	wg.Wait()
	st.Checks = append(st.Checks, served...)
	for _, t := range st.Tight {
		st.Pending = append(st.Pending, t.String())
	}
	if st.APIErr == nil {
		st.Pending = append(st.Pending, edge.Lines(nil, noEdge)...)
	}
	if noEdge != nil {
		st.Unchecked = append(st.Unchecked, causeHostUnserved, causeExpired)
	}
	if unchecked != nil {
		st.Unchecked = append(st.Unchecked, causeBalancerDeleted, causeVolumeDeleted, causeSnapshotDeleted)
		st.Pending = append(st.Pending, "could not check the load balancers and volumes that the cluster uses: "+oneLine(unchecked.Error()))
	}
}

// askTalos asks the nodes and etcd at the same time. If all was well in the survey, it asks only for what that lacks.
func (st *Status) askTalos(ctx context.Context, well bool) {
	v := st.Survey
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { st.Checks = v.Cluster.VerifyUnchanged(ctx, v.Inventory.GatewayIP(), st.Off...) })
	if !well {
		wg.Go(func() { st.Nodes = v.Cluster.Nodes(ctx, st.Off...) })
		st.Etcd = new(v.Cluster.EtcdHealth(ctx, st.Off...))
	}
	st.Etcd = new(v.Cluster.WithQuotas(ctx, *st.Etcd))
	st.Tight = v.Cluster.SpaceWarnings(ctx, *st.Etcd)
}

// Snapshots is what a restore would find in the bucket, for the diagnosis.
func Snapshots(ctx context.Context, s *session.Session, all []store.Snapshot, err error) diagnosis.Snapshots {
	out := diagnosis.Snapshots{Listed: err == nil}
	if snap, ok := store.Choose(all, time.Time{}); ok {
		out.Newest = snap.Taken
	} else if len(all) > 0 { // up begins no empty cluster over these either
		out.Newest = all[len(all)-1].Taken
	}
	if bucket, unopened := s.Store(); err == nil && unopened == nil {
		intent, _ := bucket.Intent(ctx) // restore says so itself if it cannot read it
		out.Restoring = intent.String()
	}
	return out
}

// Expiry is a credential that expires, and how to renew it.
type Expiry struct {
	What  string
	At    time.Time
	Early time.Duration // how long before that the user should hear of it
	Renew string
}

const day = 24 * time.Hour

// Soon says whether it is time to renew it.
func (e Expiry) Soon(now time.Time) bool { return now.Add(e.Early).After(e.At) }

// expiries lists the credentials of the estate that expire, the first one first: API keys, the
// user's kubeconfig and talosconfig, and the cluster's certificate authorities. Talos renews all
// other certificates by itself. The cluster has to be read before.
func expiries(ctx context.Context, s operation.Env, v *session.Survey) (out []Expiry, unread bool) {
	add := func(what string, at time.Time, early time.Duration, renew string) {
		if !at.IsZero() {
			out = append(out, Expiry{what, at, early, renew})
		}
	}
	env := s.Path()
	s.KeysRead(func(program string, key scaleway.Key) bool {
		add("API key of "+program, key.Expires, 30*day,
			"run `bastide iam "+env+" "+shell.Word(program)+" | sh`, then `bastide up "+env+"`")
		return true
	})
	access, at, failed := v.Cloud.OwnKey(ctx)
	add("your API key "+access, at, 30*day, "create another one with the commands of `bastide iam "+env+" bastide --new-key`")
	addAuthorities := func(replaced, kept time.Time) {
		add("the cluster's certificate authorities", replaced, 365*day, "run `bastide secrets rotate-ca "+env+"`")
		add("the certificate authority of etcd", kept, 365*day, "run `bastide secrets rotate "+env+"`")
	}
	if bundle, err := s.Bundle(); err == nil {
		addAuthorities(bundle.Expires())
		for _, kind := range []string{"kubeconfig", "talosconfig"} {
			for _, file := range keptConfigs(s.Getenv, kind) {
				if text, err := os.ReadFile(file); err == nil {
					add(file, bundle.Expiry(text), 30*day, "run `bastide "+kind+" "+env+" --out "+shell.Word(file)+"`")
				}
			}
		}
	}
	if v.Reader != nil {
		addAuthorities(v.Reader.AuthoritiesExpire())
	}
	slices.SortFunc(out, func(a, b Expiry) int { return a.At.Compare(b.At) })
	return out, failed != nil
}
