package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/workload/spread"
)

// up renews the manifests that its own change of the control plane alters. upgrade also renews Talos's own
// whenever they differ. Other commands only name a program with an old image.

// dueName is a ConfigMap that exists from the change of a configuration until its manifests are renewed. So a
// run that ends between the two can continue.
const (
	dueName = "bastide-manifests"
	dueKey  = "due" // their names, one on each line
)

func readDue(ctx context.Context, api *kube.Client) ([]string, error) {
	var note core.ConfigMap
	if err := api.Get(ctx, kube.ConfigMaps.In(MarkNamespace).Named(dueName), &note); err != nil &&
		!apierrors.IsNotFound(err) {
		return nil, err
	}
	return strings.FieldsFunc(note.Data[dueKey], func(r rune) bool { return r == '\n' }), nil
}

// noteDue notes the manifests that a node's change alters. A failure does not stop the change, because the
// change may be what repairs the Kubernetes API.
func (c *Cluster) noteDue(ctx context.Context, m *machineStep) {
	if m.node.Role != estate.RoleControlPlane {
		return
	}
	names, err := config.ChangedManifests(m.runs, m.text)
	if err != nil || len(names) == 0 {
		return
	}
	if err := c.addDue(ctx, names); err != nil {
		c.Drainer.Warn("could not note in the cluster that manifests change: " + err.Error())
	}
}

func (c *Cluster) addDue(ctx context.Context, names []string) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	before, err := readDue(ctx, api)
	if err != nil {
		return err
	}
	_, err = api.Apply(ctx, &kube.Object{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap",
		"metadata": map[string]any{"namespace": MarkNamespace, "name": dueName},
		"data":     map[string]any{dueKey: strings.Join(union(before, names), "\n")}}}, kube.Applying{Force: true})
	return err
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// manifestState is what the cluster says of its manifests.
type manifestState struct {
	noted   []string     // the manifests that an earlier run noted as due
	behind  []string     // a line for each object that differs from its manifest
	kept    []string     // a line for each object that differs, and that an upgrade would leave as it is
	missing []manifested // see missingObjects
	unread  error        // why some of this could not be read

	dns spread.DNSChange
}

// readManifests reads which manifests are noted as due. With compare, it also finds objects that are behind.
func (c *Cluster) readManifests(ctx context.Context, compare, whole bool) (m manifestState) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return manifestState{unread: err}
	}
	defer api.Close()
	var uncompared, dnsErr error
	var comparing sync.WaitGroup
	comparing.Go(func() { m.dns, dnsErr = dnsSpread{c}.plan(ctx, api) })
	if compare && c.reader == nil { // it needs the configuration, and dry runs
		comparing.Go(func() { uncompared = c.behindManifests(ctx, api, whole, &m) })
	}
	m.noted, err = readDue(ctx, api)
	comparing.Wait()
	m.unread = cmp.Or(err, uncompared, dnsErr)
	return m
}

// manifestsAhead reads the manifests while the nodes are asked. The function that it returns waits for that.
// It returns false if the manifests were not read, or not all of them.
func (c *Cluster) manifestsAhead(
	ctx context.Context, g *blueprint.Graph, cloud plan.Live,
) func() (manifestState, bool) {
	if c.recovery != nil || upgrading(g) || !c.powered(cloud, c.source()) {
		return func() (manifestState, bool) { return manifestState{}, false }
	}
	return once.Start(func() (manifestState, bool) {
		m := c.readManifests(ctx, true, false)
		return m, m.unread == nil
	})
}

// observeManifests adds the step that renews manifests, if any are due.
func (c *Cluster) observeManifests(
	ctx context.Context, live *plan.Live, g *blueprint.Graph, seen Seen, ahead func() (manifestState, bool),
) {
	c.dnsChange = spread.DNSUnknown
	c.ManifestsUnread = nil
	if len(seen.known) == 0 || c.recovery != nil {
		return
	}
	coming := c.willBeDue(*live, g, seen)
	var m manifestState
	var readAhead bool
	if len(coming) == 0 && !slices.ContainsFunc(seen.sights, func(s sight) bool { return s.looks > 1 }) {
		m, readAhead = ahead()
	}
	if !readAhead {
		m = c.readManifests(ctx, len(coming) == 0, upgrading(g))
	}
	c.due = union(m.noted, coming)
	c.dnsChange = m.dns
	if !errors.Is(m.unread, errNoManifests) { // that is an answer, and leaves nothing to compare
		c.ManifestsUnread = c.Reach.Clean(m.unread)
	}

	behind := m.behind
	switch {
	case len(c.due) > 0:
		behind = []string{"manifests: " + strings.Join(c.due, ", ")}
	case !upgrading(g):
		for _, line := range behind {
			live.Pending = append(live.Pending,
				fmt.Sprintf("%s; to change that, run: %s", line, advice.Bastide("upgrade", advice.Env)))
		}
		live.Pending = append(live.Pending, m.kept...)
		behind = nil
	case m.unread != nil: // the step compares them again
		behind = []string{"they could not be compared: " + c.Reach.Clean(m.unread).Error()}
	case len(behind) == 0:
		live.Pending = append(live.Pending, m.kept...)
		c.kept = m.kept
	}

	c.renews = len(behind) > 0
	if c.renews || m.dns.Due() || len(m.missing) > 0 {
		id := g.Finish(blueprint.Manifests{State: "current"})
		live.Steps[id] = outdatedManifests(id, behind, m)
	}
}

// outdatedManifests describes the step for the objects that are behind, and for the placement of CoreDNS.
func outdatedManifests(id string, behind []string, m manifestState) plan.Observed {
	dns := m.dns
	o := plan.Observed{Step: id, Status: "running", Settled: true,
		Spec: blueprint.Manifests{State: "outdated"}, Detail: plan.Notes(behind...),
		Why: "Talos never changes the objects of its manifests; fields that you changed stay"}

	if dns.Due() {
		o.Cost = plan.Restart
		o.Detail.Note(dns.String())
	}
	if len(behind) == 0 {
		o.Why = "the cluster's DNS has to survive the loss of a node, if there is another"
	}
	var missing []string
	for _, gone := range m.missing {
		missing = append(missing, gone.String())
		o.Detail.Add(plan.Line{Op: plan.ObjectMissing,
			Object: plan.Object{Kind: gone.GetKind(), Namespace: gone.GetNamespace(), Name: gone.GetName()}})
	}
	if len(missing) > 0 {
		o.Why = "Talos's programs need what was deleted: " + strings.Join(missing, ", ")
	}
	if len(behind) == 0 && !dns.Due() {
		o.Cost = plan.None
	}
	return o
}

// willBeDue names the manifests that other steps of the plan alter.
func (c *Cluster) willBeDue(live plan.Live, g *blueprint.Graph, seen Seen) (names []string) {
	source := c.source().Name
	for _, s := range g.Steps {
		brings := (s.Kind == blueprint.KindTalos && s.Node == source) || s.Kind == blueprint.KindForm
		if brings && changes(live, g, s.ID) {
			names = []string{config.OwnManifests}
		}
	}
	i := slices.IndexFunc(seen.sights, func(s sight) bool {
		return s.node.Name == source && s.contact.State == reach.Ours && s.err == nil
	})
	if i < 0 || !changes(live, g, blueprint.ID(blueprint.KindMachine, source)) {
		return names
	}
	s := seen.sights[i]
	wanted, _ := c.renderer.Last(source)
	wanted, err := c.meanwhile(wanted)
	var text []byte
	if err == nil {
		text, err = wanted.TextFor(s.runs.talos, s.texts.Active)
	}
	if err != nil {
		return names // the node's own step says so
	}
	altered, _ := config.ChangedManifests(s.texts.Active, text)
	return union(names, altered)
}

// behindManifests names Talos's own objects that differ from their manifests. With whole, any difference
// counts; otherwise only another image does.
func (c *Cluster) behindManifests(ctx context.Context, api *kube.Client, whole bool, m *manifestState) error {
	find, stop := findingDNS(ctx, api)
	defer stop()
	objects, err := c.manifests(ctx, c.source(), nil)
	if err == nil {
		m.missing, err = missingObjects(find, objects)
	}
	if !whole {
		objects = slices.DeleteFunc(objects, func(o manifested) bool { return len(imagesIn(o.Object)) == 0 })
	}
	lines := make([]string, len(objects))
	stay := make([][]string, len(objects))
	unread := make([]error, len(objects))
	reach.Each(len(objects), reach.AtOnce, func(i int) {
		if !whole {
			lines[i], unread[i] = otherImage(find, objects[i])
			if lines[i] == "" {
				return
			}
		}
		r, err := c.renewalOf(ctx, api, objects[i])
		stay[i] = r.kept
		unread[i] = err
		switch {
		case whole && r.Changes:
			lines[i] = objects[i].String()
		case len(r.kept) > 0 && !r.Changes: // an upgrade would not help
			lines[i] = ""
		}
	})
	m.behind = slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	m.kept = slices.Concat(stay...)
	return cmp.Or(err, cmp.Or(unread...))
}

// otherImage describes the first container of an object whose image is not that of its manifest; empty if there is
// none.
func otherImage(find finder, o manifested) (string, error) {
	have, err := find(o.Object)
	if err != nil || have == nil || !talosOwner.Owns(have) {
		return "", err
	}
	runs := imagesIn(have)
	wanted := imagesIn(o.Object)
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if runs[name] != "" && runs[name] != wanted[name] {
			return fmt.Sprintf("%s runs %s, and Talos's manifest has %s", o, runs[name], wanted[name]), nil
		}
	}
	return "", nil
}

func (c *Cluster) applyManifests(ctx context.Context, a plan.Action) (plan.Observed, error) {
	defer c.notesTo(a.Step.ID)()
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return plan.Observed{}, err
	}
	defer api.Close()
	if len(a.Detail.Of(plan.ObjectMissing)) > 0 {
		if err := (Manifests{c}).createMissing(ctx, api); err != nil {
			return plan.Observed{}, outcome.Fail("the deleted objects of Talos's manifests were not created again", "",
				"run the command again").Because(err)
		}
	}
	if c.renews {
		if err := c.renew(ctx, c.due); err != nil {
			return plan.Observed{}, err
		}
	}
	if err := api.Delete(ctx, kube.ConfigMaps.In(MarkNamespace).Named(dueName)); err != nil {
		return plan.Observed{}, outcome.Fail("the manifests are renewed, and the cluster still says that they are due", "",
			"run the command again").Because(err)
	}
	if c.dnsChange.Due() {
		if err := (dnsSpread{c}).apply(ctx, api); err != nil {
			return plan.Observed{}, err
		}
	}
	return plan.Observed{Step: a.Step.ID, Status: "running", Settled: true, Spec: a.Step.Spec}, nil
}
