// Package render shows what bastide sends to the nodes and the cluster, and validates a file that way.
package render

import (
	"context"
	"net/netip"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/secretref"
	"bastide/internal/session"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// StandIn is the gateway's public address where the real one is not known.
var StandIn = config.StandIn

// Forms are those of add-ons, by the flag that asks for them. Without one, they are masked.
var Forms = map[string]addons.Form{"": addons.Masked, "show-secrets": addons.WithSecrets,
	"without-secrets": addons.WithoutSecrets, "explain": addons.Explained}

// Machine is one node's machine configuration.
type Machine struct {
	Node string
	Text []byte

	podSecurity map[string]any // the configuration of that plug-in
}

// Machines renders every node's configuration offline. Without secrets, it masks them and
// uses a throwaway bundle.
func Machines(s *session.Session, gateway netip.Addr, secrets bool) ([]Machine, error) {
	unlock := s.Bundle
	if !secrets {
		unlock = func() (*vault.Bundle, error) { return vault.Generate(s.Estate.Talos.Version, time.Now()) }
	}
	bundle, err := unlock()
	if err != nil {
		return nil, err
	}
	g, err := session.Draft(s.Estate)
	if err != nil {
		return nil, err
	}
	r, err := config.NewRenderer(s.Estate.Reading(s.Values.Value), bundle)
	if err != nil {
		return nil, err
	}
	configs, err := r.Assumed(config.AddressesOf(g, s.Estate, gateway))
	if err != nil {
		return nil, err
	}
	var out []Machine
	for _, c := range configs {
		if no := r.Rejected(c); no != nil {
			return nil, no
		}
		text := c.Bytes()
		if !secrets {
			if text, err = config.Masked(text); err != nil {
				return nil, err
			}
		}
		out = append(out, Machine{c.Node, text, c.Admission("PodSecurity")})
	}
	return out, nil
}

// Check renders every node's configuration with throwaway secrets and a placeholder for the
// gateway's address, and all add-ons, to find what is wrong before anything is created. It
// returns warnings.
func Check(e *estate.Estate) ([]string, error) {
	all := e.With(estate.Roster{})
	for _, n := range e.ExtraNodes() { // a pool may have no other nodes
		all.Extras = append(all.Extras, n.Name)
	}
	machines, err := Machines(session.New(all, session.Config{}), config.StandIn, false)
	if err != nil {
		return nil, err
	}
	warnings, err := addons.Check(e)
	if err != nil {
		return nil, err
	}
	var podSecurity map[string]any
	for _, m := range machines {
		if podSecurity == nil { // workers have none
			podSecurity = m.podSecurity
		}
	}
	pods, err := addons.CheckPods(e, podSecurity)
	return append(warnings, pods...), err
}

// AddOns renders the objects of one add-on, or of all. It downloads charts that are not
// there yet.
func AddOns(ctx context.Context, s *session.Session, name string, form addons.Form) ([]addons.Rendered, error) {
	var unread error
	if form != addons.Explained {
		if unread = addons.Download(ctx, s.Charts(), s.Estate); unread != nil && (name == "" || ctx.Err() != nil) {
			return nil, unread
		}
	}
	var f profile.Facts
	if form == addons.WithSecrets && addons.NeedSecrets(s.Estate) {
		if _, err := s.Bundle(); err != nil {
			return nil, err
		}
		f.Derived, f.Certificate = s.Derived, s.Certificate
	}
	if form == addons.WithSecrets {
		if err := s.Values.Need(ctx, secretref.UsesOf(s.Estate).OfAddOn(name).Names()); err != nil {
			return nil, err
		}
	}
	out, err := addons.Render(s.Estate.Reading(s.Values.Value), f, name, form, vault.Mask)
	if err != nil && unread != nil { // it says more
		return nil, unread
	}
	return out, err
}
