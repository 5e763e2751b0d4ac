package talos

import (
	"context"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// Lag is how far the nodes are from the file's versions.
type Lag struct {
	Talos, Kubernetes bool     // a node runs an earlier version
	Unfinished        bool     // the last steps of an upgrade are left
	Others            []string // what else an upgrade would change on nodes
}

// Any says whether the file asks for an upgrade.
func (l Lag) Any() bool { return l.Talos || l.Kubernetes || l.Unfinished }

// Lag compares what Observe read. It makes no call.
func (c *Cluster) Lag() (l Lag) {
	var newer, image, settings []string
	for _, s := range c.observed.sights {
		if s.node.Frozen || s.contact.State != reach.Ours || s.err != nil {
			continue
		}
		behind, ahead, differs := c.lagOf(s)
		l.Talos = l.Talos || config.Earlier(s.runs.talos, c.estate.Talos.Version)
		l.Kubernetes = l.Kubernetes || behind
		want := c.wantedSchematic(s.node, s.runs.schematic)
		switch {
		case ahead || config.Earlier(c.estate.Talos.Version, s.runs.talos):
			newer = append(newer, s.node.Name)
		case schematicOf(s.runs.schematic, want) != want:
			image = append(image, s.node.Name)
		case differs:
			settings = append(settings, s.node.Name)
		}
	}
	for text, nodes := range map[string][]string{"an earlier version for ": newer,
		"other extensions or kernel arguments for ": image, "other settings for ": settings} {
		if len(nodes) > 0 {
			l.Others = append(l.Others, text+some(nodes))
		}
	}
	slices.Sort(l.Others)
	l.Unfinished = len(l.Others) == 0 && (len(c.due) > 0 || len(c.inOlderForm(c.observed)) > 0)
	return l
}

// RolledBack names the nodes that had the file's Talos installed, and have booted their older system since. It asks
// each node that is behind.
func (c *Cluster) RolledBack(ctx context.Context) (nodes []string, err error) {
	for _, seen := range c.observed.sights {
		if seen.node.Frozen || seen.contact.State != reach.Ours || seen.err != nil ||
			seen.runs.talos == c.estate.Talos.Version {
			continue
		}
		var e bootEntries
		s, err := c.Reach.Open(seen.node)
		if err == nil {
			e, _, err = readBootEntries(ctx, s)
			s.Close()
		}
		if err != nil {
			return nil, outcome.CannotTell("could not read whether "+seen.node.Name+" was rolled back", "",
				"run the command again").Because(err)
		}
		if e.New.Talos == c.estate.Talos.Version && seen.runs.system().is(e.Old) && e.Boot != seen.runs.boot {
			nodes = append(nodes, seen.node.Name)
		}
	}
	return nodes, nil
}

// lagOf says whether a node's programs of Kubernetes are behind the file or ahead of it, and whether its
// configuration differs in more than versions.
func (c *Cluster) lagOf(s sight) (behind, ahead, differs bool) {
	wanted, rendered := c.renderer.Last(s.node.Name)
	if !rendered || len(s.texts.Active) == 0 { // a reader sees no configuration
		return slices.ContainsFunc(c.observed.known, func(k kube.Node) bool {
			return k.Name == s.node.Name && config.Earlier(k.KubeletVersion, "v"+c.estate.Kubernetes.Version)
		}), false, false
	}
	if s.holding.Digest == wanted.Digest && c.running.server == "" { // otherwise that digest leaves the images out
		return false, false, false
	}
	have, err := config.ImagesOf(s.texts.Active)
	if err != nil {
		return false, false, true
	}
	for program, image := range wanted.Images() {
		behind = behind || config.Earlier(have[program], image)
		ahead = ahead || config.Earlier(image, have[program])
	}
	only, err := wanted.OnlyVersions(s.texts.Active)
	return behind, ahead, err != nil || !only
}
