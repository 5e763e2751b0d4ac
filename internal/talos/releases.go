package talos

import (
	"slices"
	"strings"

	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// readImages reads what the nodes run of Kubernetes, if an upgrade is planned.
func (c *Cluster) readImages(g *blueprint.Graph, sights []sight) {
	if !slices.ContainsFunc(g.Steps, func(s blueprint.Step) bool { return s.Kind == blueprint.KindKubernetes }) {
		return
	}
	for _, s := range sights {
		if s.contact.State != reach.Ours || s.err != nil {
			continue
		}
		images, err := imagesOn(s, c.renderer)
		if err != nil {
			continue // readTexts says so
		}
		c.running.images.Store(s.node.Name, images)
		server := config.VersionOf(images[config.APIServer])
		if c.running.server == "" || config.EarlierMinor(server, c.running.server) {
			c.running.server = server
		}
	}
}

// observeReleases says which versions of Kubernetes are still to come.
func (c *Cluster) observeReleases(live *plan.Live, g *blueprint.Graph) {
	from := "" // the version before, if that is still to come
	for _, step := range g.Steps {
		r, is := step.Spec.(blueprint.KubernetesRelease)
		if !is {
			continue
		}
		o := plan.Observed{Step: step.ID, Status: "running", Settled: true, Spec: step.Spec}
		if oldest, behind := c.behind("v" + r.Version); len(behind) > 0 {
			if from == "" {
				from = oldest
				o.Detail = plan.Notes(behind...)
			}
			o.Spec = blueprint.KubernetesRelease{Version: from}
			o.Why = "one component at a time, API servers first, kubelets last"
			from = r.Version
		}
		live.Steps[step.ID] = o
	}
}

// behind names, in the order of an upgrade, the programs of an earlier minor version with their
// nodes.
func (c *Cluster) behind(version string) (oldest string, lines []string) {
	for _, program := range []string{config.APIServer, config.ControllerManager, config.Scheduler, config.Kubelet} {
		var nodes []string
		for _, n := range c.nodes {
			wanted, rendered := c.renderer.Last(n.Name)
			if !rendered || n.Frozen {
				continue
			}
			image := c.images(wanted)[program]
			if !lags(image, wanted.Images()[program], version) {
				continue
			}
			runs := config.VersionOf(image)
			nodes = append(nodes, n.Name)
			if oldest == "" || config.EarlierMinor(runs, "v"+oldest) {
				oldest = strings.TrimPrefix(runs, "v")
			}
		}
		if len(nodes) > 0 {
			lines = append(lines, program+": "+some(nodes))
		}
	}
	return oldest, lines
}

// some names a few nodes, and how many more there are.
func some(nodes []string) string {
	return words.FirstFew(nodes, 5)
}
