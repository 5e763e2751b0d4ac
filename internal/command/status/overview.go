package status

import (
	"fmt"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/ui"
)

// Overview has one row for each of several environments.
type Overview struct {
	Rows [][]string   // the environment, its estate, its nodes and its state
	Code outcome.Code // the worst
}

// Add adds a row that summarizes an estate's status, or the error of reading it.
func (o *Overview) Add(path string, s ui.Status, err error) {
	nodes := ""
	if k := s.Kubernetes; err == nil && k != nil && k.Reachable {
		nodes = fmt.Sprintf("%d of %d ready", k.Ready, k.Nodes)
	}

	state := "healthy"
	code := Code(s.Causes)
	switch {
	case err != nil:
		first, _, _ := strings.Cut(err.Error(), "\n")
		state = "unknown: " + first
		code = outcome.CodeOf(err)
	case code == outcome.Unknown:
		state = "unknown: " + s.Causes[0].Text()
	case len(s.Causes) > 1:
		state = fmt.Sprintf("%d problems, the first: %s", len(s.Causes), s.Causes[0].Text())
	case len(s.Causes) == 1:
		state = "problem: " + s.Causes[0].Text()
	}

	o.Rows = append(o.Rows, []string{path, s.Estate, nodes, advice.Fill(state, shell.Path(path))})
	o.Code = max(o.Code, code)
}
