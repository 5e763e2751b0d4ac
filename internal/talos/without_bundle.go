package talos

import (
	"slices"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// Talos shows the role os:reader neither a machine configuration nor a file. So a reader renders with a stand-in
// for the secrets bundle, which checks the patches and gives labels, quotas and images. It then takes each node to
// have that configuration, except for the differences that it can know of. The step says that it was not compared.

// baseRenderer has the configurations of the earlier file. It is nil without one, and with a warning if they have a
// mistake.
func (c *Cluster) baseRenderer() (_ *config.Renderer, warnings []string) {
	if c.reader.Base == nil {
		return nil, nil
	}
	r, err := config.NewRenderer(c.reader.Base, c.bundle)
	if err == nil {
		at := config.AddressesOf(c.reader.BaseGraph, c.reader.Base, c.Reach.At().Gateway).Now(c.reader.Base,
			c.Reach.LastCloud())
		_, err = r.Assumed(at)
	}
	if err != nil {
		return nil,
			[]string{"--base is left out, because its machine configurations cannot be rendered: " + c.Reach.Clean(err).Error()}
	}
	return r, nil
}

// assumeConfigurations gives each node that answered the configuration that it has, as far as a reader can know.
func (c *Cluster) assumeConfigurations(seen Seen) (warnings []string) {
	if c.reader == nil {
		return nil
	}
	base, warnings := c.baseRenderer()
	for i := range seen.sights {
		s := &seen.sights[i]
		file := c.estate
		has, rendered := c.renderer.Last(s.node.Name)
		if s.contact.State != reach.Ours || s.err != nil || !rendered {
			continue
		}
		if base != nil {
			if before, was := base.Last(s.node.Name); was {
				has = before
				file = c.reader.Base
			}
		}
		images := has.Images()
		k := slices.IndexFunc(seen.known, func(k kube.Node) bool {
			return k.Name == s.node.Name && k.Ready && k.KubeletVersion != ""
		})
		if k >= 0 {
			assumeVersion(images, "v"+file.Kubernetes.Version, seen.known[k].KubeletVersion)
		}
		has, s.err = has.With(images)
		s.texts = reach.Texts{Active: has.Bytes(), Persisted: has.Bytes()}
	}
	return warnings
}

// assumeVersion gives the kubelet the version that it reports. If that is an earlier minor version than the file's,
// the other programs are taken to run it too. An image that a patch names stays.
func assumeVersion(images config.Images, file, kubelet string) {
	for program, image := range images {
		follows := program == config.Kubelet || config.EarlierMinor(kubelet, file)
		if follows && kubelet != file && config.VersionOf(image) == file {
			images[program] = config.At(image, kubelet)
		}
	}
}

// What a reader's plan shows instead of digests: those of a stand-in would mean nothing.
const (
	asInFile = "as in the file"
	another  = "another"
)

// markUncompared replaces the digests in a reader's plan with words, and marks each node's configuration as not
// compared.
func (c *Cluster) markUncompared(live *plan.Live, g *blueprint.Graph) {
	if c.reader == nil {
		return
	}
	for _, n := range c.nodes {
		step, planned := g.Step(blueprint.ID(blueprint.KindMachine, n.Name))
		want, _ := step.Spec.(blueprint.Machine)
		if !planned {
			continue
		}
		if o, observed := live.Steps[step.ID]; observed {
			have, _ := o.Spec.(blueprint.Machine)
			if have.Digest != "" && have.Digest == want.Digest {
				have.Digest = asInFile
			} else if have.Digest != "" {
				have.Digest = another
			}
			if have.Digest == another && want.Digest != "" && c.reader.Base == nil { // a base shows other causes too
				o.Why = "its kubelet has another version"
			}
			o.Spec = have
			o.Uncompared = []string{"the configuration that it has"}
			if c.Reach.WithoutTalos() {
				o.Uncompared = append(o.Uncompared, plan.UnseenTalos)
			}
			live.Steps[step.ID] = o
		}
		if want.Digest != "" {
			want.Digest = asInFile
			step.Spec = want
			g.Replace(step)
		}
	}
}
