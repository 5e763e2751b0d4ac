package podimage

import (
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	sim "bastide/internal/sim/api"
	"bastide/internal/sim/clock"

	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
)

var staging = &estate.Estate{Name: "staging",
	Scaleway: estate.Scaleway{Project: "11111111-1111-4111-8111-111111111111", Region: "fr-par", Zones: []string{"fr-par-1"}}}

func newRegion(t *testing.T) (*sim.Region, environment) {
	t.Helper()
	return newRegionWith(t, sim.Options{})
}

func newRegionWith(t *testing.T, o sim.Options) (*sim.Region, environment) {
	t.Helper()
	o.Clock = clock.New(1000)
	region := sim.New(o)
	t.Cleanup(region.Close)
	check(t, region.Seed(sim.Seed{Projects: []sim.SeedProject{{ID: staging.Scaleway.Project}}}))
	images, err := sim.NewRegistry(region, t.TempDir(), "fr-par")
	check(t, err)
	env := environment{"SCW_ACCESS_KEY": "SCWXXXXXXXXXXXXXXXXX", "SCW_SECRET_KEY": "22222222-2222-4222-8222-222222222222"}
	for name, handler := range map[string]http.Handler{"SCW_API_URL": region, registryVariable: images} {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		env[name] = server.URL
	}
	return region, env
}

func connect(t *testing.T, env environment, decorators ...api.Decorator) *Registry {
	t.Helper()
	r, err := NewRegistry(api.Options{Estate: staging, LookupEnv: env.lookup, Decorators: decorators,
		Retry: api.Retry{Cap: time.Millisecond}, Pace: api.Pace{First: time.Millisecond, Settle: time.Millisecond}},
		"rg.fr-par.scw.cloud/"+staging.PodNamespace())
	check(t, err)
	return r
}

func createNamespace(t *testing.T, env environment) {
	t.Helper()
	_, err := connect(t, env).namespace.api.CreateNamespace(&registry.CreateNamespaceRequest{Name: staging.PodNamespace()})
	check(t, err)
}

const binarySize = 1 << 20

func someBinary(t *testing.T, seed byte) string {
	t.Helper()
	data, err := io.ReadAll(io.LimitReader(rand.NewChaCha8([32]byte{seed}), binarySize))
	check(t, err)
	return write(t, t.TempDir()+"/bastide", data)
}

func wantImage(t *testing.T, r *Registry, digest string, want bool) {
	t.Helper()
	if has, err := r.Has(t.Context(), digest); has != want || err != nil {
		t.Errorf("has %q: %v, %v", digest, has, err)
	}
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }

// altering may change each request on its way.
func altering(alter func(*http.Request)) api.Decorator {
	return func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(req *http.Request) (*http.Response, error) {
			alter(req)
			return next.RoundTrip(req)
		})
	}
}

func cut(req *http.Request) {
	req.Body = io.NopCloser(io.MultiReader(io.LimitReader(req.Body, binarySize/2), iotest.ErrReader(errors.New("the line broke"))))
}

func TestPushAndPrune(t *testing.T) {
	_, env := newRegion(t)
	layers := 0
	r := connect(t, env, altering(func(req *http.Request) {
		if req.ContentLength > binarySize {
			layers++
		}
	}))
	wantImage(t, r, "sha256:"+strings.Repeat("0", 64), false)
	check(t, r.Prune(t.Context()))
	_, err := r.Push(t.Context(), someBinary(t, 0), "amd64", nil)
	wantError(t, err, outcome.Failed, "has no registry namespace")

	createNamespace(t, env)
	var digests []string
	for _, seed := range []byte{0, 1, 2, 2} {
		digest, err := r.Push(t.Context(), someBinary(t, seed), "amd64", nil)
		check(t, err)
		wantImage(t, r, digest, true)
		digests = append(digests, digest)
	}
	if layers != 3 || digests[2] != digests[3] {
		t.Errorf("three binaries gave %d uploads, and %q", layers, digests)
	}
	check(t, r.Prune(t.Context(), digests[1], digests[2]))
	for i, digest := range digests {
		wantImage(t, r, digest, i > 0)
	}
	wantImage(t, r, "", false)
}

func TestAnUploadBeginsAgain(t *testing.T) {
	_, env := newRegion(t)
	createNamespace(t, env)
	expire := func(req *http.Request) { req.Header.Set("Authorization", "Bearer expired") }
	var troubles []func(*http.Request)
	for range api.Attempts {
		troubles = append(troubles, cut)
	}
	r := connect(t, env, altering(func(req *http.Request) {
		if req.ContentLength > binarySize && len(troubles) > 0 {
			troubles[0](req)
			troubles = troubles[1:]
		}
	}))
	_, err := r.Push(t.Context(), someBinary(t, 0), "amd64", nil)
	wantError(t, err, outcome.Failed, "run the command again")

	troubles = append(troubles, cut, expire)
	digest, err := r.Push(t.Context(), someBinary(t, 0), "amd64", nil)
	check(t, err)
	wantImage(t, r, digest, true)
}

func TestPushReadsTheManifestBack(t *testing.T) {
	_, env := newRegion(t)
	createNamespace(t, env)
	r := connect(t, env, altering(func(req *http.Request) {
		if req.Method == http.MethodGet {
			req.URL.Path = strings.Replace(req.URL.Path, "/manifests/sha256:", "/manifests/lost", 1)
		}
	}))
	_, err := r.Push(t.Context(), someBinary(t, 0), "amd64", nil)
	wantError(t, err, outcome.Failed, "does not return the manifest")
}

func TestDryRunsAndMissingRights(t *testing.T) {
	region, env := newRegion(t)
	createNamespace(t, env)
	digest, err := connect(t, env).Push(t.Context(), someBinary(t, 0), "amd64", nil)
	check(t, err)
	dry := connect(t, env, api.ReadOnly())
	if _, err := dry.Push(t.Context(), someBinary(t, 1), "amd64", nil); !errors.Is(err, api.ErrReadOnly) || dry.Prune(t.Context()) == nil {
		t.Errorf("a dry run pushes or prunes: %v", err)
	}
	wantImage(t, dry, digest, true)

	check(t, region.Seed(sim.Seed{Permissions: &sim.Credential{Deny: []string{"registry:write"}}}))
	_, err = connect(t, env).Push(t.Context(), someBinary(t, 1), "amd64", nil)
	wantDenied(t, err, outcome.Failed, "ContainerRegistryFullAccess")
	wantImage(t, dry, digest, true)
	check(t, region.Seed(sim.Seed{Permissions: &sim.Credential{Deny: []string{"registry"}}}))
	_, err = dry.Has(t.Context(), digest)
	wantDenied(t, err, outcome.Unknown, "ContainerRegistryReadOnly")
}

func TestTheRegistryBelongsToTheAPI(t *testing.T) {
	const local = "http://127.0.0.1:1"
	for _, c := range []struct{ api, named, want string }{
		{"", "", "https://rg.fr-par.scw.cloud"}, {"https://api.scaleway.com/", "", "https://rg.fr-par.scw.cloud"},
		{local, local, local}, {local, "https://example.org", "https://example.org"},
		{local, "", ""}, {"", local, ""}, {local, "http://example.org", ""}, {local, "127.0.0.1:1", ""},
	} {
		at, err := endpoint("rg.fr-par.scw.cloud", api.Profile{APIURL: c.api}, c.named)
		if c.want == "" {
			wantError(t, err, outcome.Refused, registryVariable)
		} else if err != nil || at.String() != c.want {
			t.Errorf("%+v: %v, %v", c, at, err)
		}
		if have := Rehearsed(environment{registryVariable: c.named}.lookup); have != (c.named == local) {
			t.Errorf("%+v: rehearsed is %v", c, have)
		}
	}
}

func TestARebuiltEstateNeedsNoTokenFromItsOldRegion(t *testing.T) {
	_, env := newRegion(t)
	createNamespace(t, env)
	digest, err := connect(t, env).Push(t.Context(), someBinary(t, 0), "amd64", nil)
	check(t, err)

	rebuilt := connect(t, env, altering(func(req *http.Request) {
		if strings.Contains(req.URL.Path, "fr-par") {
			t.Errorf("the old region is asked for %s", req.URL.Path)
		}
	}))
	_, err = rebuilt.namespace.api.CreateNamespace(&registry.CreateNamespaceRequest{Name: staging.PodNamespace(), Region: "nl-ams"})
	check(t, err)
	wantImage(t, rebuilt, digest, false)
}
