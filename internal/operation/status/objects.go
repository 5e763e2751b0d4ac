package status

import (
	"cmp"
	"context"
	"sync"

	storage "k8s.io/api/storage/v1"

	"bastide/internal/addons"
	"bastide/internal/edge"
	"bastide/internal/incluster"
	"bastide/internal/kube/argocd"
	"bastide/internal/operation/backup/loss"
	"bastide/internal/operation/status/backlog"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/workload"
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
	unserved     []string // a line for each such Ingress

	usesErr, edgeErr, versionErr, dnsErr, applicationsErr, roundsErr, attachmentsErr, backlogErr, unplacedErr error
}

func readObjects(ctx context.Context, v *session.Survey) (o objects) {
	var all sync.WaitGroup
	all.Go(func() { o.uses, o.usesErr = Uses(ctx, v.Cluster) })
	all.Go(func() { o.attachments, o.attachmentsErr = readAttachments(ctx, v.Cluster.Reach.Kubernetes) })
	all.Go(func() { o.edge, o.edgeErr = edge.CheckHosts(ctx, v.Cluster.Reach.Kubernetes, v.HostCheck()) })
	all.Go(func() { o.version, o.versionErr = v.Cluster.Reach.KubernetesVersion(ctx) })
	all.Go(func() { o.dns, o.dnsErr = readDNS(ctx, v.Cluster.Reach.Kubernetes) })
	all.Go(func() { o.applications, o.applicationsErr = ReadApplications(ctx, v.Cluster.Reach.Kubernetes) })
	all.Go(func() { o.unserved = edge.UnservedIngresses(ctx, v.Cluster.Reach.Kubernetes, v.Estate) })
	all.Go(func() { o.backlog, o.backlogErr = backlog.Read(ctx, v.Cluster.Reach.Kubernetes, v.Estate) })
	all.Go(func() { o.unplaced, o.unplacedErr = v.Cluster.Drainer.Unplaced(ctx) })
	all.Go(func() { o.claims = loss.Read(ctx, v) })
	if v.Estate.Maintenance.InCluster && !v.Reader.OfPod() {
		all.Go(func() { o.rounds, o.roundsErr = incluster.ReadRounds(ctx, v.Cluster.Reach.Kubernetes) })
	}
	all.Wait()
	return o
}

// objectsAhead reads the objects while the survey still asks the nodes.
type objectsAhead struct {
	running sync.WaitGroup
	once    sync.Once
	read    chan objects // gets the first reading; nil if none began
}

// begin starts the reading, and returns at once.
func (a *objectsAhead) begin(ctx context.Context, v *session.Survey) {
	a.once.Do(func() {
		a.read = make(chan objects, 1)
		a.running.Go(func() { a.read <- readObjects(ctx, v) })
	})
}

// get returns that reading. If it failed, found no DNS or never began, get reads now.
func (a *objectsAhead) get(ctx context.Context, v *session.Survey) objects {
	a.once.Do(func() {}) // no reading may begin after this
	if a.read != nil {
		select {
		case o := <-a.read:
			failed := cmp.Or(o.usesErr, o.edgeErr, o.versionErr, o.dnsErr, o.applicationsErr, o.roundsErr, o.claims.Unread)
			if failed == nil && o.dns == nil {
				return o
			}
		case <-ctx.Done():
		}
	}
	return readObjects(ctx, v)
}
