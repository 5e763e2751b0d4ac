package operation_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
)

// inRegion starts a simulated region and points the environment to it.
func (p *place) inRegion(seed api.Seed) *sim.Region {
	p.t.Helper()
	r, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: p.t.TempDir(), Speed: 1000, Seed: seed,
		Access: sim.Access{AccessKey: sim.AccessKey, SecretKey: secret, Project: project, Region: "fr-par", Zone: "fr-par-1"}})
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		if err := r.Close(); err != nil {
			p.t.Error(err)
		}
	})
	for _, kv := range r.Access.Environ() {
		k, v, _ := strings.Cut(kv, "=")
		p.vars[k] = v
	}
	return r
}

// The bastion never read the project's keys. Without the lock, a survey only reports it. Under the
// lock, it makes the bastion read them.
func TestBastionWithStaleKeys(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r := p.inRegion(api.Seed{Projects: []api.SeedProject{{ID: project}}})
	p.url = r.Access.URL
	public := p.sshKey()
	p.write("estate.yaml", strings.Replace(text(t, p.dir+"/estate.yaml"), "sshKeys: [", "sshKeys: ["+public+"] #", 1))

	// The gateway exists before the key, which is then registered by hand.
	s := p.open()
	look := func(ctx context.Context) *session.Survey {
		t.Helper()
		v, err := s.Survey(ctx, session.Request{})
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	v := look(t.Context())
	network := v.Plan().Only(func(a plan.Action) bool {
		switch a.Step.Kind {
		case blueprint.KindVPC, blueprint.KindPrivateNetwork, blueprint.KindGatewayIP, blueprint.KindAddress, blueprint.KindGateway, blueprint.KindGatewayNetwork:
			return true
		}
		return false
	})
	if s.Wrote() {
		t.Error("reading counts as a change")
	}
	ctx, h, err := s.Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	err = operation.Env{Session: s}.Apply(ctx, &operation.Survey{Survey: v}, network, func(run.Event) {})
	h.Release(t.Context(), err)
	if err != nil {
		t.Fatal(err)
	}
	if !s.Wrote() {
		t.Error("creating resources does not count as a change")
	}
	c, err := scw.NewClient(scw.WithAPIURL(p.url), scw.WithAuth(sim.AccessKey, secret), scw.WithDefaultProjectID(project))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := iam.NewAPI(c).CreateSSHKey(&iam.CreateSSHKeyRequest{ProjectID: project, Name: "admin", PublicKey: public}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Vault().New("v1.13.5", time.Now()); err != nil {
		t.Fatal(err)
	}

	before := p.changes()
	v = look(t.Context())
	dial := s.Dialer(t.Context(), v)
	_, err = dial(t.Context(), "tcp", "172.16.0.4:50000")
	if outcome.CodeOf(err) != outcome.Unknown || !strings.Contains(err.Error(), "accepted none of your SSH keys") ||
		!strings.Contains(err.Error(), "bastide up ENV") {
		t.Errorf("without the lock: %v", err)
	}
	if !v.StaleKeys {
		t.Error("the survey does not report the stale keys")
	}
	if after := p.changes(); after != before {
		t.Errorf("reading changed something: %s", after[len(before):])
	}
	ctx, h, err = s.Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	v = look(ctx)
	_, err = s.Dialer(t.Context(), v)(ctx, "tcp", "172.16.0.4:50000")
	h.Release(t.Context(), nil)
	var dialled *door.DialError // the door is open, and nothing listens at this address
	if v.StaleKeys || !errors.As(err, &dialled) {
		t.Errorf("under the lock: %v", err)
	}
	if made := p.changes()[len(before):]; strings.Count(made, "/refresh-ssh-keys") != 1 {
		t.Errorf("changes under the lock: %s", made)
	}
}

// sshKey creates the administrator's key and returns its public half.
func (p *place) sshKey() string {
	p.t.Helper()
	pub, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		p.t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		p.t.Fatal(err)
	}
	p.write("id", string(pem.EncodeToMemory(block)))
	p.vars[door.IdentityVariable] = filepath.Join(p.dir, "id")
	key, err := ssh.NewPublicKey(pub)
	if err != nil {
		p.t.Fatal(err)
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

// changes lists the calls so far that changed something at Scaleway.
func (p *place) changes() string {
	p.t.Helper()
	resp, err := http.Get(p.url + "/sim/requests")
	if err != nil {
		p.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	var log []struct {
		Method, Path string
		Mutating     bool
	}
	if err := json.NewDecoder(resp.Body).Decode(&log); err != nil {
		p.t.Fatal(err)
	}
	var b strings.Builder
	for _, r := range log {
		if r.Mutating {
			b.WriteString(r.Method + " " + r.Path + "\n")
		}
	}
	return b.String()
}

func text(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
