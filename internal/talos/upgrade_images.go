package talos

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/api/common"

	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// imagesCheck is the name with which a user skips TryImages.
const imagesCheck = "images"

// neededImage is an image of an upgrade, and the node that tries to pull it.
type neededImage struct {
	image
	on        sight
	installer bool
}

// TryImages lets one node pull each image that an upgrade will need, also those of its last version. Otherwise a
// missing one would stop it halfway.
func (c *Cluster) TryImages(ctx context.Context, p plan.Plan, skip []string, say func(text string)) error {
	if slices.Contains(skip, imagesCheck) || !upgrades(p) {
		return nil
	}
	all, err := c.neededImages(p)
	if err != nil || len(all) == 0 {
		return err
	}
	say("pulling " + words.Count(len(all), "image") + " of the upgrade on one node each, before anything changes")
	missing := make([]string, len(all))
	reach.Each(len(all), pullsAtOnce, func(i int) {
		if err := c.pullNeeded(ctx, all[i]); err != nil {
			missing[i] = all[i].on.node.Name + " cannot pull " + all[i].ref + ": " + err.Error()
		}
	})
	missing = slices.DeleteFunc(missing, func(line string) bool { return line == "" })
	if ctx.Err() != nil || len(missing) == 0 {
		return ctx.Err()
	}
	return outcome.Refuse(c.estate.Name+" is not upgraded, and no node was changed: images cannot be pulled",
		strings.Join(missing, "\n"),
		"check talos.version, talos.extensions, "+imageSources+", then run the command again; "+
			"if this run also brings the settings of that registry, add --skip-check "+imagesCheck).Because(ErrNotPulled)
}

// pullsAtOnce is small, because one node pulls most of the images.
const pullsAtOnce = 4

// neededImages lists each image of a plan once for each architecture, with the first node that needs it.
func (c *Cluster) neededImages(p plan.Plan) (all []neededImage, err error) {
	for _, s := range c.observed.sights {
		ofNode, err := c.neededOn(s, p)
		if err != nil {
			return nil, err
		}
		for _, n := range ofNode {
			same := func(have neededImage) bool { return have.ref == n.ref && have.on.node.Arch() == n.on.node.Arch() }
			if !slices.ContainsFunc(all, same) {
				all = append(all, n)
			}
		}
	}
	return all, nil
}

// neededOn lists the images that a plan brings to one node. It has none for a node that is frozen or did not answer.
func (c *Cluster) neededOn(s sight, p plan.Plan) (all []neededImage, err error) {
	wanted, rendered := c.renderer.Last(s.node.Name)
	if !rendered || s.node.Frozen || s.contact.State != reach.Ours || s.err != nil {
		return nil, nil
	}
	have, err := config.ImagesOf(s.texts.Active)
	if err != nil {
		return nil, c.Reach.Clean(err)
	}
	for _, a := range p.Having(plan.Update) {
		switch spec := a.Step.Spec.(type) {
		case blueprint.TalosImage:
			if spec.Node != s.node.Name {
				continue
			}
			ref, err := config.InstallerFor(c.estate, s.node, spec.Version)
			if err != nil {
				return nil, err
			}
			all = append(all, neededImage{image: image{ref, common.ContainerdNamespace_NS_SYSTEM}, on: s, installer: true})
		case blueprint.KubernetesRelease:
			for _, i := range releaseImages(have, wanted.Images(), "v"+spec.Version) {
				all = append(all, neededImage{image: i, on: s})
			}
		}
	}
	return all, nil
}

// releaseImages are those that a node gets for a version of Kubernetes. kube-proxy is left out: a cluster
// may have none.
func releaseImages(have, wanted config.Images, version string) (out []image) {
	for _, program := range slices.Sorted(maps.Keys(wanted)) {
		if program == config.Proxy || !lags(have[program], wanted[program], version) {
			continue
		}
		i := image{release{version: version}.next(have, wanted, program)[program], common.ContainerdNamespace_NS_CRI}
		if program == config.Kubelet {
			i.space = common.ContainerdNamespace_NS_SYSTEM
		}
		out = append(out, i)
	}
	return out
}

func (c *Cluster) pullNeeded(ctx context.Context, n neededImage) error {
	s, err := c.Reach.Open(n.on.node)
	if err != nil {
		return err
	}
	defer s.Close()
	if n.installer {
		return pullInstaller(ctx, s, n.ref)
	}
	return n.pull(ctx, s)
}
