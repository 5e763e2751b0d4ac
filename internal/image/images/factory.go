package images

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
)

// Question is what bastide has to ask the Image Factory before it carries out a plan.
type Question string

const (
	// NoQuestion: the plan sets no installer, or only one that running nodes or a verified image
	// already have. A running estate does not need the Factory.
	NoQuestion Question = "none"
	// WhetherRefused: an image exists, verified or named by the file. If the Factory says that it
	// has no such version or extension, bastide stops. If the Factory does not answer, it goes on.
	WhetherRefused Question = "whether it refuses"
	// MustAnswer: the plan builds the image, or sets an installer that nothing else confirms.
	MustAnswer Question = "must answer"
)

// QuestionOf decides what to ask. bastide computes the installer's name offline. If it did not ask,
// a misspelt extension or an unknown version would only show at a node's next upgrade.
func (i *Layer) QuestionOf(p plan.Plan, proven bool, installers talos.Installers) Question {
	given := !i.Estate.Talos.MakesImage()
	switch {
	case Made(p), i.newToPool(p, installers):
		return MustAnswer
	case !writesMachines(p), installers.All():
		return NoQuestion
	case len(installers.Others) > 0 && proven:
		return WhetherRefused
	case len(installers.Others) > 0:
		return MustAnswer
	case proven:
		return NoQuestion
	case given:
		return WhetherRefused
	}
	return MustAnswer
}

// newToPool reports whether a plan gives the extensions of a pool to a node that boots no image of the estate with
// them: one that runs, or a server of Elastic Metal. Images of other pools do not prove that they exist.
func (i *Layer) newToPool(p plan.Plan, installers talos.Installers) bool {
	return writesMachines(p) && slices.ContainsFunc(i.Estate.Nodes(), func(n estate.Node) bool {
		ordered := func(a plan.Action) bool { return a.Step.ID == blueprint.ID(blueprint.KindMetalServer, n.Name) }
		return i.Estate.Talos.Lacks(n) &&
			(slices.Contains(installers.Others, n.Name) || slices.ContainsFunc(p.Having(plan.Create), ordered))
	})
}

// installers are the systems that configurations name: the file's, and that of each pool.
func (i *Layer) installers() []estate.Talos {
	all := []estate.Talos{i.Estate.Talos}
	for _, p := range i.Estate.Pools {
		all = append(all, i.Estate.Talos.Of(estate.Node{Extensions: p.Extensions}))
	}
	return all
}

// Made reports whether a plan builds the image.
func Made(p plan.Plan) bool {
	return slices.ContainsFunc(p.Having(plan.Create), func(a plan.Action) bool { return a.Step.Kind == blueprint.KindImageObject })
}

// writesMachines reports whether a plan may send a configuration to a node.
func writesMachines(p plan.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindMachine && (a.Op == plan.Create || a.Op == plan.Update || a.Op == plan.Wait)
	})
}

// Proven reports whether the image that the file asks for exists and is verified, as a file in the
// bucket or as a snapshot.
func Proven(inv *scaleway.Inventory, g *blueprint.Graph, live plan.Live) bool {
	if inv == nil {
		return false
	}
	for _, i := range inv.Images() {
		if _, wanted := g.Step(i.Step); wanted && !i.Second && i.Broken == "" && i.Digest != "" {
			return true
		}
	}
	return slices.ContainsFunc(g.Steps, func(s blueprint.Step) bool {
		return s.Kind == blueprint.KindImageObject && live.Steps[s.ID].Digest != ""
	})
}

// foresight limits the wait for an answer that bastide can do without.
const foresight = 10 * time.Second

// Foresee refuses a plan that up would refuse because of its image or installer. If the Factory
// does not answer, the plan is still valid.
func (i *Layer) Foresee(ctx context.Context, q Question) error {
	switch q {
	case MustAnswer:
		return i.askBriefly(ctx, "up asks it again")
	case WhetherRefused:
		return i.askBriefly(ctx, "")
	}
	return nil
}

// Ask asks the Factory what the plan depends on, before anything is written.
func (i *Layer) Ask(ctx context.Context, q Question) error {
	switch q {
	case MustAnswer:
		return i.CanBeMade(ctx)
	case WhetherRefused:
		return i.askBriefly(ctx, "bastide relies on the existing image")
	}
	return nil
}

// askBriefly returns what the Factory refuses. If the Factory does not answer, it prints a notice
// that says what follows from that, unless that is empty. It changes nothing at the Factory.
func (i *Layer) askBriefly(ctx context.Context, unanswered string) error {
	f, err := factory.New(i.Factory)
	if err != nil {
		return err
	}
	brief, cancel := context.WithTimeout(ctx, foresight)
	defer cancel()
	err = f.Check(brief, i.Estate.Talos, i.Estate.Pools...)
	if err == nil || outcome.CodeOf(err) == outcome.Refused || ctx.Err() != nil {
		return err
	}
	if unanswered != "" {
		i.Factory.Notice(fmt.Sprintf("the Image Factory did not say whether Talos %s exists with these extensions; %s",
			i.Estate.Talos.Version, unanswered))
	}
	return nil
}

// Register registers the file's schematic and some more, so that nodes can download their installers. If
// that fails, it only prints a notice: the Factory may know them, and a node that cannot pull is not changed.
func (i *Layer) Register(ctx context.Context, more ...estate.Talos) {
	f, err := factory.New(i.Factory)
	if err == nil {
		brief, cancel := context.WithTimeout(ctx, foresight)
		defer cancel()
		err = register(brief, f, append(more, i.installers()...)...)
	}
	if err != nil && ctx.Err() == nil {
		i.Factory.Notice("nodes may be unable to download their installer: " + err.Error())
	}
}

// register posts each schematic once.
func register(ctx context.Context, f *factory.Factory, all ...estate.Talos) error {
	posted := map[string]bool{}
	for _, t := range all {
		if id := t.SchematicID(); !posted[id] {
			if err := f.Register(ctx, t); err != nil {
				return err
			}
			posted[id] = true
		}
	}
	return nil
}

// CanBeMade checks the image with the Factory and registers its schematic, before anything is
// written.
func (i *Layer) CanBeMade(ctx context.Context) error {
	f, err := factory.New(i.Factory)
	if err != nil {
		return err
	}
	if err := f.Check(ctx, i.Estate.Talos, i.Estate.Pools...); err != nil {
		return err
	}
	return register(ctx, f, i.installers()...)
}
