package status

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	storage "k8s.io/api/storage/v1"

	"bastide/internal/addons"
	"bastide/internal/backup/loss"
	"bastide/internal/edge"
	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/workload"
	"bastide/internal/workload/cnpg"
)

// objects is what status reads from Kubernetes besides its nodes.
type objects struct {
	uses    []addons.Use
	edge    edge.Report
	version string
	dns     *dnsOutage
	claims  loss.Reading
	rounds  incluster.Rounds

	attachments  []storage.VolumeAttachment
	applications []argocd.Application
	backlog      []problem.Problem
	unplaced     []workload.Unplaced
	fenced       []cnpg.Fenced
	unserved     []string // a line for each such Ingress
	stacked      []string // a line for each component whose pods share a node

	failed map[*Probe]error
}

// cluster is what the probes read from.
type cluster struct {
	*session.Survey
	connect    func() (*kube.Client, error)
	drainer    *workload.Drainer
	readClaims func(context.Context, *session.Survey) loss.Reading
}

func clusterOf(v *session.Survey) cluster {
	return cluster{Survey: v, connect: v.Cluster.Reach.Kubernetes, drainer: v.Cluster.Drainer, readClaims: loss.Read}
}

// readObjects runs the probes of Kubernetes at the same time.
func readObjects(ctx context.Context, c cluster) objects {
	o := objects{failed: map[*Probe]error{}}
	errs := make([]error, len(Probes))

	var all sync.WaitGroup
	for i, p := range Probes {
		if p.read != nil {
			all.Go(func() { errs[i] = p.read(ctx, c, &o) })
		}
	}
	all.Wait()

	for i, err := range errs {
		if err != nil {
			o.failed[Probes[i]] = err
		}
	}
	return o
}

// takeObjects records what the probes have found, and a gap for each probe that failed.
func (st *Status) takeObjects(ctx context.Context, o objects) {
	v := st.Survey
	st.Edge = o.edge
	st.lossFacts.Cluster = o.claims
	if o.failed[hostsProbe] != nil {
		for _, h := range v.Estate.Edge.Hosts {
			st.Gaps.DoubtSubjects(SubjectCertificate + h.Name)
		}
	}

	if len(o.failed) > 1 { // if the other requests were answered, the API works
		st.APIErr = cmp.Or(st.APIErr, o.failed[versionProbe])
	}
	if st.APIErr != nil { // see Reading.SeesAll
		return
	}

	for _, p := range Probes {
		if p != applicationsProbe { // the file decides what its failure means
			st.Fail(p, o.failed[p])
		}
	}

	st.Version = o.version
	st.backlog = o.backlog
	st.fenced = o.fenced
	if o.dns != nil {
		st.takeDNS(o.dns, v.Cluster.InstallsCoreDNS(), time.Now())
	}
	st.Pending = slices.Concat(st.Pending, o.unserved, o.stacked)
	st.takeUnplaced(o.unplaced)
	if o.failed[roundsProbe] == nil {
		st.takeRounds(o.rounds)
	}
	st.takeApplications(o.applications, o.failed[applicationsProbe], time.Now())

	st.VolumesSince = oldestVolume(o.uses)
	st.boundClaims = boundClaims(o.uses)
	volumes := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.ListedVolumes()
	st.stuck = findStuck(o.attachments, o.uses, volumes, time.Now())

	st.checkUses(ctx, o.uses)
}

// earlyOrNew returns an early reading. It reads again if there is none, or if it partly failed or found a DNS outage.
func earlyOrNew(ctx context.Context, early *objects, c cluster) objects {
	if early != nil && len(early.failed) == 0 && len(early.edge.Gaps.Failures()) == 0 && early.dns == nil {
		return *early
	}
	return readObjects(ctx, c)
}
