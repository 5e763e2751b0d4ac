package preflight

import (
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAMissingImageBlocksOnlyIfItIsCertain(t *testing.T) {
	const mirror = "kind: RegistryMirrorConfig\nname: "
	images := func() map[string]string {
		return map[string]string{"traefik:v3.7.77": "edge", "quay.io/cilium/cilium:v1.20.5": "cilium"}
	}

	for name, c := range map[string]struct {
		missing, patch string
		later, kept    bool
		want           string
	}{
		"all exist":          {missing: "nothing"},
		"no such tag":        {missing: "v3.7.77", want: "blocks: traefik:v3.7.77 of the add-on edge does not exist"},
		"no such repository": {missing: "traefik", want: "warns: could not check that the images of edge exist"},
		"no images at all":   {missing: "/v2/", want: "warns: could not check that the images of cilium, edge exist"},
		"a later change":     {missing: "v3.7.77", later: true, want: "blocks: does not exist"},
		"later, no answer":   {missing: "/v2/", later: true},
		"a repair":           {missing: "v3.7.77", later: true, kept: true},
		"another patch":      {missing: "v3.7.77", patch: "machine: {sysctls: {}}", want: "blocks: does not exist"},
		"a mirror":           {missing: "v3.7.77", patch: mirror + "docker.io", want: "warns: does not exist"},
		"a mirror of all":    {missing: "v3.7.77", patch: mirror + "'*'", want: "warns: does not exist"},
		"another mirror":     {missing: "v3.7.77", patch: mirror + "ghcr.io", want: "blocks: does not exist"},
		"an older mirror": {missing: "v3.7.77", patch: "machine: {registries: {mirrors: {docker.io: {}}}}",
			want: "warns: does not exist"},
	} {
		e := &estate.Estate{}
		e.Talos.Patches.All = []string{filepath.Join(t.TempDir(), "patch.yaml")}
		if err := os.WriteFile(e.Talos.Patches.All[0], []byte(c.patch), 0o600); err != nil {
			t.Fatal(err)
		}

		op := map[bool]plan.Op{false: plan.Update, true: plan.Keep}[c.kept]
		actions := []plan.Action{newServer, action(op, blueprint.KindAddOn, "edge", nil),
			action(op, blueprint.KindAddOn, "cilium", nil)}
		in := Input{Estate: e, Plan: plan.Plan{Actions: actions}, First: !c.later,
			LookupEnv: mirrorWithout(t, c.missing), AddOnImages: images}
		expectProblems(t, name, checkAddOnImages(t.Context(), in), c.want)
	}
}
