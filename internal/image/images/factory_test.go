package images

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
)

// aFactory knows v1.13.5 and gvisor. It can be down, and it counts requests.
type aFactory struct {
	mu    sync.Mutex
	asked []string
}

func (f *aFactory) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	f.asked = append(f.asked, r.Method+" "+r.URL.Path)
	f.mu.Unlock()
	answers := map[string]string{
		"/version/v1.13.5/extensions/official": `[{"name":"siderolabs/gvisor"}]`,
		"/versions":                            `["v1.13.4","v1.13.5"]`,
		"/schematics":                          `{"id":"` + estate.Talos{Extensions: []string{"siderolabs/gvisor"}}.SchematicID() + `"}`,
	}
	if answers[r.URL.Path] == "" {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	_, _ = w.Write([]byte(answers[r.URL.Path]))
}

func planOf(op plan.Op, kinds ...blueprint.Kind) plan.Plan {
	var p plan.Plan
	for _, k := range kinds {
		p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{Kind: k}, Op: op})
	}
	return p
}

// nodes are the installers of running nodes, and whether the image is verified.
type nodes struct {
	have   talos.Installers
	proven bool
}

func having(i talos.Installers) nodes { return nodes{have: i} }

// proven has a verified image in the bucket.
func proven(have talos.Installers) nodes {
	const id = "image-object/x"
	g := &blueprint.Graph{Steps: []blueprint.Step{{ID: id, Kind: blueprint.KindImageObject}}}
	return nodes{have, Proven(&scaleway.Inventory{}, g, plan.Live{Steps: map[string]plan.Observed{id: {Digest: "sha256:1"}}})}
}

// bastide asks the Factory before it sets a new installer, and never if all nodes have it already.
func TestQuestionOf(t *testing.T) {
	makes, names := estate.Talos{Version: "v1.13.5"}, estate.Talos{Version: "v1.13.5", Snapshot: "talos"}
	all, other, some := talos.Installers{AsWanted: 2}, talos.Installers{Others: []string{"a"}}, talos.Installers{AsWanted: 1, Others: []string{"a"}}
	m := blueprint.KindMachine
	for name, c := range map[string]struct {
		talos estate.Talos
		v     nodes
		p     plan.Plan
		want  Question
	}{
		"the image is built":              {makes, nodes{}, planOf(plan.Create, blueprint.KindImageObject), MustAnswer},
		"no change":                       {makes, having(other), planOf(plan.Keep, m), NoQuestion},
		"all nodes have the installer":    {makes, having(all), planOf(plan.Update, m), NoQuestion},
		"a new node, all others have it":  {makes, having(all), planOf(plan.Create, m), NoQuestion},
		"a new schematic":                 {makes, having(other), planOf(plan.Update, m), MustAnswer},
		"some nodes have it":              {makes, having(some), planOf(plan.Update, m), MustAnswer},
		"a node is still changing":        {makes, having(other), planOf(plan.Wait, m), MustAnswer},
		"a new schematic, verified image": {makes, proven(other), planOf(plan.Update, m), WhetherRefused},
		"first nodes, verified image":     {makes, proven(talos.Installers{}), planOf(plan.Create, m), NoQuestion},
		"first nodes, no image":           {makes, nodes{}, planOf(plan.Create, m), MustAnswer},
		"first nodes, named snapshot":     {names, nodes{}, planOf(plan.Create, m), WhetherRefused},
		"a new schematic, named snapshot": {names, having(other), planOf(plan.Update, m), MustAnswer},
		"all have it, named snapshot":     {names, having(all), planOf(plan.Update, m), NoQuestion},
		"some have it, no change":         {names, having(some), planOf(plan.Keep, m), NoQuestion},
	} {
		l := &Layer{Estate: &estate.Estate{Talos: c.talos}}
		if have := l.QuestionOf(c.p, c.v.proven, c.v.have); have != c.want {
			t.Errorf("%s: %q, want %q", name, have, c.want)
		}
	}
}

// The image of the control plane says nothing of a pool's extensions.
func TestExtensionsOfAPoolNeedAnAnswer(t *testing.T) {
	l := &Layer{Estate: &estate.Estate{Name: "x", Scaleway: estate.Scaleway{Zones: []string{"fr-par-1"}}, Talos: estate.Talos{Version: "v1.13.5"},
		Pools: []estate.Pool{{Name: "box", Count: 1, Extensions: []string{estate.KataExtension}}}}}
	update := planOf(plan.Update, blueprint.KindMachine)
	order := planOf(plan.Create, blueprint.KindMetalServer, blueprint.KindMachine)
	order.Actions[0].Step.ID = blueprint.ID(blueprint.KindMetalServer, "x-box-1")
	got := [...]Question{l.QuestionOf(update, true, talos.Installers{Others: []string{"x-box-1"}}),
		l.QuestionOf(order, true, talos.Installers{AsWanted: 1}), l.QuestionOf(update, true, talos.Installers{AsWanted: 2})}
	if got != [...]Question{MustAnswer, MustAnswer, NoQuestion} {
		t.Errorf("for a running node, a new server of Elastic Metal, and no new installer: %q", got)
	}
}

// If an extension is misspelt, or the version does not exist, plan and up refuse and name it. up
// also stops if the Factory does not answer.
func TestRunningEstateAsksTheFactory(t *testing.T) {
	f := &aFactory{}
	server := httptest.NewServer(f)
	defer server.Close()
	gone := httptest.NewServer(nil)
	gone.Close()
	live, update := having(talos.Installers{Others: []string{"a"}}), planOf(plan.Update, blueprint.KindMachine)
	first := planOf(plan.Create, blueprint.KindMachine)
	for name, c := range map[string]struct {
		talos    estate.Talos
		v        nodes
		p        plan.Plan
		url      string
		plan, up outcome.Code
		says     string
	}{
		"right":                      {estate.Talos{Version: "v1.13.5", Extensions: []string{"siderolabs/gvisor"}}, live, update, server.URL, outcome.Done, outcome.Done, ""},
		"misspelt":                   {estate.Talos{Version: "v1.13.5", Extensions: []string{"siderolabs/gvizor"}}, live, update, server.URL, outcome.Refused, outcome.Refused, "did you mean siderolabs/gvisor"},
		"no version":                 {estate.Talos{Version: "v1.13.99"}, live, update, server.URL, outcome.Refused, outcome.Refused, "choose one of v1.13.4, v1.13.5"},
		"no answer":                  {estate.Talos{Version: "v1.13.5"}, live, update, gone.URL, outcome.Done, outcome.Unknown, "could not ask"},
		"misspelt, named snapshot":   {estate.Talos{Version: "v1.13.5", Extensions: []string{"siderolabs/gvizor"}, Snapshot: "x"}, nodes{}, first, server.URL, outcome.Refused, outcome.Refused, "did you mean"},
		"no answer, named snapshot":  {estate.Talos{Version: "v1.13.5", Snapshot: "x"}, nodes{}, first, gone.URL, outcome.Done, outcome.Done, ""},
		"another id, named snapshot": {estate.Talos{Version: "v1.13.5", Snapshot: "x"}, nodes{}, first, server.URL, outcome.Done, outcome.Done, ""},
		"another id":                 {estate.Talos{Version: "v1.13.5"}, live, update, server.URL, outcome.Done, outcome.Refused, "computes the ID"},
		"no answer, verified image":  {estate.Talos{Version: "v1.13.5"}, proven(talos.Installers{Others: []string{"a"}}), update, gone.URL, outcome.Done, outcome.Done, ""},
	} {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			var told []string
			l := &Layer{Estate: &estate.Estate{Talos: c.talos}, Factory: factory.Options{LookupEnv: func(string) (string, bool) { return c.url, true }, Notice: func(text string) { told = append(told, text) }}}
			q := l.QuestionOf(c.p, c.v.proven, c.v.have)
			if err := l.Foresee(t.Context(), q); outcome.CodeOf(err) != c.plan {
				t.Errorf("plan: %v", err)
			}
			err := l.Ask(t.Context(), q)
			if outcome.CodeOf(err) != c.up || c.says != "" && !strings.Contains(err.Error(), c.says) {
				t.Errorf("up: %v", err)
			}
			if err == nil && q == WhetherRefused {
				l.Register(t.Context())
			}
			if err == nil && (c.url == gone.URL || name == "another id, named snapshot") && len(told) == 0 {
				t.Error("there is no notice")
			}
		})
	}
	if f.asked == nil {
		t.Error("no question was asked")
	}
}
