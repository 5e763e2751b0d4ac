package talos

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// runs is the image that a node says it booted.
type runs struct {
	talos     string // version
	schematic string // empty where the image does not say
	whole     string // the schematic with the firewall for the first boot, as the image is named
	boot      string // changes with every boot
	ephemeral uint64 // size of the volume for /var, in bytes; 0 while there is none
	plain     bool   // that volume is not encrypted

	extensions, kernelArgs []string // of the schematic

	entries bootEntries // empty without an upgrade
}

// readRuns reads all of it.
func readRuns(ctx context.Context, s *reach.Session) (runs, error) {
	if s.Reader {
		return readSystem(ctx, s)
	}

	awaitBoot := once.Start(func() (string, error) { return s.BootID(ctx) })
	out, err := readSystem(ctx, s)
	boot, bootErr := awaitBoot()
	// Callers use what was read, also after an error.
	out.boot = boot
	return out, cmp.Or(err, bootErr)
}

// surveyRuns is readRuns for a plan, which needs the boot only to judge an upgrade or a rollback.
func surveyRuns(ctx context.Context, c *Cluster, n estate.Node, s *reach.Session) (runs, error) {
	out, err := readSystem(ctx, s)
	needsBoot := out.entries.Rollback != "" || (err == nil && c.outdated(n, out))
	if !needsBoot || s.Reader {
		return out, err
	}

	boot, bootErr := s.BootID(ctx)
	// Callers use what was read, also after an error.
	out.boot = boot
	return out, cmp.Or(err, bootErr)
}

// readSystem reads all but the boot.
func readSystem(ctx context.Context, s *reach.Session) (runs, error) {
	var out runs
	var first, second, third error
	var all sync.WaitGroup
	all.Go(func() { out.talos, first = s.Version(ctx) })
	var image runs
	all.Go(func() { second = contents(ctx, s, &image) })
	if !s.Reader {
		all.Go(func() { out.entries, _, third = readBootEntries(ctx, s) })
	}
	all.Go(func() {
		volume, err := reach.ResourceOf[*block.VolumeStatus](ctx, s, constants.EphemeralPartitionLabel)
		if err == nil && volume.TypedSpec().Phase == block.VolumePhaseReady {
			out.ephemeral = volume.TypedSpec().Size
			out.plain = volume.TypedSpec().Type == block.VolumeTypePartition && volume.TypedSpec().EncryptionProvider == block.EncryptionProviderNone
		}
	})
	all.Wait()
	out.schematic = image.schematic
	out.extensions = image.extensions
	out.kernelArgs = image.kernelArgs
	return out, cmp.Or(first, second, third)
}

// pending lists, for plan, up and status, what the user has to complete. env is the path of the
// environment.
func (c *Cluster) pending(g *blueprint.Graph, seen Seen) []string {
	return slices.Concat(c.upgrades(g, seen), undoneChoices(c, seen), c.growth(seen), c.plainDisks(seen),
		lackedDefaults(c, seen), c.frozen(), c.Drainer.CordonedByOthers(seen.known), c.foreignLabels(seen.known))
}

// growth names the nodes that do not use all of their disk: Talos grows the volume for /var only
// when it boots.
func (c *Cluster) growth(seen Seen) []string {
	var out []string
	for _, s := range seen.sights {
		size := uint64(s.node.Disk.Size)
		if s.node.Ephemeral != nil {
			size = uint64(s.node.Ephemeral.Size)
		}
		if !s.unused(size) {
			continue
		}
		out = append(out,
			fmt.Sprintf("%s uses %d GB of its disk of %d GB, and takes the rest at its next reboot: %s",
				shell.Word(s.node.Name), s.runs.ephemeral/1e9, size/1e9,
				advice.Bastide("node", "reboot", advice.Env, s.node.Name)))
	}
	return out
}

// grows says whether the volume for /var may take the whole disk.
func grows(config []byte) bool {
	p, err := configloader.NewFromBytes(config)
	if err != nil {
		return false
	}
	volume, _ := p.Volumes().ByName(constants.EphemeralPartitionLabel)
	return volume.Provisioning().Grow().ValueOr(true) && !volume.Provisioning().MaxSize().IsPresent() && !volume.Provisioning().RelativeMaxSize().IsPresent()
}

func (c *Cluster) outdated(n estate.Node, r runs) bool {
	want := c.wantedSchematic(n, r.schematic)
	return r.talos != c.estate.Talos.Version || schematicOf(r.schematic, want) != want
}

// wantedSchematic is the schematic that a node has to run. The kernel arguments that bastide adds for its hardware are
// no reason for an upgrade, so the file's own is as good. mark is the one that it runs.
func (c *Cluster) wantedSchematic(n estate.Node, mark string) string {
	if own := c.estate.Talos.Of(n).SchematicID(); schematicOf(mark, own) == own {
		return own
	}
	return c.estate.Talos.For(n).SchematicID()
}

// observeImages reads the steps of an upgrade. A node that does not run yet boots the file's image.
func (c *Cluster) observeImages(live *plan.Live, g *blueprint.Graph, seen Seen) {
	for _, s := range seen.sights {
		step, asked := g.Step(blueprint.ID(blueprint.KindTalos, s.node.Name))
		if !asked {
			continue
		}
		o := plan.Observed{Step: step.ID, Status: "running", Settled: true, Spec: step.Spec}
		switch {
		case s.contact.State != reach.Ours || s.err != nil || !c.outdated(s.node, s.runs):
		case config.Earlier(c.estate.Talos.Version, s.runs.talos) && !seen.anyRuns(c.estate.Talos.Version):
			o.Broken = fmt.Sprintf("it runs Talos %s and the file says %s, an earlier release", s.runs.talos, c.estate.Talos.Version)
			o.Remedy = advice.Say("write " + s.runs.talos + " back into the file")
		default:
			c.observeOutdated(&o, s, seen.known)
		}
		live.Steps[step.ID] = o
	}
}

// anyRuns says whether a node runs a version of Talos. Then the file undoes an upgrade that has begun.
func (s Seen) anyRuns(version string) bool {
	return slices.ContainsFunc(s.sights, func(s sight) bool { return s.runs.talos == version })
}

// observeOutdated says what an upgrade of a node costs, or why it is not possible.
func (c *Cluster) observeOutdated(o *plan.Observed, s sight, known []kube.Node) {
	want := o.Spec.(blueprint.TalosImage)
	have := s.runs.system()
	if have.matchesSchematic() { // then the lists show the difference, and no IDs
		have.Schematic = want.Schematic
	}
	o.Spec = blueprint.TalosImage{Node: want.Node, Role: want.Role, Version: have.Talos, Schematic: have.Schematic,
		Extensions: strings.Join(have.Extensions, ", "), KernelArgs: strings.Join(have.KernelArgs, " ")}
	o.Detail = plan.Notes(have.changesTo(systemOf(c.estate.Talos.For(s.node)))...)
	if !config.Upgrades(s.runs.talos) {
		o.Broken = "bastide upgrades nodes from Talos 1.13 on"
		o.Remedy = c.byHand(s)
		return
	}
	i := slices.IndexFunc(known, func(k kube.Node) bool { return k.Name == s.node.Name })
	if i < 0 {
		return // applying waits for it
	}
	image, err := config.InstallerFor(c.estate, s.node, want.Version)
	if err == nil && attemptOn(known[i]).wentBack(image, s.runs.boot) {
		o.Broken = "it was upgraded to this image and went back to its old system"
		o.Remedy = c.tryAgain(s.node.Name)
	}
}

// upgrades says which nodes run another Talos image than the file says: up only writes the new
// installer into their configuration.
func (c *Cluster) upgrades(g *blueprint.Graph, seen Seen) []string {
	var names, changes []string
	for _, s := range seen.sights {
		_, planned := g.Step(blueprint.ID(blueprint.KindTalos, s.node.Name))
		if !planned && !s.node.Frozen && s.contact.State == reach.Ours && s.err == nil && c.outdated(s.node, s.runs) &&
			!c.takesBack(s.runs) {
			names = append(names, s.node.Name+" "+s.runs.talos)
			changes = append(changes, s.runs.system().changesTo(systemOf(c.estate.Talos.For(s.node)))...)
		}
	}
	if len(names) == 0 {
		return nil
	}
	verb := "run"
	if len(names) == 1 {
		verb = "runs"
	}
	image := c.estate.Talos.Version
	if len(changes) > 0 {
		slices.Sort(changes)
		slices.Reverse(changes) // losses first
		image += ", which " + strings.Join(slices.Compact(changes), ", ")
	}
	return []string{fmt.Sprintf("%s %s another Talos image than the file says (%s): %s; to upgrade, run: %s",
		words.Count(len(names), "node"), verb, image, strings.Join(names, ", "), UpgradeCommand(c.estate))}
}

// takesBack says whether the file asks for an earlier minor version of Talos than a node runs.
// From 1.14 there is no way back: the installer of 1.13 rejects the new documents, and etcd 3.6
// does not start in a cluster of 3.7.
func (c *Cluster) takesBack(r runs) bool {
	return config.EarlierMinor(c.estate.Talos.Version, r.talos)
}

// otherMinor refuses to configure a node of another minor version, which may not understand the
// configuration. Before its upgrade to 1.14, a node gets the older form.
func (c *Cluster) otherMinor(s sight, g *blueprint.Graph) (broken string, remedy advice.Advice) {
	runs, want := s.runs.talos, c.estate.Talos.Version
	if runs == "" || config.Minor(runs) == config.Minor(want) {
		return "", advice.Advice{}
	}
	broken = fmt.Sprintf("it runs Talos %s and the file says %s, ", runs, want)
	if c.takesBack(s.runs) {
		return broken + "an earlier minor version, which may understand neither its configuration nor etcd's data",
			advice.Sayf("write %s back into the file; an earlier one needs a new cluster", runs)
	}
	has, known := estate.MinorOf(runs)
	next, _ := estate.MinorOf(want)
	follows := next.Minor == has.Minor+1
	untried := follows && next.Assumed && !c.observed.controlPlaneRuns(want) // a new node would come before the canary
	switch {
	case untried && c.observed.lacksNodes():
		return broken + "which this bastide does not know, and which new nodes would get first",
			advice.Sayf("write %s back into the file and finish this change; then upgrade with --%s", runs, UnknownFlag)
	case untried && !upgrading(g):
		return broken + "which this bastide does not know",
			advice.Sayf("write %s back into the file, or run `%s`", runs, UpgradeCommand(c.estate))
	case follows && (next.Assumed || known && next.Documents):
		return "", advice.Advice{}
	case next.Assumed && config.Upgrades(runs):
		return broken + "more than one minor version later",
			advice.Sayf("write a release of Talos 1.%d into the file first, and upgrade to that", has.Minor+1)
	}
	return broken + "another minor version, which may not understand its configuration", c.upgradeFirst(s)
}
