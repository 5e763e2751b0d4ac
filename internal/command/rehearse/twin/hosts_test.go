package twin

import (
	"fmt"
	"testing"

	"bastide/internal/edge"
	"bastide/internal/estate"
)

func TestHostsAreComparedPathByPath(t *testing.T) {
	served := edge.HostPaths{Paths: map[string]string{"/": "", "/api": ""}}
	down := edge.HostPaths{Fault: "no route"}
	for name, c := range map[string]struct {
		before, after edge.HostPaths
		inFile, want  string
	}{
		"unchanged":       {served, served, "app", ""},
		"down":            {served, down, "app", "app true"},
		"down before":     {down, down, "app", ""},
		"left the file":   {served, down, "other", "app false"},
		"renamed Service": {served, edge.HostPaths{Paths: map[string]string{"/": "", "/api": "no Service"}}, "app", "app/api true"},
		"dropped path":    {served, edge.HostPaths{Paths: map[string]string{"/": ""}}, "app", "app/api false"},
	} {
		file := &estate.Estate{Edge: estate.Edge{Hosts: []estate.EdgeHost{{Name: c.inFile}}}}
		state := func(h edge.HostPaths) *State { return &State{hosts: map[string]edge.HostPaths{"app": h}} }

		got := ""
		for _, h := range (Comparison{Before: state(c.before), After: state(c.after)}).Hosts(file) {
			got += fmt.Sprint(h.Name, h.Path, " ", h.Fails)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
