package talos

import (
	"fmt"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// Installers says which image the nodes would be upgraded from, as far as they could be read.
type Installers struct {
	AsWanted int      // nodes that hold the installer of the file's version and schematic
	Others   []string // nodes that hold another one, or none
}

// All says that all nodes know the file's installer already.
func (i Installers) All() bool { return i.AsWanted > 0 && len(i.Others) == 0 }

// installers compares the nodes with the file. It does not read a configuration that is as
// wanted.
func (c *Cluster) installers(g *blueprint.Graph, seen Seen) (Installers, error) {
	var out Installers
	for _, s := range seen.sights {
		if s.contact.State != reach.Ours || s.err != nil {
			continue
		}
		if c.reader != nil && c.outdated(s.node, s.runs) { // up may have written the installer already
			out.Others = append(out.Others, s.node.Name)
			continue
		}
		step, ok := g.Step(blueprint.ID(blueprint.KindMachine, s.node.Name))
		if c.reader != nil || ok && step.Spec.(blueprint.Machine).Digest == s.holding.Digest {
			out.AsWanted++
			continue
		}
		p, err := configloader.NewFromBytes(s.holding.Active)
		if err != nil {
			return out, fmt.Errorf("read the configuration of %s: %w", s.node.Name, c.Reach.Clean(err))
		}
		if m := p.Machine(); m != nil && m.Install().Image() == config.Installer(c.estate.Talos.Of(s.node)) {
			out.AsWanted++
		} else {
			out.Others = append(out.Others, s.node.Name)
		}
	}
	slices.Sort(out.Others)
	return out, nil
}
