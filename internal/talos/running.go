package talos

import (
	"context"
	"fmt"

	"bastide/internal/talos/reach"
)

// Running is the image that a node says it runs.
type Running struct {
	Node      string
	Talos     string // version
	Schematic string // id; empty where the image does not say
	Unread    string // why the node could not be asked; empty when it was
}

func (c *Cluster) Running(ctx context.Context) []Running {
	out := make([]Running, len(c.nodes))
	reach.Each(len(c.nodes), reach.AtOnce, func(i int) {
		out[i].Node = c.nodes[i].Name
		seen, s, err := c.Reach.Visit(ctx, c.nodes[i])
		if seen.State != reach.Ours {
			out[i].Unread = identity(seen)
			return
		}
		if err != nil {
			out[i].Unread = fmt.Sprintf("it does not answer: %v", err)
			return
		}
		defer s.Close()
		var image runs
		if out[i].Talos, err = s.Version(ctx); err == nil {
			err = contents(ctx, s, &image)
		}
		out[i].Schematic = image.schematic
		if c.nodes[i].Metal == nil { // the estate keeps images only for Instances
			out[i].Schematic = image.whole
		}
		if err != nil {
			out[i].Unread = err.Error()
		}
	})
	return out
}
