package scaleway

import (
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
	name := j.step.Name
	if have, exists := j.known.Get(j.step.ID); exists {
		gateway, _ := j.known.Get(want.Gateway)
		it := Item{Kind: j.step.Kind, Name: name, CloudID: have.CloudID, Zone: have.Zone, on: gateway.CloudID}
		if err := c.removeGatewayNetwork(ctx, it); err != nil && !api.NotFound(err) {
			return c.Failed("could not detach the gateway "+name, err)
		}
	}

	address, _ := j.known.Get(want.Address)
	err := awaitUnused(ctx, c, Item{Name: "of " + name, CloudID: address.CloudID})
	if err == nil {
		_, err = c.apply(ctx, j)
	}
	if err != nil {
		return bastion{cloud: c, want: blueprint.Gateway{Name: name}}.leftDetached(err)
	}
	return nil
}
