package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
)

// Layer observes and makes what is at Scaleway. It was read before, as the graph has
// addresses from there.
type Layer struct {
	*Cloud
	Read  *Inventory
	Image bool // the image is wanted for its own sake: it is not settled because nothing needs it
}

// Observe says what was read in the terms of a graph.
func (l Layer) Observe(_ context.Context, g *blueprint.Graph, _ plan.Live) (plan.Live, error) {
	if l.Image {
		return l.Read.beside(g), nil
	}
	return l.Read.Live(g), nil
}

// Live compares the inventory with the graph: what each cloud step has come to,
// and what carries the estate's mark without a step that explains it.
func (inv *Inventory) Live(g *blueprint.Graph) plan.Live {
	live := inv.beside(g)
	inv.needless(g, &live)
	return live
}

func (inv *Inventory) beside(g *blueprint.Graph) plan.Live {
	live := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}, Others: inv.Others}
	for _, it := range inv.Items {
		step, wanted := g.Step(it.Step)
		switch {
		case it.Kind == blueprint.KindClusterSnapshot && !it.Point().IsZero():
			live.Points = append(live.Points, it.stray("part of a restore point"))
		case it.Kind.ByCluster():
			live.Created = append(live.Created, it.created()...)
		case it.aside != "":
			live.Aside = append(live.Aside, it.stray("set aside"))
		case (it.Kind == blueprint.KindPower || it.Kind == blueprint.KindMetalDisk) && (!wanted || it.Second):
			continue // the server is reported
		case it.Kind == blueprint.KindSnapshot && it.Step != "" && !wanted:
			continue // of an earlier version or schematic: it stays until image prune
		case it.Second && it.Doubt != "":
			live.Strays = append(live.Strays, it.stray(it.Doubt+"; bastide does not use it"))
		case it.Second:
			live.Strays = append(live.Strays, it.stray("an older one has the same tags"))
		case it.useless():
			live.Strays = append(live.Strays, it.stray(it.failed))
		case it.Step == "" && it.Kind == blueprint.KindPrivateNIC && it.on == "":
			live.Strays = append(live.Strays, it.stray("its server is gone; up deletes it when the node needs its address"))
		case it.Step == "":
			live.Strays = append(live.Strays, it.stray("it has the estate's tag, but no tag that says what it is"))
		case !wanted && it.becameExternal(inv.file):
			live.Pending = append(live.Pending, handOverRecord(it.Name))
		case !wanted && it.isHost():
			live.Steps[it.Step] = plan.Observed{Step: it.Step, CloudID: it.CloudID, Status: "not in the file", Settled: true,
				Spec: it.Spec}
		case !wanted || step.Kind != it.Kind:
			live.Strays = append(live.Strays, it.stray(it.unwanted()))
		default:
			live.Steps[it.Step] = inv.observed(it, step)
			if it.todo != "" {
				live.Pending = append(live.Pending, it.todo)
			}
			live.Pending = append(live.Pending, postponedUpgrade(it, step, inv.UpgradesEngine)...)
		}
	}
	for _, it := range inv.copies.items {
		live.Aside = append(live.Aside, it.stray("a copy, left alone"))
		if _, unclear := inv.copies.doubts[it.Step]; !unclear {
			live.Pending = append(live.Pending, it.todo)
		}
	}
	live.Pending = slices.Concat(live.Pending, inv.asideLine(), nicGroupLines(inv.Items))
	for _, s := range g.Steps {
		inv.missing(s, &live)
	}
	inv.refuseUntagged(g, &live)
	inv.astray(g, &live)
	inv.removed(g, &live)
	deletions{inv, g, &live}.mark()
	inv.LeftOut.markUnknown(g, &live)
	return live
}

func (it Item) stray(why string) plan.Stray {
	return plan.Stray{Kind: it.Kind, Step: it.Step, CloudID: it.CloudID, Name: it.Name, Why: why, Spec: it.Spec}
}

// created is what the cluster created, with the public addresses that only it uses.
func (it Item) created() []plan.Stray {
	out := []plan.Stray{it.stray("the cluster created it")}
	for _, k := range it.leaves {
		out = append(out, k.Item.stray("a load balancer of the cluster uses it"))
	}
	return out
}

func (inv *Inventory) observed(it Item, step blueprint.Step) plan.Observed {
	o := plan.Observed{Step: it.Step, CloudID: it.CloudID, Zone: it.Zone, Status: it.Status, Settled: it.Settled, Broken: it.Broken,
		Remedy: it.remedy, Spec: it.Spec}
	switch spec := it.Spec.(type) {
	case blueprint.PrivateNetwork:
		want := step.Spec.(blueprint.PrivateNetwork)
		if inv.sharedVPC != "" {
			spec.VPC = want.VPC
		}
		if blueprint.IsTopLevelDomain(step.Name) { // older networks have that name, or one that their owner gave them
			spec.Name = want.Name
		}
		o.Spec = spec
	case blueprint.Gateway:
		want := step.Spec.(blueprint.Gateway)
		o.Detail = plan.Notes(detachmentNotice(spec, want, inv.Items)...)
		if inv.file != nil && inv.file.Admin.AdmitCaller {
			spec = gatewayWithoutCallers(spec, want)
		}
		o.Spec, o.Why = gatewayAtRest(spec, want, it.applied)
	case blueprint.Registry:
		if spec.ForPod && o.Settled && !inv.HasServers() { // its step also pushes the image, and that may have failed
			o.Settled = false
			o.Status = "waiting for the pod's image"
		}
	case blueprint.Volume:
		want := step.Spec.(blueprint.Volume)
		spec.Snapshot = inv.origin(it.CloudID, want.Snapshot)
		if spec.Image = want.Image; want.Image != "" {
			spec.Snapshot = "" // what it was made from counts no more: what runs is read from the node
		}
		if spec.Key.Untagged {
			o.Why = "it needs a tag with its server's ID, which opens it if that server is lost"
		}
		o.Spec = spec
	case blueprint.Server:
		if inv.lacksSystemDisk(step.Node, spec) {
			o.Broken = "its system disk is gone"
			o.Remedy = advice.Run(replaceCommand(step.Node), "gives the node a new server with new disks")
		}
	case blueprint.Snapshot:
		spec.Object = step.Spec.(blueprint.Snapshot).Object // the file that it came from may be gone
		o.Spec = spec
	case blueprint.MetalServer:
		it.offers.compare(&o, spec, step.Spec.(blueprint.MetalServer))
	case blueprint.MetalDisk:
		want := step.Spec.(blueprint.MetalDisk)
		if spec.Note.Serves(want.Rule) {
			spec.Rule = want.Rule
		} else if want.Rule.Path == "" {
			spec.Rule = estate.MetalDisk{Position: spec.Note.Asked}
		}
		spec.Talos = want.Talos // what runs is read from the node
		o.Spec = spec
	case blueprint.SSHKey:
		key := step.Spec.(blueprint.SSHKey) // the same key: its digest is in the name
		key.Disabled = spec.Disabled
		o.Spec = key
	case blueprint.Address:
		if by := inv.holders[spec.Address]; by != "" {
			o.Broken = fmt.Sprintf("its address %s is held by %s", spec.Address, by)
		}
	case blueprint.DNSRecord:
		o.Broken = cmp.Or(o.Broken, inv.squatters[it.Step])
	case blueprint.Secret:
		if want := step.Spec.(blueprint.Secret); spec.Name != want.Name || spec.Path != want.Path {
			o.Broken = cmp.Or(o.Broken, inv.squatters[it.Step]) // it cannot go where another one is
		}
	case blueprint.PostgresSecret:
		if want := step.Spec.(blueprint.PostgresSecret); spec.Name != want.Name || spec.Path != want.Path {
			o.Broken = cmp.Or(o.Broken, inv.squatters[it.Step])
		}
	case blueprint.Postgres:
		inv.postgresBeside(&o, it, spec, step.Spec.(blueprint.Postgres))
	case blueprint.PostgresUser:
		inv.userBeside(&o, it, spec, step.Spec.(blueprint.PostgresUser))
	}
	return o
}

// lacksSystemDisk reports whether that of a node is neither attached to its server nor anywhere else.
func (inv *Inventory) lacksSystemDisk(node string, server blueprint.Server) bool {
	disk := blueprint.ID(blueprint.KindVolume, node)
	_, unclear := inv.copies.doubts[disk]
	isDisk := func(it Item) bool { return it.Kind == blueprint.KindVolume && (it.Step == disk || it.Name == node) }
	return !unclear && inv.LeftOut[BlockStorage] == nil && !slices.Contains(server.Volumes, disk) &&
		!slices.ContainsFunc(inv.Items, isDisk)
}

// origin is the snapshot that a volume was made from, in the file's words when
// it is the one that the file names. Scaleway forgets the parent of a volume
// once the snapshot is deleted; then it cannot be told, and counts as right.
func (inv *Inventory) origin(volume, wanted string) string {
	parent := inv.parents[volume]
	if parent == "" || parent == wanted || slices.ContainsFunc(inv.snapshots, func(s *block.Snapshot) bool { return s.ID == parent }) {
		return wanted
	}
	return parent
}

// takenRemedy is for a step whose place something else has. That can be another
// estate's data, so deleting it comes last.
const takenRemedy = "correct the estate's name or this resource's name in the file; " +
	"delete the existing resource only if you are sure that nobody needs it"

// missing explains steps for which nothing carries the mark although something
// stands in their place.
func (inv *Inventory) missing(s blueprint.Step, live *plan.Live) {
	if d, unclear := inv.copies.doubts[s.ID]; unclear {
		live.Steps[s.ID] = plan.Observed{Step: s.ID, Status: "in doubt", Settled: true, Spec: s.Spec,
			Broken: d.why, Remedy: d.fix}
	}
	if _, ok := live.Steps[s.ID]; ok {
		return
	}
	switch want := s.Spec.(type) {
	case blueprint.VPC:
		if inv.sharedVPC != "" {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, CloudID: inv.sharedVPC, Status: "shared", Settled: true, Spec: want}
		}
	case blueprint.SSHKey:
		if id, status := inv.key(want); status != "" {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, CloudID: id, Status: status, Settled: true, Spec: want}
		}
	case blueprint.PostgresDatabase, blueprint.PostgresUser:
		instance := blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(inv.estate))
		if _, unclear := inv.copies.doubts[instance]; unclear {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, Spec: want, Status: "unknown", Broken: "its instance is in doubt",
				Remedy: advice.Say("follow the advice for " + instance)}
		} else if why := inv.closed; why != "" {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, Spec: want,
				Status: "unknown, and cannot be read while the database instance is " + why}
		}
	case blueprint.MetalBilling:
		if o, ordered := observeBilling(inv.Items, s.ID, want); ordered {
			live.Steps[s.ID] = o
		}
	case blueprint.Server, blueprint.MetalServer:
		remedy := "write the old type again, add a pool with the new type, run up, then delete this pool from the file"
		if why := inv.otherKind(s); why != "" {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, Status: "taken", Settled: true, Spec: want, Broken: why,
				Remedy: advice.Say(remedy)}
		}
	default:
		if why := inv.squatters[s.ID]; why != "" {
			remedy := takenRemedy
			if s.Kind == blueprint.KindDNSRecord { // the reason has the advice, and the estate's name is no part of a record's
				remedy = "correct dns in the file, or the zone, then run the command again"
			}
			live.Steps[s.ID] = plan.Observed{Step: s.ID, Status: "taken", Settled: true, Spec: want, Broken: why,
				Remedy: advice.Say(remedy)}
		}
	}
}

// key finds a public key among all of the project's, the estate's or not.
func (inv *Inventory) key(want blueprint.SSHKey) (id, status string) {
	if inv.KeysUnreadable {
		return "", "assumed to exist"
	}
	for _, k := range inv.keys {
		if resources.SameKey(k.PublicKey, want.PublicKey) && !k.Disabled {
			return k.ID, "present as " + k.Name
		}
	}
	return "", ""
}

// servers are the estate's, by ID.
func (inv *Inventory) servers() map[string]Item {
	out := map[string]Item{}
	for _, it := range inv.Items {
		if it.Kind == blueprint.KindServer {
			out[it.CloudID] = it
		}
	}
	return out
}
