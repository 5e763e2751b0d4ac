package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"bastide/internal/edge"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session/member"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

// openCluster gives a survey its cluster layer, if there is a secrets bundle or the user has credentials.
func (s *Session) openCluster(ctx context.Context, v *Survey) error {
	hasBundle, err := s.Vault().Exists()
	if err != nil {
		return err
	}
	if !hasBundle && v.Reader == nil && s.Pod() == nil {
		if v.Inventory.HasServers() {
			return outcome.Refuse("servers of "+s.Estate.Name+" exist, its secrets bundle does not",
				fmt.Sprintf("%s is missing, and a new bundle would not fit the cluster", s.Vault().Path),
				advice.Sayf("restore it with `%s`, or copy your backup back", advice.Bastide("secrets", "restore", advice.Env)))
		}
		return nil
	}

	bundle, err := s.bundleOf(v)
	if err != nil {
		return err
	}

	if v.Inventory.HasServers() {
		v.NoAccess = s.CheckAccess(v)
		s.admitAhead(ctx, v)
		if s.Estate.Public() && s.Pod() == nil {
			v.NoAccess = s.shutOut(ctx, v)
		}
	}

	v.Stage = bundle.Stage()
	v.Continues = bundle.Continues()
	if pod := s.Pod(); pod != nil {
		v.Stage = pod.Stage
		v.Continues = pod.Continues
	}

	v.Cluster, err = s.NewCluster(ctx, v, bundle)
	return err
}

// bundleOf returns the secrets bundle, or a stand-in for a reader.
func (s *Session) bundleOf(v *Survey) (_ *vault.Bundle, err error) {
	if s.Pod() != nil {
		if v.Reader, err = s.Credentials(); err != nil {
			return nil, err
		}
	}

	if v.Reader != nil {
		return member.StandIn(s.Estate, v.Reader, time.Now())
	}
	return s.Bundle()
}

// RequireAdmin refuses a user whose age key opens a person's credentials, and not the bundle.
func (s *Session) RequireAdmin() error {
	if c, _ := s.Credentials(); c != nil { // a command that needs the age key reports the error itself
		return c.NeedsAdmin("nothing was done", "only an admin may change "+s.Estate.Name, s.Estate.People)
	}
	return nil
}

func (s *Session) surveyCluster(ctx context.Context, v *Survey) error {
	if v.Cluster == nil {
		return nil
	}

	err := s.observe(ctx, v, blueprint.LayerCluster, v.Cluster)
	if errors.Is(err, talos.ErrStranger) {
		v.WrongCluster = err
		err = nil
	}

	if err == nil && v.WrongCluster == nil {
		s.merging.Lock()
		lacking := scaleway.DisksWithoutKeyTags(v.Live)
		s.merging.Unlock()

		keys, warnings := talos.ReportedKeys{Cluster: v.Cluster}.NodeKeys(ctx, lacking)
		s.Warn(warnings)
		s.merging.Lock()
		scaleway.WantKeyTags(v.Live, keys)
		s.merging.Unlock()
	}

	// What was observed is recorded even after an error.
	v.Etcd = v.Cluster.Observed()
	v.AddOns.Dead = v.Cluster.Dead
	if v.Request.Purpose.restores() {
		v.AddOns.Abandoned = v.Cluster.Dead
	}
	return err
}

// Connect adds the cluster layer to a survey of the cloud. It contacts no node. With v.Reader it needs no bundle.
func (s *Session) Connect(ctx context.Context, v *Survey) error {
	if err := s.CheckAccess(v); err != nil {
		return err
	}
	if err := s.Attach(ctx, v); err != nil {
		return err
	}

	s.admitAhead(ctx, v)
	return nil
}

// LocateAndConnect returns a survey with the estate's addresses and the cluster layer. It contacts no node.
func (s *Session) LocateAndConnect(ctx context.Context) (*Survey, error) {
	v, _, err := s.Locate(ctx)
	if err != nil {
		return nil, err
	}
	return v, s.Connect(ctx, v)
}

// Attach is like Connect, but also works if there is no way to the nodes.
func (s *Session) Attach(ctx context.Context, v *Survey) error {
	bundle, err := s.bundleOf(v)
	if err != nil {
		return err
	}

	v.Cluster, err = s.NewCluster(ctx, v, bundle)
	if err != nil {
		return err
	}

	v.Cluster.Reach.Place(v.Live)
	v.AddOns = s.addOns(v)
	return nil
}

// NewCluster returns a cluster layer that uses the given bundle, which need not be the session's.
func (s *Session) NewCluster(ctx context.Context, v *Survey, bundle *vault.Bundle) (*talos.Cluster, error) {
	o := talos.Options{
		Estate:   v.Estate,
		Bundle:   bundle,
		Graph:    v.Graph,
		Dial:     v.reaching(s.Dialer(ctx, v)),
		Note:     s.config.Note,
		Step:     s.config.Step,
		Command:  v.Request.Command,
		Recovery: v.Request.Recovery,
		Quorum:   s.config.Quorum,
		Limits:   v.Request.Limits,
		Checks:   v.Request.Checks,
		Edge:     v.Cloud,
		DiskKeys: scaleway.DiskKeys{Cloud: v.Cloud},
		Warn:     s.Warn,
		SkipDead: v.Request.SkipDead,
		Silences: &s.silences,
		Changed:  s.Wrote(),
	}
	o.EdgeRequest = edge.RequestAt
	o.Limits = withPullTime(o.Limits, v.Estate)
	o.Limits.Patience = cmp.Or(o.Limits.Patience, s.config.Patience)

	if v.Reader != nil {
		o.Reader = &reach.Reader{Identity: v.Reader, Token: v.Reader.Token, WithoutTalos: v.WithoutTalos(),
			ClockAhead: s.Clock.Ahead()}
		if v.Base != nil {
			o.Reader.Base, o.Reader.BaseGraph = v.Base.Estate, v.Base.Graph
		}
	}

	if !s.Estate.Public() { // only a private estate has a load balancer
		o.Rotation = func(ctx context.Context, node netip.Addr, in bool) error {
			return v.Cloud.Backends().Rotate(ctx, node, in) // a survey that changes no node may have no Cloud
		}
		o.Reattach = v.Reattach
	}

	return talos.New(o)
}

// Reattach recreates the attachment of the gateway. The caller holds the lock.
func (v *Survey) Reattach(ctx context.Context) error {
	return scaleway.Reattach(ctx, v.Cloud, v.Graph, v.Now())
}

// Reachable returns an error if the estate has no nodes, or if they cannot be reached.
func (s *Session) Reachable(v *Survey) error {
	if v.NoAccess != nil {
		return v.NoAccess
	}
	if v.Cluster == nil || !v.Inventory.HasServers() {
		return outcome.Refuse(s.Estate.Name+" has no nodes", "", advice.Sayf("create them with `%s`", advice.Up()))
	}
	return nil
}

// Locate reads the estate's addresses at Scaleway. It refuses if there is no secrets bundle, or nothing to
// connect to.
func (s *Session) Locate(ctx context.Context, needs ...scaleway.Product) (v *Survey, a config.Addresses, err error) {
	if _, err := s.Keyring(); err != nil {
		return nil, a, err
	}
	if v, err = s.Resources(ctx, Request{Purpose: ForAddresses, Needs: needs}); err != nil {
		return nil, a, err
	}

	gateway := v.Inventory.GatewayIP()
	if !gateway.IsValid() && !v.Inventory.HasServers() {
		return nil, a, outcome.Refuse(s.Estate.Name+" cannot be reached", "it has no gateway or node at Scaleway",
			advice.Sayf("create it with `%s`", advice.Up()))
	}

	a = config.AddressesOf(v.Graph, v.Estate, gateway)
	lacksGateway := !gateway.IsValid() && !s.Estate.Public()
	if lacksGateway || len(v.ControlPlaneAddresses(a)) == 0 {
		return v, a, cmp.Or(s.CheckAccess(v), s.Reachable(v))
	}
	return v, a, nil
}
