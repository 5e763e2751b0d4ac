package storage

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	servers "github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/sim/container"
	"bastide/internal/sim/kube"
)

// controller looks at everything after each change and does what is missing. A step that
// waits for Scaleway returns errLater, so it never blocks others.
type controller struct {
	container.Process
	api     *kube.Client
	blocks  *block.API
	servers *servers.API
	prefix  string // of the volumes' names

	claims      *kube.Followed[*core.PersistentVolumeClaim]
	volumes     *kube.Followed[*core.PersistentVolume]
	classes     *kube.Followed[*storage.StorageClass]
	attachments *kube.Followed[*storage.VolumeAttachment]
	nodes       *kube.Followed[*storage.CSINode]

	failures map[types.UID]reported // the last event of each claim
}

// errLater says that Scaleway has not finished yet.
var errLater = errors.New("not yet")

const (
	comparePeriod = time.Minute // between comparisons of all attachments with Scaleway
	retryPeriod   = 5 * time.Second
	shortest      = 200 * time.Millisecond // keeps a fast region from asking all the time
)

// control takes part in the election and works while it leads.
func control(ctx context.Context, p container.Process, prefix string) error {
	cloud, err := p.Scaleway(driver + " v0.3.6")
	if err != nil {
		return fmt.Errorf("failed to create Scaleway client: %w", err)
	}
	_, zone := cloud.GetDefaultZone()
	if _, region := cloud.GetDefaultRegion(); !zone && !region {
		return errors.New("no zone/region was provided, please set the SCW_DEFAULT_ZONE environment variable")
	}
	api, err := kube.New(p.Kubernetes)
	if err != nil {
		return err
	}
	scaled := func(d, least time.Duration) time.Duration { return max(p.Clock.Scale(d), least) }
	api.Lead(ctx, kube.Election{
		Lease:    metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: "csi-scaleway-com"},
		Identity: fmt.Sprintf("%s_%x", p.Pod, rand.Uint64()),
		Duration: scaled(15*time.Second, 10*time.Second), Renew: scaled(10*time.Second, 7*time.Second), Retry: 2 * time.Second,
	}, func(ctx context.Context) {
		(&controller{
			Process: p, api: api, blocks: block.NewAPI(cloud), servers: servers.NewAPI(cloud), prefix: prefix,
			claims: kube.Follow(api.Claims("")), volumes: kube.Follow(api.Volumes()), classes: kube.Follow(api.StorageClasses()),
			attachments: kube.Follow(api.Attachments()), nodes: kube.Follow(api.StorageNodes()),
			failures: map[types.UID]reported{},
		}).run(ctx)
	})
	return ctx.Err()
}

func (c *controller) run(ctx context.Context) {
	changed := make(chan struct{}, 1)
	if !kube.Start(ctx, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}, c.claims, c.volumes, c.classes, c.attachments, c.nodes) {
		return
	}
	comparisons := time.NewTicker(max(c.Clock.Scale(comparePeriod), retryPeriod))
	defer comparisons.Stop()
	for compare := true; ctx.Err() == nil; {
		retry := make(<-chan time.Time)
		if c.pass(ctx, compare) {
			retry = time.After(max(c.Clock.Scale(retryPeriod), shortest))
		}
		compare = false
		select {
		case <-comparisons.C:
			compare = true
		case <-ctx.Done():
		case <-changed:
		case <-retry:
		}
	}
}

// pass looks at everything once, and says whether something has to be tried again.
func (c *controller) pass(ctx context.Context, compare bool) (again bool) {
	try := func(what string, err error) {
		again = again || err != nil
		if err != nil && !errors.Is(err, errLater) && ctx.Err() == nil {
			c.Log("error syncing " + what + ": " + err.Error())
		}
	}
	if has(c.Process, "csi-provisioner") {
		for _, claim := range c.claims.All() {
			try("claim "+claim.Namespace+"/"+claim.Name, c.reportFailure(ctx, claim, c.provision(ctx, claim)))
		}
		for _, v := range c.volumes.All() {
			try("volume "+v.Name, c.reclaim(ctx, v))
		}
	}
	if has(c.Process, "csi-attacher") {
		for _, a := range c.attachments.All() {
			try("attachment "+a.Name, c.syncAttachment(ctx, a, compare))
		}
	}
	if has(c.Process, "csi-resizer") {
		for _, claim := range c.claims.All() {
			try("size of "+claim.Namespace+"/"+claim.Name, c.resize(ctx, claim))
		}
	}
	return again
}
