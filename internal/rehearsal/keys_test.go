//go:build cluster || soak

package rehearsal

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	iamapi "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/sim"
	"bastide/internal/sim/program"
)

// withKeys returns a region in which the applications have the API keys of a rehearsal.
func withKeys(t *testing.T, apps []iam.Application) *Play {
	t.Helper()
	region, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 2000, Access: sim.Access{
		AccessKey: sim.AccessKey, SecretKey: "6a1b1b7e-0000-4000-8000-000000000001", Project: apps[0].Project,
		Region: "fr-par", Zone: "fr-par-1"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = region.Close() })

	p := &Play{Stage: &Stage{programs: apps}, Access: region.Access}
	if err := p.GiveKeys(t.Context()); err != nil {
		t.Fatal(err)
	}
	return p
}

// policyNames lists the region's policies in order.
func policyNames(t *testing.T, p *Play) (names []string) {
	t.Helper()
	client, err := p.client()
	if err != nil {
		t.Fatal(err)
	}
	all, err := iamapi.NewAPI(client).ListPolicies(&iamapi.ListPoliciesRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, policy := range all.Policies {
		names = append(names, policy.Name)
	}
	return slices.Sorted(slices.Values(names))
}

func TestTheIAMScriptUpdatesTheRightsOfARehearsal(t *testing.T) {
	e, err := estate.Load("../estate/testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	e.Addons.Storage.Enabled = new(true)
	apps := iam.Select(e, iam.Needed(e), "storage")
	p := withKeys(t, apps)
	seeded := policyNames(t, p)
	if !slices.Contains(seeded, "staging-storage-deny") {
		t.Errorf("the deny rule has no policy of its own: %v", seeded)
	}

	sh := exec.CommandContext(t.Context(), "sh")
	sh.Stdin = strings.NewReader(iam.Script(e, apps, false))
	sh.Env = []string{"SCW_ACCESS_KEY=" + p.Access.AccessKey, "SCW_SECRET_KEY=" + p.Access.SecretKey,
		"SCW_API_URL=" + p.Access.URL, "SCW_DISABLE_CHECK_VERSION=true", "HOME=" + t.TempDir(),
		"PATH=" + filepath.Dir(program.Need(t, "scw")) + ":" + os.Getenv("PATH")}
	out, err := sh.CombinedOutput()
	for _, want := range []string{"staging-storage: set its permissions", "kept its API key"} {
		if err != nil || !strings.Contains(string(out), want) {
			t.Fatalf("%v; want %q in:\n%s", err, want, out)
		}
	}
	if after := policyNames(t, p); !slices.Equal(after, seeded) {
		t.Errorf("the script changed the policies from %v to %v", seeded, after)
	}
}
