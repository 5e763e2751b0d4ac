package talos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"google.golang.org/grpc/codes"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/transfer"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// Recovery is a snapshot of etcd with which the cluster starts.
type Recovery struct {
	Snapshot  string           // its ID
	Etcd      string           // the version of etcd that wrote it, such as 3.6.0; empty if it does not say
	Encrypted []string         // the resources in it that are encrypted, besides Secrets
	Database  func() io.Reader // the file with the mark, each time from its start
	Token     string           // of the restore; only a mark with it shows that this restore has replaced the data
}

// wrote says that a mark is of this restore.
func (r *Recovery) wrote(mark map[string]string) bool {
	return r.Token != "" && mark[MarkToken] == r.Token
}

// The mark is a ConfigMap in the data itself. So a restored cluster says from its first moment
// which snapshot it comes from, and a run that was killed can continue.
const (
	MarkNamespace    = "kube-system"
	MarkName         = "bastide-restore"
	MarkSnapshot     = "snapshot"
	MarkOfPoint      = "@point" // follows the ID under MarkSnapshot if volumes and databases were restored too
	MarkToken        = "token"
	MarkRestored     = "restored"
	MarkFinished     = "finished"     // when a restore was proven to be complete
	MarkEarlierPoint = "earlierPoint" // after a restore of etcd alone: the restore that its volumes come from
)

// observeRestore compares the data that etcd has with the snapshot. Without any data there is
// nothing to observe, and etcd is bootstrapped.
func (c *Cluster) observeRestore(ctx context.Context, live *plan.Live, seen Seen) {
	if c.recovery == nil {
		return
	}
	id := c.stepOf(blueprint.KindEtcdBootstrap)
	var hold, hidden []string
	c.holders, c.unknownPhases = nil, nil
	for _, s := range seen.sights {
		switch name := s.node.Name; {
		case s.node.Role != estate.RoleControlPlane:
		case s.off:
			hidden = append(hidden, name+" is off")
		case s.powered && s.contact.State != reach.Ours && s.contact.State != reach.Maintenance:
			hidden = append(hidden, fmt.Sprintf("%s is %s %s", name, s.contact.State, s.contact.Why))
		case s.powered && s.contact.State == reach.Ours:
			c.holders = append(c.holders, s.node)
			if slices.ContainsFunc(seen.health.Nodes, func(n etcd.Node) bool { return n.Node == name && !n.Empty }) {
				hold = append(hold, name)
			}
		}
	}
	if len(hidden) > 0 {
		delete(live.Steps, id)
		live.Unreachable[id] = "a control plane node can hold a member of the old cluster, which must not come back: " + strings.Join(hidden, "; ")
		return
	}
	if len(hold) == 0 {
		return
	}
	have := blueprint.EtcdBootstrap{Done: true}
	if data, err := c.mark(ctx, seen.health); err == nil && c.recovery.wrote(data) {
		have.Snapshot = data[MarkSnapshot]
	} else {
		c.unknownPhases, _ = readPhases(ctx, c, c.holders)
	}
	live.Steps[id] = plan.Observed{Step: id, Status: "bootstrapped", Settled: true, Spec: have, Cost: plan.Reboot,
		Why:    "it starts again with the data of the snapshot",
		Detail: plan.Notes("everything in /var is deleted on " + strings.Join(hold, ", ")),
		Losses: []plan.Loss{{What: "everything in /var on", Nodes: hold}}}
	delete(live.Unreachable, id)
}

// mark reads the mark through any API server. If etcd has its quorum, it waits until one answers: a
// run may have been killed right after it restored etcd.
func (c *Cluster) mark(ctx context.Context, h etcd.Health) (data map[string]string, err error) {
	limit := time.Nanosecond
	if h.Members.Has() {
		limit = c.Reach.Limits.Patience
	} else { // an API server without etcd takes a minute to fail
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Reach.Limits.Call)
		defer cancel()
	}
	waited := c.Reach.Until(ctx, limit, func(ctx context.Context) (bool, error) {
		for _, n := range c.Reach.ControlPlaneNodes() {
			if data, err = c.marked(ctx, n); err == nil {
				return true, nil
			}
		}
		return false, nil
	}, func(time.Duration) error { return err })
	return data, waited
}

var markPath = kube.ConfigMaps.In(MarkNamespace).Named(MarkName)

// markOn reads the mark through a node's own API server, which reads it from the node's own member.
// A cluster that was never restored has none.
func (c *Cluster) markOn(ctx context.Context, n estate.Node) (map[string]string, error) {
	k, err := c.Reach.KubernetesAt("https://" + netip.AddrPortFrom(c.Reach.At().Nodes[n.Name], blueprint.APIPort).String())
	if err != nil {
		return nil, err
	}
	defer k.Close()
	var mark core.ConfigMap
	if err := k.Get(ctx, markPath, &mark); err != nil && !apierrors.IsNotFound(err) {
		return nil, err
	}
	return mark.Data, nil
}

// asked asks one node.
func asked[T any](
	ctx context.Context, c *Cluster, name string, question func(context.Context, *reach.Session) (T, error),
) (out T, err error) {
	n, _ := c.Reach.Node(name)
	s, err := c.Reach.Open(n)
	if err != nil {
		return out, err
	}
	defer s.Close()
	return question(ctx, s)
}

// upload sends the snapshot to the node that starts etcd. It has no time limit, except for a stall.
func upload(ctx context.Context, s *reach.Session, r *Recovery) error {
	file := r.Database()
	ctx, end := transfer.Show(ctx, "uploading the snapshot to etcd")
	defer end()
	ctx, watch := transfer.Start(ctx, s.Limits.Send)
	defer watch.Stop()
	stream, err := s.Machine.EtcdRecover(ctx)
	if err != nil {
		return watch.Explain(s.Clean(err))
	}
	part := make([]byte, 32<<10)
	for {
		n, err := file.Read(part)
		if n > 0 && stream.Send(&common.Data{Bytes: slices.Clone(part[:n])}) != nil {
			break // the answer says why
		}
		watch.Moved(n)
		if errors.Is(err, io.EOF) {
			watch.Sent()
			break
		}
		if err != nil {
			return err
		}
	}
	_, err = stream.CloseAndRecv()
	return watch.Explain(s.Clean(err))
}

// notSent judges an upload that failed. Nothing has happened to etcd.
func (b *bootstrap) notSent(ctx context.Context, err error) error {
	if ctx.Err() != nil || reach.Ambiguous(err) || reach.Code(err) == codes.FailedPrecondition {
		b.refused = "the snapshot was not accepted: " + err.Error()
		return nil
	}
	return outcome.Fail("the snapshot could not be sent to "+b.first.Name, "", "run the command again").Because(err)
}

// forgetOldServers deletes nodes that have registered with the provider ID on their old disks. Kubernetes
// never changes a provider ID, and the cloud controller would delete them later. Their kubelets register again.
func (c *Cluster) forgetOldServers(ctx context.Context, known []kube.Node) error {
	if c.recovery == nil {
		return nil
	}
	k, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer k.Close()
	for _, n := range known {
		want := c.registrar.wantedID(n.Name)
		have := n.Object.Spec.ProviderID
		if want == "" || have == "" || want == have {
			continue
		}
		if err := k.Delete(ctx, kube.Nodes.Named(n.Name)); err != nil {
			return err
		}
		c.revived.Delete("restore " + n.Name)
		return fmt.Errorf("%s has a new server and joins again", n.Name)
	}
	return nil
}

// rejoin restarts the kubelets of nodes that are newer than the snapshot. They kept running, and a kubelet
// registers its node only when it starts.
func (c *Cluster) rejoin(ctx context.Context, waiting map[string]string, known []kube.Node) {
	for name := range waiting {
		if c.recovery == nil || slices.ContainsFunc(known, func(k kube.Node) bool { return k.Name == name }) {
			continue
		}
		if _, before := c.revived.Load("restore " + name); before {
			continue
		}
		if _, err := asked(ctx, c, name, restartKubelet); err == nil {
			c.revived.Store("restore "+name, true)
			c.Reach.Note(name, "its kubelet restarts, because the snapshot does not have the node")
		}
	}
}

// ProveRestore makes sure that each control plane node serves the data of the snapshot, and notes
// that the restore is complete.
func (c *Cluster) ProveRestore(ctx context.Context, now time.Time) error {
	return proveMark(ctx, c, now, func(mark map[string]string) bool {
		return mark[MarkSnapshot] == c.recovery.Snapshot && c.recovery.wrote(mark)
	})
}

// ProveRestoreOf does the same for a run that knows only the token of the restore.
func ProveRestoreOf(ctx context.Context, c *Cluster, token string, now time.Time) error {
	return proveMark(ctx, c, now, (&Recovery{Token: token}).wrote)
}

// ErrOtherData is the cause of a proof that finds no mark, or that of another restore.
var ErrOtherData = errors.New("the data is not of this restore")

func proveMark(ctx context.Context, c *Cluster, now time.Time, right func(map[string]string) bool) error {
	for _, n := range c.Reach.ControlPlaneNodes() {
		var last error
		err := c.Reach.Until(ctx, c.Reach.Limits.Ready, func(ctx context.Context) (bool, error) {
			data, err := c.marked(ctx, n)
			if last = err; err != nil {
				return false, nil
			}
			if !right(data) {
				return false, outcome.Fail(n.Name+" does not have the data of the snapshot",
					fmt.Sprintf("it lacks the mark of this restore, and says that it comes from %q", data[MarkSnapshot]),
					"run the command again").Because(ErrOtherData)
			}
			return true, nil
		}, func(after time.Duration) error {
			return outcome.Fail(fmt.Sprintf("the API server of %s did not answer within %s", n.Name, after), "",
				advice.Sayf("see `%s`, then run the command again", c.Reach.Talosctl(n.Name, "dmesg"))).Because(last)
		})
		if err != nil {
			return err
		}
	}
	k, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer k.Close()
	return k.Patch(ctx, markPath, map[string]any{"data": map[string]string{MarkFinished: now.UTC().Format(time.RFC3339)}})
}
