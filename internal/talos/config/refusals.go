package config

import (
	"errors"
	"strings"

	"bastide/internal/outcome"
)

// All renders the configurations of all nodes, in the order of the estate. It refuses all wrong patches at once.
func (r *Renderer) All(a Addresses) ([]Rendered, error) {
	var out []Rendered
	var refusals []error
	said := map[string]bool{}
	for _, n := range r.nodes { // one after the other: bastide asks the nodes meanwhile
		c, err := r.Node(n, a)
		if err != nil && outcome.CodeOf(err) != outcome.Refused {
			return nil, err
		}
		for _, refusal := range parts(err) {
			text := refusal.Error()
			ofAny := strings.ReplaceAll(text, n.Name, "")
			if !said[text] && !said[ofAny] { // once, not for each node or pool
				refusals = append(refusals, refusal)
			}
			said[text] = true
			said[ofAny] = true
		}
		out = append(out, c)
	}
	if len(refusals) > 0 {
		return nil, together(refusals)
	}
	return out, nil
}

// parts takes joined errors apart.
func parts(err error) []error {
	var joined interface{ Unwrap() []error }
	if _, one := err.(*outcome.Error); one || !errors.As(err, &joined) { //nolint:errorlint // the causes of a refusal are no parts
		if err == nil {
			return nil
		}
		return []error{err}
	}
	var out []error
	for _, part := range joined.Unwrap() {
		out = append(out, parts(part)...)
	}
	return out
}

// together joins errors. A single one stays as it is.
func together(all []error) error {
	if len(all) == 1 {
		return all[0]
	}
	return errors.Join(all...)
}
