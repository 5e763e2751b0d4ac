package talos

import (
	"fmt"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

// otherVolumes names the nodes whose dedicated volumes are not those of the file.
func (c *Cluster) otherVolumes(seen Seen) []string {
	var out []string
	for _, s := range seen.sights {
		wanted, _ := c.renderer.Last(s.node.Name)
		other := wanted.OtherVolumes(s.texts.Active)
		if len(other) == 0 || c.renderer.Rejected(wanted) != nil {
			continue
		}
		do := advice.Bastide("node", "replace", advice.Env, s.node.Name)
		if s.node.Metal != nil {
			do = advice.Up("--reinstall", s.node.Name)
		}
		out = append(out,
			fmt.Sprintf("%s keeps %s as it is, because only a new disk gets the file's partitions and their encryption; "+
				"this deletes the node's data: %s", s.node.Name, strings.Join(other, ", "), do))
	}
	return out
}

// observeRejected refuses configurations that their nodes would reject, also before the nodes exist.
func (c *Cluster) observeRejected(live *plan.Live, g *blueprint.Graph) {
	for _, n := range c.nodes {
		wanted, _ := c.renderer.Last(n.Name)
		step, planned := g.Step(blueprint.ID(blueprint.KindMachine, n.Name))
		if no := c.renderer.Rejected(wanted); planned && no != nil {
			live.Steps[step.ID] = plan.Observed{Step: step.ID, Spec: step.Spec, Broken: no.What + ": " + no.Why, Remedy: no.Do}
		}
	}
}

// observeLocalVolumes refuses another size of a local volume.
func (c *Cluster) observeLocalVolumes(live *plan.Live, g *blueprint.Graph, seen Seen) {
	for _, s := range seen.sights {
		step, planned := g.Step(blueprint.ID(blueprint.KindMachine, s.node.Name))
		if why, do := c.unlikeLocalVolumes(s.node.Name, s.texts.Active, false); planned && why != "" {
			live.Steps[step.ID] = plan.Observed{Step: step.ID, Spec: step.Spec, Broken: why, Remedy: do}
		}
	}
}

// unlikeLocalVolumes says why the partitions of a node with a configuration cannot be the file's local volumes. A
// running node keeps their encryption. A new installation gets the file's, and would not open them.
func (c *Cluster) unlikeLocalVolumes(node string, active []byte, reinstalled bool) (why string, do advice.Advice) {
	wanted, _ := c.renderer.Last(node)
	resized, reencrypted := wanted.OtherLocalVolumes(active)
	replace := advice.Sayf("get a new server, which loses all data on the disks: %s",
		advice.Bastide("node", "replace", advice.Env, node))
	switch {
	case len(resized) > 0:
		return "a local volume cannot change its size: " + strings.Join(resized, ", "),
			advice.Sayf("write the old size again and add another volume, or %s", replace)
	case len(reencrypted) > 0 && reinstalled:
		return "a new installation would not open the local volumes " + strings.Join(reencrypted,
				", ") + ", because their encryption is not the file's",
			advice.Sayf("write talos.diskEncryption and metal.unencrypted as they were, or %s", replace)
	}
	return "", advice.Advice{}
}

// What Talos takes of a disk for itself is less than this.
const (
	ofSystemDisk   = 5e9
	ofSecondVolume = 5e8
)

// unused says whether EPHEMERAL would grow at the next boot of a node whose disk has a size.
func (s sight) unused(size uint64) bool {
	taken := s.runs.ephemeral + ofSystemDisk
	if s.node.Ephemeral != nil {
		taken = s.runs.ephemeral + ofSecondVolume
	}
	if s.runs.ephemeral == 0 || taken >= size || !grows(s.texts.Active) {
		return false
	}
	volumes, err := config.DataVolumes(s.texts.Active)
	if err != nil {
		return false
	}
	for _, v := range volumes[1:] {
		if v.OnSystem != volumes[0].OnSystem {
			continue
		}
		if v.MaxSize == 0 {
			return false // its share is not known
		}
		taken += v.MaxSize
	}
	return taken < size
}
