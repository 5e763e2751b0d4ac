package config

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// secretsOf reads the hidden values of patches when a message first needs them.
func secretsOf(f files) func() mask.Secrets {
	return sync.OnceValue(func() mask.Secrets {
		found := SecretsIn(slices.Collect(maps.Values(f.patches))...)
		found.Add(f.filled.values...)
		return found
	})
}

// Discreet removes the hidden values of the patches from a message. Talos quotes values that it refuses.
func (r *Renderer) Discreet(message string) string {
	if r == nil || r.secrets == nil {
		return message
	}
	return r.secrets().From(message)
}

// Node renders the configuration of one node. The same inputs give the same bytes. Errors and
// warnings quote no hidden value.
func (r *Renderer) Node(n estate.Node, a Addresses) (Rendered, error) {
	out, err := r.node(n, a)
	if err == nil {
		out.filled = filled{r.files.filled.values, r.files.filled.unread.OfNode(r.estate, n)}
		for i, w := range out.Warnings {
			out.Warnings[i] = r.Discreet(w)
		}
		r.last.Store(n.Name, out)
		return out, nil
	}
	all := parts(err)
	for _, no := range r.invalidNameservers(n.Name) {
		all = append(all, no)
	}
	for i, part := range all {
		all[i] = r.discreetly(part)
	}
	return out, together(all)
}

func (r *Renderer) discreetly(err error) error {
	var told *outcome.Error
	if !errors.As(err, &told) {
		return errors.New(r.Discreet(mask.Decoding(err.Error())))
	}
	clean := *told // the nodes of a pool share it
	clean.Why = r.Discreet(mask.Decoding(told.Why))
	var filled mask.Secrets // advice can repeat a part of a patch
	filled.Add(r.files.filled.values...)
	clean.What = filled.From(told.What)
	clean.Do.Text = filled.From(told.Do.Text)
	if filled.From(told.Do.Command.String()) != told.Do.Command.String() {
		clean.Do.Command = nil
	}
	return &clean
}

// Last is the configuration of a node as it was last rendered.
func (r *Renderer) Last(node string) (c Rendered, rendered bool) {
	last, rendered := r.last.Load(node)
	c, _ = last.(Rendered)
	return c, rendered
}
