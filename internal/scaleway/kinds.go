package scaleway

import (
	"cmp"
	"context"
	"fmt"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/scw"
)

// handler is what the cloud layer does with the things of one kind. It is at the
// end of the file that is about the kind.
type handler struct {
	list    func(*Cloud, context.Context, *found) error // reads what Scaleway has of the kind; nil where another kind's list has it
	claim   func(*reader)                               // turns what is the estate's of that into items
	apply   func(*Cloud, context.Context, job) (plan.Observed, error)
	remove  func(*Cloud, context.Context, Item) error // nil for what goes with another thing, or stays
	command deleteCommand                             // how a person removes one
}

var handlers = map[blueprint.Kind]handler{
	blueprint.KindVPC:              vpcHandler,
	blueprint.KindPrivateNetwork:   networkHandler,
	blueprint.KindSSHKey:           keyHandler,
	blueprint.KindGatewayIP:        gatewayIPHandler,
	blueprint.KindGateway:          gatewayHandler,
	blueprint.KindAddress:          addressHandler,
	blueprint.KindGatewayNetwork:   gatewayNetworkHandler,
	blueprint.KindPublicIP:         publicIPHandler,
	blueprint.KindSecurityGroup:    securityGroupHandler,
	blueprint.KindSecurityRules:    {apply: applying((*Cloud).applySecurityRules)},
	blueprint.KindPlacementGroup:   placementGroupHandler,
	blueprint.KindSnapshot:         imageHandler,
	blueprint.KindVolume:           volumeHandler,
	blueprint.KindServer:           serverHandler,
	blueprint.KindPrivateNIC:       nicHandler,
	blueprint.KindPower:            {apply: applying((*Cloud).applyPower)},
	blueprint.KindMetalServer:      metalHandler,
	blueprint.KindMetalBilling:     {apply: applying((*Cloud).billMonthly)},
	blueprint.KindLoadBalancer:     balancerHandler,
	blueprint.KindLBAttachment:     {apply: applying((*Cloud).applyAttachment)},
	blueprint.KindLBBackend:        {apply: applying((*Cloud).applyBackend)},
	blueprint.KindLBFrontend:       {apply: applying((*Cloud).applyFrontend)},
	blueprint.KindPostgres:         postgresHandler,
	blueprint.KindPostgresDatabase: {apply: applying((*Cloud).applyPostgresDatabase)},
	blueprint.KindPostgresSecret:   postgresSecretHandler,
	blueprint.KindPostgresUser:     {claim: (*reader).postgresUsers, apply: applying((*Cloud).applyPostgresUser)},
	blueprint.KindBucket:           bucketHandler,
	blueprint.KindRegistry:         registryHandler,
	blueprint.KindPodRegistry:      podRegistryHandler,
	blueprint.KindSecret:           secretHandler,
	blueprint.KindEdgeIP:           edgeIPHandler,
	blueprint.KindDNSRecord:        recordHandler,
	blueprint.KindClusterBalancer:  clusterBalancerHandler,
	blueprint.KindClusterVolume:    clusterVolumeHandler,
	blueprint.KindClusterSnapshot:  clusterSnapshotHandler,
	blueprint.KindClusterAddress:   {command: deleteInZone("lb", "ip")},
	blueprint.KindPostgresSnapshot: {command: deleteInRegion("rdb", "snapshot")},
}

func (c *Cloud) apply(ctx context.Context, j job) (plan.Observed, error) {
	if apply := handlers[j.step.Kind].apply; apply != nil {
		return apply(c, ctx, j)
	}
	return plan.Observed{}, fmt.Errorf("%s is not a cloud step", j.step.ID)
}

func (c *Cloud) remove(ctx context.Context, it Item) error {
	if remove := handlers[it.Kind].remove; remove != nil {
		return remove(c, ctx, it)
	}
	return fmt.Errorf("a %s cannot be deleted alone", it.Kind)
}

// applying makes a handler's apply of one that takes the kind's own spec.
func applying[S blueprint.Spec](
	apply func(*Cloud, context.Context, job, S) (plan.Observed, error),
) func(*Cloud, context.Context, job) (plan.Observed, error) {
	return func(c *Cloud, ctx context.Context, j job) (plan.Observed, error) {
		return apply(c, ctx, j, j.step.Spec.(S))
	}
}

// deleting makes a handler's remove of a single call. It is repeated until nothing
// uses the thing any more.
func deleting(call func(c *Cloud, zone scw.Zone, id string, with scw.RequestOption) error) func(*Cloud, context.Context, Item) error {
	return func(c *Cloud, ctx context.Context, it Item) error {
		return c.resources().Freed(ctx,
			func() error { return call(c, cmp.Or(scw.Zone(it.Zone), c.Zone), it.CloudID, scw.WithContext(ctx)) })
	}
}

// job is one step being carried out.
type job struct {
	step  blueprint.Step
	known plan.Known
}

// id is what Scaleway calls the thing of a step that was carried out before.
func (j job) id(step string) (string, error) {
	o, ok := j.known.Get(step)
	if !ok || o.CloudID == "" {
		return "", fmt.Errorf("%s does not exist yet", step)
	}
	return o.CloudID, nil
}

func (j job) ids(steps []string) ([]string, error) {
	var out []string
	for _, step := range steps {
		id, err := j.id(step)
		if err != nil {
			return nil, err
		}
		out = append(out, id)
	}
	return out, nil
}

// name is how messages call what the step is about: its kind, its name and, for
// things of a node, the node.
func (j job) name() string { return fmt.Sprintf("the %s %s", j.step.Kind, j.step.Name) }

// done is the observation after a step was carried out.
func (j job) done(id, zone, status string, spec blueprint.Spec) plan.Observed {
	return plan.Observed{Step: j.step.ID, CloudID: id, Zone: zone, Status: status, Settled: true, Spec: spec}
}

// Apply brings a cloud step to what is wanted, from whatever is there: nothing,
// a part of it that an interrupted run left, or the thing with other settings.
// Create, Update and Wait are therefore the same work, and repeating it is
// safe. It returns when the thing is settled.
func (c *Cloud) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	if r, is := a.Step.Spec.(blueprint.DNSRecord); is && a.Op == plan.Delete {
		return c.removeHost(ctx, a.Step, r)
	}
	if a.Step.Kind == blueprint.KindSSHKey && a.Op == plan.Delete {
		return c.withdrawKey(ctx, a.Step, known)
	}
	j := job{a.Step, known}
	c = c.at(j)
	o, err := c.apply(ctx, j)
	if api.NotFound(err) && ctx.Err() == nil {
		// What was found was on its way out, after an interrupted deletion.
		o, err = c.apply(ctx, j)
	}
	if err != nil {
		return plan.Observed{}, c.Failed(fmt.Sprintf("could not change %s to match the file", describe(j.step)), err)
	}
	return o, nil
}

// describe names a step with what a person needs to act on a permanent refusal:
// node, type and zone.
func describe(s blueprint.Step) string {
	text := fmt.Sprintf("%s %s", s.Kind, s.Name)
	if s.Node != "" && s.Node != s.Name {
		text += " of node " + s.Node
	}
	switch spec := s.Spec.(type) {
	case blueprint.Server:
		text += fmt.Sprintf(" (%s in %s)", spec.Type, spec.Zone)
	case blueprint.MetalServer:
		text += fmt.Sprintf(" (%s in %s)", spec.Type, spec.Zone)
	case blueprint.Volume:
		text += fmt.Sprintf(" (%s with %d IOPS in %s)", spec.Size, spec.IOPS, spec.Zone)
	case blueprint.Gateway:
		text += fmt.Sprintf(" (%s in %s)", spec.Type, spec.Zone)
	case blueprint.LoadBalancer:
		text += fmt.Sprintf(" (%s in %s)", spec.Type, spec.Zone)
	case blueprint.Postgres:
		text += fmt.Sprintf(" (%s on %s with %s)", spec.Engine, spec.Type, spec.Size)
	}
	return text
}
