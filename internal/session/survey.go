package session

import (
	"context"
	"errors"
	"fmt"
	"time"

	"bastide/internal/addons"
	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
	"bastide/internal/vault"
)

// Survey is what the file asks for, and what exists.
type Survey struct {
	Inventory *scaleway.Inventory
	Graph     *blueprint.Graph
	Live      plan.Live
	Cluster   *talos.Cluster // nil if there is no secrets bundle

	// NoAccess is why the nodes could not be asked, if settings at Scaleway are the reason.
	NoAccess error
	// StaleKeys says that the bastion knows none of the user's SSH keys. A survey under the lock
	// makes it read the project's keys again.
	StaleKeys bool
	Stage     vault.Stage // of replacing the certificate authorities
	// Undecided says that the add-ons depend on the network plug-in of nodes that cannot be read now.
	Undecided bool

	notes        []string // for the plan
	layers       map[blueprint.Layer]run.Executor
	wrongCluster error      // a node belongs to another cluster
	shut         error      // why the door did not open; a run tries again
	known        plan.Known // what exists now; nil unless a run is changing it
}

// Plan compares the two.
func (s *Survey) Plan() plan.Plan {
	p := plan.Make(s.Graph, s.Live)
	p.Notes = append(p.Notes, s.notes...)
	if s.Undecided {
		p = withoutAddOns(p)
	}
	if s.Inventory != nil && !s.Inventory.Expires.IsZero() {
		p.Notes = append(p.Notes, "this is a throw-away estate: bastide destroy --expired deletes it after "+s.Inventory.Expires.Local().Format(time.DateTime))
	}
	return p
}

// now is what exists now: what the survey found, and what a run has changed since.
func (s *Survey) now() plan.Known {
	if s.known != nil {
		return s.known
	}
	return s.Live
}

// Survey reads the cloud and, if there are nodes, the cluster. It changes nothing, except that
// under the lock it may make the bastion read its keys again. It fails if there are servers and no
// secrets bundle, or if a node belongs to another cluster.
func (s *Session) Survey(ctx context.Context) (*Survey, error) {
	v, err := s.survey(ctx)
	if v != nil && v.wrongCluster != nil {
		return nil, v.wrongCluster
	}
	return v, err
}

// survey is Survey, but a node of another cluster is no error.
func (s *Session) survey(ctx context.Context) (*Survey, error) {
	v, err := s.SurveyCloud(ctx)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(s.checkImported(v.Inventory), s.checkNames(v.Inventory), s.reinstall(v), s.replace(v)); err != nil {
		return nil, err
	}
	err = s.surveyCluster(ctx, v)
	if s.keepsFlannel(ctx, v) {
		return s.surveyFlannel(ctx)
	}
	if err == nil {
		err = s.observe(ctx, v, blueprint.LayerAddOns, s.addOns(v.Cluster))
	}
	if err == nil && s.takesDefaultsBack(v) {
		return s.survey(ctx)
	}
	return v, err
}

// addOns is the layer of add-ons. Without a cluster it only reads the file.
func (s *Session) addOns(c *talos.Cluster) *addons.Layer {
	l := &addons.Layer{Estate: s.Estate, Charts: s.charts(), Step: s.say, Facts: s.facts}
	if c != nil {
		l.API = c.Kubernetes
	}
	return l
}

// SurveyCloud reads only the cloud. It needs no secrets bundle, asks no node, and leaves out the
// cluster's steps.
func (s *Session) SurveyCloud(ctx context.Context) (*Survey, error) { return s.surveyCloud(ctx, false) }

// surveyCloud also reads the image if image is true, even if nothing needs it.
func (s *Session) surveyCloud(ctx context.Context, image bool) (*Survey, error) {
	inv, g, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	s.notices(inv.Warnings)
	if err := s.proveSnapshots(ctx, g, inv, image); err != nil {
		return nil, err
	}
	v := &Survey{Inventory: inv, Graph: g, notes: autoscaled(s.Estate), layers: map[blueprint.Layer]run.Executor{blueprint.LayerDisks: s.disks()}}
	if err := s.observe(ctx, v, blueprint.LayerCloud, scaleway.Layer{Cloud: s.cloud, Read: inv, Image: image}); err != nil {
		return nil, err
	}
	s.explainExtras(v)
	v.Live.Pending = append(v.Live.Pending, s.moves()...)
	return v, s.observe(ctx, v, blueprint.LayerImages, s.image)
}

// moves are the nodes that get the file's zone or processor only when they are replaced.
func (s *Session) moves() []string {
	var out []string
	for _, n := range s.Estate.Nodes() {
		if n.NextType != "" {
			out = append(out, fmt.Sprintf("%s stays a %s, because its disk cannot boot on the processor of a %s; to change it: bastide node replace %s %s",
				n.Name, n.Type, n.NextType, s.config.Path, shell.Word(n.Name)))
		}
		switch {
		case n.MovesTo == "":
		case n.Metal != nil || s.Estate.Public():
			out = append(out, fmt.Sprintf("%s stays in %s, because its address or its server cannot leave that zone; for nodes in %s, add a pool",
				n.Name, n.Zone, n.MovesTo))
		default:
			out = append(out, fmt.Sprintf("%s is in %s, and the file puts it into %s; to move it: bastide node replace %s %s",
				n.Name, n.Zone, n.MovesTo, s.config.Path, shell.Word(n.Name)))
		}
	}
	return out
}

// read reads the estate's resources and builds the graph of the file around them.
func (s *Session) read(ctx context.Context) (*scaleway.Inventory, *blueprint.Graph, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, nil, err
	}
	if s.assumed != nil {
		cloud = s.assumed
	}
	read := cloud.Inventory
	if s.config.Created {
		read = cloud.WholeInventory
	}
	inv, err := read(ctx)
	if err = s.afterReading(ctx, inv, err); err != nil {
		return nil, nil, err
	}
	cloud.LearnTypes(ctx, inv)
	g, err := s.graph(inv)
	return inv, g, err
}

// observe adds what a layer observes to a survey.
func (s *Session) observe(ctx context.Context, v *Survey, of blueprint.Layer, l run.Layer) error {
	live, err := l.Observe(ctx, v.Graph, v.Live)
	s.notices(live.Warnings)
	v.Live.Merge(live)
	v.layers[of] = l
	return err
}

func (s *Session) surveyCluster(ctx context.Context, v *Survey) error {
	there, err := s.Vault().Exists()
	if err != nil {
		return err
	}
	if !there {
		if v.Inventory.HasServers() {
			return outcome.Refuse("servers of "+s.Estate.Name+" exist, its secrets bundle does not",
				fmt.Sprintf("%s is missing, and a new bundle would not fit the cluster", s.Vault().Path),
				fmt.Sprintf("restore it with bastide secrets restore %[1]s, or copy your backup back", s.config.Path))
		}
		return nil
	}
	bundle, err := s.Bundle()
	if err != nil {
		return err
	}
	if v.Inventory.HasServers() {
		if v.NoAccess = s.checkAccess(v); s.Estate.Public() {
			v.NoAccess = s.shutOut(ctx, v)
		}
	}
	v.Stage = bundle.Stage()
	v.Cluster, err = talos.New(s.clusterOptions(ctx, v, bundle))
	if err != nil {
		return err
	}
	v.layers[blueprint.LayerNodes] = s.removeNode(v)
	if err = s.observe(ctx, v, blueprint.LayerCluster, v.Cluster); errors.Is(err, talos.ErrStranger) {
		v.wrongCluster, err = err, nil
	}
	return err
}

// clusterOptions are those of the cluster layer with some secrets.
func (s *Session) clusterOptions(ctx context.Context, v *Survey, bundle *vault.Bundle) talos.Options {
	o := talos.Options{Estate: s.Estate, Bundle: bundle, Graph: v.Graph, Dial: s.dialer(ctx, v), Note: s.config.Note, Step: s.config.Step,
		Path: s.config.Path, Recovery: s.recovery, Quorum: s.config.Quorum, Limits: talos.Limits{Patience: s.config.Patience, Drain: s.config.Drain, Try: s.config.Try}}
	if !s.Estate.Public() { // which has a load balancer
		o.Rotation = s.cloud.Rotate
	}
	return o
}
