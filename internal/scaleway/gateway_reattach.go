package scaleway

import (
	"cmp"
	"context"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// Reattach deletes the gateway's attachment to the private network, and creates it again with the same address. That is
// Scaleway's cure for one that is ready and carries no traffic. After an interruption, the next plan creates it.
func Reattach(ctx context.Context, c *Cloud, g *blueprint.Graph, known plan.Known) error {
	for _, step := range g.Steps {
		if want, isAttachment := step.Spec.(blueprint.GatewayNetwork); isAttachment {
			return reattach(ctx, c, job{step, known}, want)
		}
	}
	return nil
}

func reattach(ctx context.Context, c *Cloud, j job, want blueprint.GatewayNetwork) error {
	a, err := attachmentOf(j, want)
	if err != nil {
		return err
	}

	b := bastion{cloud: c, gateway: a.gateway, want: blueprint.Gateway{Name: j.step.Name}}
	if have, exists := j.known.Get(j.step.ID); exists {
		if err := b.detach(ctx, have.CloudID); err != nil {
			return c.Failed("could not detach the gateway "+j.step.Name, err)
		}
	}
	return b.attachAgain(ctx, a)
}

func attachmentOf(j job, want blueprint.GatewayNetwork) (attachment, error) {
	gateway, err1 := j.id(want.Gateway)
	network, err2 := j.id(want.Network)
	address, err3 := j.id(want.Address)
	return attachment{gateway, network, address, want.NAT, want.DefaultRoute}, cmp.Or(err1, err2, err3)
}

// detach deletes the attachment with that ID, if it still exists.
func (b bastion) detach(ctx context.Context, id string) error {
	it := Item{Kind: blueprint.KindGatewayNetwork, Name: b.want.Name, CloudID: id, Zone: string(b.cloud.Zone),
		on: b.gateway}
	if err := b.cloud.removeGatewayNetwork(ctx, it); !api.NotFound(err) {
		return err
	}
	return nil
}

// attachAgain creates an attachment as soon as the deleted one has released its address.
func (b bastion) attachAgain(ctx context.Context, a attachment) error {
	if err := awaitUnused(ctx, b.cloud, Item{Name: "of " + b.want.Name, CloudID: a.address}); err != nil {
		return b.leftDetached(err)
	}
	if _, err := a.ensure(ctx, b.cloud, b.want.Name); err != nil {
		return b.leftDetached(err)
	}
	return nil
}
