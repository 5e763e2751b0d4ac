package scaleway

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// untaggedFor returns the resources that seem to stand for a step.
func (inv *Inventory) untaggedFor(s blueprint.Step, g *blueprint.Graph) (all []untagged) {
	if slices.ContainsFunc(inv.Items, func(it Item) bool { return it.Step == s.ID }) {
		return nil
	}
	for _, u := range inv.untagged {
		member, _ := g.Step(u.member)
		fits := u.Step == s.ID || (u.Kind == s.Kind && slices.Contains(member.Needs, s.ID))
		if fits && !slices.ContainsFunc(all, func(other untagged) bool { return other.CloudID == u.CloudID }) {
			u.Step = s.ID
			all = append(all, u)
		}
	}
	return all
}

// refuseUntagged keeps up from buying a second one of what has only lost its tags, or of its parts. An error shows
// only one step, so the remedy of each has the commands for all.
func (inv *Inventory) refuseUntagged(g *blueprint.Graph, live *plan.Live) {
	var refused []string
	var commands []advice.Command
	for _, s := range g.Steps {
		if _, seen := live.Steps[s.ID]; seen {
			continue
		}
		all := inv.untaggedFor(s, g)
		if len(all) == 0 {
			continue
		}

		u := all[0]
		o := plan.Observed{Step: s.ID, CloudID: u.CloudID, Zone: u.Zone, Status: "without its tags", Spec: s.Spec}
		o = o.Damaged(u.why(inv.cloud), u.words(inv.cloud))
		if len(all) == 1 {
			commands = append(commands, u.command(inv.cloud, g))
		} else {
			d := inv.doubtAmong(all, g)
			o = o.Damaged(d.why, advice.Advice{})
			o.Remedy = d.fix
		}
		live.Steps[s.ID] = o
		refused = append(refused, s.ID)
		live.Strays = slices.DeleteFunc(live.Strays, func(stray plan.Stray) bool {
			return slices.ContainsFunc(inv.Items, func(it Item) bool {
				return it.Step == "" && it.isStray(stray) && (it.CloudID == u.CloudID || it.on == u.CloudID)
			})
		})
	}

	for _, id := range refused {
		o := live.Steps[id]
		o.Remedy = o.Remedy.Or(giveBack(advice.Sequence(commands...)))
		o.Repair = o.Remedy
		live.Steps[id] = o
	}
	for _, s := range g.Steps {
		whole := slices.IndexFunc(s.Needs, func(id string) bool { return slices.Contains(refused, id) })
		isPart := s.Kind.Facts().PartOf != "" || s.Kind == blueprint.KindGatewayNetwork
		if _, seen := live.Steps[s.ID]; !seen && isPart && whole >= 0 {
			o := live.Steps[s.Needs[whole]]
			o.Step, o.Spec = s.ID, s.Spec
			live.Steps[s.ID] = o
			refused = append(refused, s.ID)
		}
	}
}

func giveBack(command advice.Command) advice.Advice {
	return advice.Sayf("give the tags back with `%s`, then run `%s`; give a resource that is not the estate's the tag %s "+
		"instead", command, advice.Up(), tagCopy)
}

func (inv *Inventory) doubtAmong(all []untagged, g *blueprint.Graph) doubt {
	var whys, commands []string
	for _, u := range all {
		whys = append(whys, u.why(inv.cloud))
		commands = append(commands, "`"+u.command(inv.cloud, g).String()+"`")
	}
	return doubt{why: strings.Join(whys, "; "),
		fix: advice.Sayf("give the right one its tags, with %s; then run `%s`", strings.Join(commands, " or "), advice.Up())}
}

func (u untagged) why(c *Cloud) string {
	lacks := "has none of the estate's tags"
	if c.marked(u.tags) {
		lacks = "has lost the tag " + blueprint.TagStep + u.Step
	}
	return fmt.Sprintf("the %s %s, and %s", called(string(u.Kind), u.Name, u.CloudID, u.Zone), u.clue, lacks)
}

// words say what the command does, for those who use the console.
func (u untagged) words(c *Cloud) advice.Advice {
	what, more := "the estate's", ""
	switch u.Kind {
	case blueprint.KindServer:
		what = "this node"
	case blueprint.KindMetalServer:
		what = "this node"
		more = ", and " + blueprint.TagDisk + "unknown, without which up would write Talos again"
	case blueprint.KindVPC: // with the tags, destroy would delete it
		more = "; if others share it, give the private network the tag " + tagSharedVPC + " instead"
	}
	return advice.Sayf("if it is %s, give it the tags %s%s and %s%s%s", what, blueprint.TagEstate, c.estate.Name,
		blueprint.TagStep, u.Step, more)
}

// command gives the tags back, and keeps those that the resource has.
func (u untagged) command(c *Cloud, g *blueprint.Graph) advice.Command {
	tags := withTags(u.tags, blueprint.TagEstate+c.estate.Name, blueprint.TagStep+u.Step)

	// Without a note of its disk, up would boot a running node into the rescue system, to write Talos.
	disk, _ := g.Step(blueprint.ID(blueprint.KindMetalDisk, nodeOf(u.Step)))
	if want, is := disk.Spec.(blueprint.MetalDisk); is && u.Kind == blueprint.KindMetalServer &&
		blueprint.DiskNoteIn(tags) == (blueprint.DiskNote{}) {
		tags = append(tags, blueprint.TagDisk+cmp.Or(want.Rule.Path, "unknown"))
	}

	command := retagger{c}.retagCommand(u.Item, tags)
	if balancer, is := u.Spec.(blueprint.LoadBalancer); is { // scw demands these
		command = command.With("name="+u.Name, "description="+cmp.Or(balancer.Description, c.madeBy()))
	}
	return command
}

// astray finds things that carry the estate's mark and lost the tag that says
// what they are, by what else tells: their name, or their address. Without that
// the plan would make a twin of each.
func (inv *Inventory) astray(g *blueprint.Graph, live *plan.Live) {
	for _, s := range g.Steps {
		if _, seen := live.Steps[s.ID]; seen || s.Kind.Cluster() {
			continue
		}
		var alike []Item
		for _, it := range inv.Items {
			if _, wanted := g.Step(it.Step); it.Kind == s.Kind && !wanted && !it.useless() && it.aside == "" && it.is(s) &&
				!it.otherAddress(s, g, live) {
				alike = append(alike, it)
			}
		}
		if len(alike) != 1 {
			continue // nothing tells which
		}
		it, tag := alike[0], blueprint.TagStep+s.ID
		why := fmt.Sprintf("the %s %s (%s) has lost the tag %s", s.Kind, it.Name, it.CloudID, tag)
		repair := advice.Say("add it again")
		if it.Step != "" {
			why = fmt.Sprintf("the %s %s (%s) has the tag %s%s", s.Kind, it.Name, it.CloudID, blueprint.TagStep, it.Step)
			repair = advice.Sayf("change it to %s", tag)
		}
		o := plan.Observed{Step: s.ID, CloudID: it.CloudID, Zone: it.Zone, Status: "without its tag", Spec: it.Spec}
		o.Remedy = advice.Say("correct its tags in the Scaleway console, then run the command again")
		live.Steps[s.ID] = o.Damaged(why, repair)
		live.Strays = slices.DeleteFunc(live.Strays, it.isStray)
	}
}

// is says whether a thing is what a step wants, by all but its tags. Public
// addresses have no name; of those that nothing asks for there may be one.
func (it Item) is(s blueprint.Step) bool {
	switch want := s.Spec.(type) {
	case blueprint.Address:
		have, ok := it.Spec.(blueprint.Address)
		return ok && have.Address == want.Address
	case blueprint.PostgresSecret:
		have, ok := it.Spec.(blueprint.PostgresSecret)
		return ok && have.Name == want.Name && have.Path == want.Path
	case blueprint.GatewayIP, blueprint.EdgeIP:
		return true
	}
	return it.Name == s.Name
}

// otherAddress tells the address of the public endpoint from the edge's, by its tag or by its load balancer.
func (it Item) otherAddress(s blueprint.Step, g *blueprint.Graph, live *plan.Live) bool {
	if it.Kind != blueprint.KindEdgeIP {
		return false
	}
	e := &estate.Estate{Name: g.Estate}
	step := blueprint.PublicAPIAddress(e)
	balancer := live.Steps[blueprint.ID(blueprint.KindLoadBalancer, e.PublicAPIBalancer())].CloudID
	ofEndpoint := it.Step == step || (it.on != "" && it.on == balancer)
	return ofEndpoint != (s.ID == step)
}
