package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// A namespace carries no tags. Its mark stands in its description, behind what
// the user wrote there.
func (c *Cloud) mark() string { return "[" + blueprint.TagEstate + c.estate.Name + "]" }

func (c *Cloud) describeNamespace(text string) string {
	return strings.TrimSpace(text + " " + c.mark())
}

// ownNamespace says whether a description carries the mark, and what it says
// beside it.
func (c *Cloud) ownNamespace(description string) (text string, own bool) {
	before, after, own := strings.Cut(description, c.mark())
	return strings.TrimSpace(strings.TrimSpace(before) + " " + strings.TrimSpace(after)), own
}

// applyNamespace makes the namespace, or takes up the estate's own.
func (c *Cloud) applyNamespace(ctx context.Context, j job, want blueprint.Registry) (plan.Observed, error) {
	var other *registry.Namespace
	find := func(ctx context.Context) (*registry.Namespace, bool, error) {
		all, err := c.resources().ListNamespaces(ctx)
		other = nil
		for _, n := range all {
			if n.Name != j.step.Name || n.Status == registry.NamespaceStatusDeleting {
				continue
			}
			if _, own := c.ownNamespace(n.Description); own {
				return n, true, err
			}
			other = n
		}
		return nil, false, err
	}
	n, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForFree, find,
		func(ctx context.Context) (*registry.Namespace, error) {
			return c.registry.CreateNamespace(&registry.CreateNamespaceRequest{Region: c.Region, ProjectID: &c.Project,
				Name:        j.step.Name,
				Description: c.describeNamespace(want.Description), IsPublic: want.Public}, scw.WithContext(ctx))
		})
	if nameTaken(err) {
		n, err = c.namespaceTaken(ctx, j.step.Name, find, &other, err)
		fresh = false
	}
	if err != nil {
		return plan.Observed{}, err
	}
	ready := api.Wait{What: j.name(), To: "become ready", Limit: resources.ForFree, Fresh: fresh}
	if n, err = api.Until(ctx, c.Caller, ready, c.resources().ReadNamespace(n.ID), namespaceVerdict); err != nil {
		return plan.Observed{}, err
	}
	want.Endpoint = n.Endpoint
	if c.namespaceSpec(n) != want {
		description := c.describeNamespace(want.Description)
		if err := c.Steady(ctx, resources.ForFree, func(ctx context.Context) error {
			return errOf(c.registry.UpdateNamespace(&registry.UpdateNamespaceRequest{Region: c.Region, NamespaceID: n.ID, Description: &description,
				IsPublic: &want.Public}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	return j.done(n.ID, "", string(n.Status), want), nil
}

// namespaceTaken looks whose the name is that a creation was refused for. It may
// be the estate's own after all: made by a call whose answer was lost, or on its
// way out.
func (c *Cloud) namespaceTaken(
	ctx context.Context, name string, find func(context.Context) (*registry.Namespace, bool, error), other **registry.Namespace, cause error,
) (*registry.Namespace, error) {
	n, found, err := api.LookAgain(ctx, c.Caller, c.Pace.Settle, find)
	if err != nil || found {
		return n, err
	}
	what := fmt.Sprintf("could not create the registry namespace %s", name)
	do := "choose another name in services.registry.name"
	if name == c.estate.PodNamespace() {
		do = "name an image of your own in maintenance.pod.image, which needs no namespace"
	}
	if *other != nil {
		return nil, outcome.Fail(what, c.namespaceStrange(*other), do).Because(cause)
	}
	return nil, outcome.Fail(what, "the name is taken, perhaps by another customer: names are unique in the region",
		do).Because(cause)
}

func (c *Cloud) namespaceStrange(n *registry.Namespace) string {
	if _, other, found := strings.Cut(n.Description, "["+blueprint.TagEstate); found {
		other, _, _ = strings.Cut(other, "]")
		return c.elses(fmt.Sprintf("the namespace %s (%s)", n.Name, n.ID), other)
	}
	return fmt.Sprintf("the project has a namespace with that name (%s) without the estate's mark; to hand it over, add %s to its description",
		n.ID, c.mark())
}

func namespaceVerdict(n *registry.Namespace) api.Verdict {
	v := resources.Verdict(n.Status, registry.NamespaceStatusReady)
	if n.Status == registry.NamespaceStatusError {
		v.Failed += ": " + cmp.Or(n.StatusMessage, "it does not say why")
	}
	return v
}

func (c *Cloud) namespaceSpec(n *registry.Namespace) blueprint.Registry {
	text, _ := c.ownNamespace(n.Description)
	return blueprint.Registry{Public: n.IsPublic, Description: text, ForPod: n.Name == c.estate.PodNamespace(),
		Endpoint: n.Endpoint}
}

func (r *reader) namespaces(kind blueprint.Kind) {
	for _, n := range r.f.namespaces {
		if n.Status == registry.NamespaceStatusDeleting || r.namespaceSpec(n).Kind() != kind {
			continue
		}
		step := blueprint.ID(kind, n.Name)
		if _, own := r.ownNamespace(n.Description); !own {
			r.inTheWay(step, r.namespaceStrange(n))
			continue
		}
		v := namespaceVerdict(n)
		r.add(Item{Step: step, Name: n.Name, CloudID: n.ID, Status: string(n.Status), Settled: v.Done, Broken: v.Failed,
			Created: orZero(n.CreatedAt), Spec: r.namespaceSpec(n)})
	}
}

// removeNamespace takes the images along.
func (c *Cloud) removeNamespace(ctx context.Context, it Item) error {
	return gone(ctx, c, it, resources.ForFree, c.resources().ReadNamespace(it.CloudID), func() error {
		return errOf(c.registry.DeleteNamespace(&registry.DeleteNamespaceRequest{Region: c.Region, NamespaceID: it.CloudID},
			scw.WithContext(ctx)))
	})
}

var registryHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.namespaces, err = c.resources().ListNamespaces(ctx) // those of others can have the name
		// The maintenance pod is a default, so an API key that is older must still do all else. A reading that can do
		// without the product gets the error, so that the pod is unknown and not missing.
		used := c.estate.Services.Registry != nil || (c.estate.PushesPodImage() && c.partial.mayFail(Registries))
		return f.optional("the project's registry namespaces", used, err)
	},
	claim:   func(r *reader) { r.namespaces(blueprint.KindRegistry) },
	apply:   applying((*Cloud).applyNamespace),
	remove:  (*Cloud).removeNamespace,
	command: deleteInRegion("registry", "namespace"),
}

var podRegistryHandler = handler{
	claim:   func(r *reader) { r.namespaces(blueprint.KindPodRegistry) },
	apply:   applying((*Cloud).applyNamespace),
	remove:  (*Cloud).removeNamespace,
	command: deleteInRegion("registry", "namespace"),
}
