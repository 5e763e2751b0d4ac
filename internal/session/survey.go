package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/secretref"
	"bastide/internal/session/member"
	"bastide/internal/session/podsetup"
	"bastide/internal/session/values"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// Request is what an operation adds to a survey. All of it is optional.
type Request struct {
	Created  bool            // also read what the cluster created at Scaleway, for which bastide has no step
	Checks   bool            // also read what the checks of the nodes need
	Early    []EarlyReading  // what the caller reads while the survey runs
	Strict   bool            // the caller refuses secrets that are not set, so they need no warning
	Renew    bool            // people's credentials that expire soon are issued again; a person has to commit them
	SkipDead bool            // dead workers are left out of the plan
	Image    bool            // read the image even if nothing needs it
	Replace  []string        // nodes that are created again, so they get the file's zone and type
	Expires  time.Time       // a new deadline
	Limits   reach.Limits    // of waits
	Command  string          // that continues after a failed wait, for advice
	Recovery *talos.Recovery // the data with which etcd starts
	Assumed  *scaleway.Cloud // reads the estate as it will be

	Upgrade    bool   // the graph also brings running nodes to the file's versions
	Kubernetes string // the running version, in place of the file's; Survey sets it while an upgrade waits

	Purpose Purpose
	Needs   []scaleway.Product // in addition to those of the purpose, if the file uses them

	// SetsPermissions says that database users get the file's permission even if SQL has changed their rights.
	SetsPermissions bool
	// UpgradesEngine says that a higher engine in the file upgrades the database. Otherwise the engine stays.
	UpgradesEngine bool
	// Spares says that the run leaves the nodes and add-ons alone that have left the file.
	Spares bool
	// PostponesSafeguards leaves out the add-ons backup and maintain if they are new, and cannot be applied.
	PostponesSafeguards bool
	// Broken leaves out the user's add-ons that would block the repair or upgrade of nodes.
	Broken *BrokenApplications
	// Extra says whether the estate has a node of the autoscaler. By default it has those with a server.
	Extra func(*scaleway.Inventory, estate.Node) bool
	// Amend may change the graph and what was read of the cloud, before the nodes are asked.
	Amend func(*Survey) error
	// Warn takes the warnings of the layers, for a command that shows them in its plan. By default they are notices.
	Warn func([]string)
}

// Survey is what the file asks for, and what exists.
type Survey struct {
	Estate    *estate.Estate     // a copy of the file with the roster of this reading
	Inherited []estate.Inherited // see Unmentioned; Estate has the running settings in their place
	Request   Request
	Inventory *scaleway.Inventory
	Graph     *blueprint.Graph
	Live      plan.Live
	Etcd      diagnosis.State // of the control plane; without nodes if there is no secrets bundle
	Known     plan.Known      // what exists now; nil unless a run is changing it
	Simulated bool            // the cloud is a simulated region

	Cloud   *scaleway.Cloud
	Images  *images.Layer
	AddOns  *addons.Layer
	Team    *team.Layer                      // nil until ObserveTeam
	Cluster *talos.Cluster                   // nil if there is no secrets bundle
	Layers  map[blueprint.Layer]run.Executor // those that have observed

	Installer *podsetup.Installer // wraps AddOns

	Reader *vault.Credentials // of a user who is no admin; Cluster and AddOns then only observe
	Base   *Survey            // around an earlier file, with which a reader compares machine configurations; optional

	NoAccess     error       // why the nodes could not be asked, if settings at Scaleway are the reason
	Shut         error       // why the door did not open; a run tries again
	WrongCluster error       // a node belongs to another cluster
	StaleKeys    bool        // the bastion knows none of the user's SSH keys; a survey under the lock repairs that
	Stage        vault.Stage // of replacing the certificate authorities
	KnowToken    []string    // people who could read the join token that is valid now, although the file does not allow it
	KnowSecrets  []string    // people and keys that have left, and could read the secrets that are still in use
	Continues    string      // the command under secrets that goes on with that
	Held         []string    // says which databases the plan leaves alone, because their restores are unfinished

	NamedRestores []string // the unfinished restores whose commands Held gives

	uses   secretref.Uses  // of secrets, by the files
	unread []values.Unread // those of them without a value

	lookup     edge.Lookup // of external hosts
	hostMemory func() (_ edge.Memory, writable bool)

	way     chan bool   // see reach
	reached func() bool // waits for the door or a first connection; false if the nodes were read without either
}

// Plan compares the two.
func (v *Survey) Plan() plan.Plan {
	p := plan.Make(v.Graph, v.Live)
	if !v.Request.Spares { // a restore describes its holds itself
		p.Pending = slices.Concat(p.Pending, v.Live.HeldBack)
	}
	for _, pool := range v.Estate.Pools { // prices count only the nodes that exist
		if pool.Autoscaled() {
			p.Notes = append(p.Notes,
				fmt.Sprintf("bastide autoscale may grow the pool %s to %d nodes; the price is for the present number", pool.Name,
					pool.MaxCount))
		}
	}
	if v.Inventory != nil && !v.Inventory.Expires.IsZero() {
		p.Notes = append(p.Notes, "this is a throw-away estate: bastide destroy --expired deletes it after "+
			outcome.Time(v.Inventory.Expires))
	}
	p.Notes = slices.Concat(p.Notes, talos.Risks(v.Estate, p), v.Installer.Notes(p), v.Team.Notes(!p.Empty()),
		customRightsNotes(v.Estate, p, v.Live), lostZoneNotes(p, v.Estate), zoneNotes(p, v.Estate),
		unsavedDataNotes(p, v.Estate), callerNotes(p, v.Estate), neighbourNotes(p, v.Estate))
	return p
}

// WithDeletions makes a plan delete what has left the file, and gives it the notes that such a change needs. Data goes
// only if its class is named.
func (v *Survey) WithDeletions(p plan.Plan, named ...blueprint.Data) plan.Plan {
	p = p.WithDeletions(named...)
	for _, note := range v.Team.Notes(!p.Empty()) {
		if !slices.Contains(p.Notes, note) {
			p.Notes = append(p.Notes, note)
		}
	}
	return p
}

// WithoutTalos says that the user cannot ask Talos's API. What the survey knows of nodes and etcd then comes from
// Kubernetes and Scaleway.
func (v *Survey) WithoutTalos() bool { return v.Reader != nil && !member.AsksTalos(v.Estate, v.Reader) }

// Now is what the survey found, and what a run has changed since.
func (v *Survey) Now() plan.Known {
	if v.Known != nil {
		return v.Known
	}
	return v.Live
}

// addOns is the layer of add-ons. Without a cluster it only reads the file.
func (s *Session) addOns(v *Survey) *addons.Layer {
	l := &addons.Layer{Estate: v.Estate, Charts: s.Charts(), Step: s.Say, Reader: v.Reader != nil,
		NewPasswords: v.newPasswords, ExtraPullTime: extraPullTime(v.Estate)}
	if v.Request.Purpose.restores() {
		l.Partial = &s.partial
	}
	if v.Request.Broken != nil {
		l.ForNodes = &v.Request.Broken.download
	}
	if v.Request.Purpose.restores() || s.endsRestore.Load() {
		l.Lost = v.lostVolumes(s)
	}

	installer := s.podInstaller(v, l)
	v.Installer = installer
	var spared []profile.SparedNode
	if v.Request.Spares {
		spared = profile.SparedNodes(v.Live)
		l.Prunes = func(string) bool { return false } // the caller makes its exceptions before it applies any
	}
	l.Facts = func(ctx context.Context, known plan.Known) (profile.Facts, error) {
		f, err := s.facts(ctx, v, known)
		f.Spared = spared
		if err == nil && v.Estate.Maintenance.InCluster {
			f.Pod, err = s.podFacts(ctx, installer, known)
		}
		return f, err
	}
	if v.Cluster != nil {
		l.API, l.RollProxy = v.Cluster.Reach.Kubernetes, v.Cluster.Edge.RollProxy
		l.ReturnToTalos = talos.Manifests{Cluster: v.Cluster}.Reclaim
	}
	return l
}

// ObserveTeam adds the steps of people to a survey. Only commands that show or apply the whole plan need them.
func (s *Session) ObserveTeam(v *Survey) error {
	if s.Pod() != nil { // it has none of their files
		return nil
	}
	v.Team = &team.Layer{Estate: v.Estate, Inventory: v.Inventory, Cloud: v.Cloud, User: s, Memory: s.Memory,
		Renew: v.Request.Renew, Rotating: v.Stage != vault.Settled, Restoring: v.Request.Recovery != nil}
	hasMachines := v.Inventory.HasServers() || v.Etcd.Has(diagnosis.DiskLeft, diagnosis.DiskLocked)
	v.Team.OwnsEstate = !hasMachines || v.Etcd.Has(diagnosis.Voting, diagnosis.Leaderless)
	if err := v.Team.Observe(v.Graph, &v.Live); err != nil {
		return err
	}
	v.Layers[blueprint.LayerTeam] = v.Team
	v.KnowToken = v.Team.KnowToken()
	v.KnowSecrets = v.Team.KnowSecrets()
	return nil
}

// SurveyCloud reads only the cloud. It needs no secrets bundle, asks no node, and leaves out the
// cluster's steps.
func (s *Session) SurveyCloud(ctx context.Context, r Request) (*Survey, error) {
	v, err := s.readBesideNamesakes(ctx, r)
	if err != nil {
		return nil, err
	}
	s.Notices(v.Inventory.Warnings)
	if err := s.proveSnapshots(ctx, v.Graph, v.Inventory, r.Image); err != nil {
		return nil, err
	}
	v.Layers = map[blueprint.Layer]run.Executor{}
	if err := s.observe(ctx, v, blueprint.LayerCloud,
		scaleway.Layer{Cloud: v.Cloud, Read: v.Inventory, Image: r.Image}); err != nil {
		return nil, err
	}
	v.keepCustomRights()
	for _, n := range v.Estate.ExtraNodes() {
		if o, left := v.Live.Get(blueprint.ID(blueprint.KindRemovedNode, n.Name)); left {
			o.Why = "this node of the autoscaler has no server; up deletes the rest of it"
			v.Live.Steps[o.Step] = o
		}
	}
	v.Live.Pending = slices.Concat(v.Live.Pending, moves(v.Estate), v.Inventory.DNSPending)
	v.Live.Pending = append(v.Live.Pending, v.Estate.UndumpedDatabases()...)
	return v, s.observe(ctx, v, blueprint.LayerImages, v.Images)
}

// moves are the nodes that get the file's zone or processor only when they are replaced.
func moves(e *estate.Estate) []string {
	var out []string
	for _, n := range e.Nodes() {
		replace := advice.Bastide("node", "replace", advice.Env, n.Name)
		if n.NextType != "" {
			out = append(out,
				fmt.Sprintf("%s stays a %s, because its disk cannot boot on the processor of a %s; to change it: %s",
					n.Name, n.Type, n.NextType, replace))
		}
		switch {
		case n.MovesTo == "":
		case n.Metal != nil || e.Public():
			out = append(out, fmt.Sprintf("%s stays in %s, because its address or its server cannot leave that zone; for nodes in %s, add a pool",
				n.Name, n.Zone, n.MovesTo))
		default:
			out = append(out, fmt.Sprintf("%s is in %s, and the file puts it into %s; to move it: %s",
				n.Name, n.Zone, n.MovesTo, replace))
		}
	}
	return out
}

// Resources only lists the estate's resources at Scaleway.
func (s *Session) Resources(ctx context.Context, r Request) (*Survey, error) {
	v, err := s.read(ctx, r)
	if err == nil {
		v.Live = v.Inventory.Live(v.Graph)
		v.keepCustomRights()
	}
	return v, err
}

func (s *Session) read(ctx context.Context, r Request) (*Survey, error) {
	defer activity.Begin(ctx, "reading the estate at Scaleway")()
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	cloud = cmp.Or(r.Assumed, cloud)
	inv, err := s.inventory(ctx, cloud, r)
	if err = s.afterReading(ctx, inv, err); err != nil {
		return nil, err
	}
	s.warnOfUnreadProducts(inv, r.Purpose)
	cloud.LearnTypes(ctx, inv)
	inv.UpgradesEngine = r.UpgradesEngine
	return s.Around(inv, r)
}

// afterReading names causes on this side before they are blamed on Scaleway or on the nodes: the clock, and all
// rights that are missing instead of the first.
func (s *Session) afterReading(ctx context.Context, inv *scaleway.Inventory, err error) error {
	if !s.config.Quiet && (err != nil || inv.HasServers()) {
		clock := preflight.Clock(s.Clock.Ahead())
		for i := range clock {
			clock[i].Blocks = false
		}
		s.Warn(clock.Warnings(false))
	}
	if !api.Forbidden(err) || outcome.CodeOf(err) != outcome.Unknown {
		return err
	}
	if all := preflight.Unreadable(ctx, s.Estate, s.cloud); len(all) > 1 {
		return errors.Join(err, all.Err())
	}
	return err
}

// observe adds what a layer observes to a survey.
func (s *Session) observe(ctx context.Context, v *Survey, of blueprint.Layer, l run.Layer) error {
	live, err := l.Observe(ctx, v.Graph, v.Live)
	// A layer that fails still returns what it has seen, with its warnings.
	if v.Request.Warn != nil {
		v.Request.Warn(live.Warnings)
	} else {
		s.Warn(live.Warnings)
	}

	s.merging.Lock()
	defer s.merging.Unlock()
	v.Live.Merge(live)
	v.Layers[of] = l
	return err
}
