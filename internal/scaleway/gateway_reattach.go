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
		want, isAttachment := step.Spec.(blueprint.GatewayNetwork)
		if !isAttachment {
			continue
		}

		if err := detach(ctx, c, step, want, known); err != nil {
			return c.Failed("could not detach the gateway "+step.Name, err)
		}
		if _, err := c.Apply(ctx, plan.Action{Step: step, Op: plan.Create}, known); err != nil {
			return err
		}
	}
	return nil
}

func detach(ctx context.Context, c *Cloud, step blueprint.Step, want blueprint.GatewayNetwork, known plan.Known) error {
	have, exists := known.Get(step.ID)
	if !exists {
		return nil
	}

	gateway, _ := known.Get(want.Gateway)
	it := Item{Kind: step.Kind, Name: step.Name, CloudID: have.CloudID, Zone: have.Zone, on: gateway.CloudID}
	if err := c.removeGatewayNetwork(ctx, it); err != nil && !api.NotFound(err) {
		return err
	}

	address, _ := known.Get(want.Address)
	return awaitUnused(ctx, c, Item{Name: "of " + step.Name, CloudID: address.CloudID})
}
