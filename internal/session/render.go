package session

import (
	"context"
	"net/netip"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// RenderedMachine is one node's machine configuration.
type RenderedMachine struct {
	Node string
	Text []byte
}

// RenderMachines renders every node's configuration offline. Without secrets, it masks them and
// uses a throwaway bundle.
func (s *Session) RenderMachines(gateway netip.Addr, secrets bool) ([]RenderedMachine, error) {
	unlock := s.Bundle
	if !secrets {
		unlock = func() (*vault.Bundle, error) { return vault.Generate(s.Estate.Talos.Version, time.Now()) }
	}
	bundle, err := unlock()
	if err != nil {
		return nil, err
	}
	g, err := s.graph(nil)
	if err != nil {
		return nil, err
	}
	r, err := config.NewRenderer(s.Estate, bundle)
	if err != nil {
		return nil, err
	}
	configs, err := r.Assumed(config.AddressesOf(g, s.Estate, gateway))
	if err != nil {
		return nil, err
	}
	var out []RenderedMachine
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
		out = append(out, RenderedMachine{c.Node, text})
	}
	return out, nil
}

// Check renders every node's configuration with throwaway secrets and a placeholder for the
// gateway's address, and all add-ons, to find what is wrong before anything is created. It
// returns warnings.
func Check(e *estate.Estate) ([]string, error) {
	all := *e
	for _, n := range e.ExtraNodes() { // a pool may have no other nodes
		all.Extras = append(all.Extras, n.Name)
	}
	if _, err := (&Session{Estate: &all}).RenderMachines(config.StandIn, false); err != nil {
		return nil, err
	}
	return addons.Check(e)
}

// RenderAddOns renders the objects of one add-on, or of all. It downloads charts that are not
// there yet.
func (s *Session) RenderAddOns(ctx context.Context, name string, form addons.Form) ([]addons.Rendered, error) {
	var unread error
	if form != addons.Explained {
		if unread = addons.Download(ctx, s.charts(), s.Estate); unread != nil && (name == "" || ctx.Err() != nil) {
			return nil, unread
		}
	}
	var f profile.Facts
	if form == addons.WithSecrets && addons.NeedSecrets(s.Estate) {
		if _, err := s.Bundle(); err != nil {
			return nil, err
		}
		f.Derived, f.Certificate = s.derived, s.certificate
	}
	out, err := addons.Render(s.Estate, f, name, form, vault.Mask)
	if err != nil && unread != nil { // it says more
		return nil, unread
	}
	return out, err
}

// charts is how the repositories of charts are reached.
func (s *Session) charts() source.Options {
	return source.Options{LookupEnv: s.config.LookupEnv, UserAgent: s.config.UserAgent, Notice: s.config.Notice}
}
