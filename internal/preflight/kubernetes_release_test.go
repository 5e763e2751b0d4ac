package preflight

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// mirrorWithout returns the environment of a mirror that has all files, except those with a text in their path.
func mirrorWithout(t *testing.T, text string) func(string) (string, bool) {
	t.Helper()
	mirror := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, text) {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(mirror.Close)
	return func(string) (string, bool) { return mirror.URL, true }
}

func TestAMissingReleaseBlocksOnlyIfTheMirrorHasOthers(t *testing.T) {
	const known, unknown = "1.35.77", "1.99.0"
	kubernetes := func(op plan.Op) plan.Action { return action(op, blueprint.KindKubernetes, "cluster", nil) }
	buys := []plan.Action{newServer, kubernetes(plan.Keep)}

	for name, c := range map[string]struct {
		version, missing string
		plan             []plan.Action
		first            bool
		want             string
	}{
		"all exists":         {unknown, "nothing", buys, true, ""},
		"no such release":    {unknown, unknown, buys, true, "blocks: 1.99.0 does not exist"},
		"no releases at all": {unknown, "kubectl", buys, true, "warns: could not check that Kubernetes"},
		"no purchase":        {unknown, unknown, nil, true, ""},
		"no such image":      {known, known, buys, true, "blocks: Talos has no kubelet image"},
		"no images at all":   {known, "kubelet", buys, true, "warns: could not check that Talos"},
		"nodes run it":       {known, known, buys, false, ""},
		"an upgrade":         {known, known, []plan.Action{newServer, kubernetes(plan.Update)}, false, "blocks: Talos has no kubelet image"},
	} {
		in := Input{Estate: &estate.Estate{}, Plan: plan.Plan{Actions: c.plan}, First: c.first, LookupEnv: mirrorWithout(t, c.missing)}
		in.Estate.Kubernetes.Version = c.version

		expectProblems(t, name, checkKubernetes(t.Context(), in), c.want)
	}
}
