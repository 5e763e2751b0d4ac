package team_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/talostest"
	"bastide/internal/team"
	"bastide/internal/vault"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(err error) { must(0, err) }

type keys struct{ age, identity, ssh, private string }

func newKeys() keys {
	id := must(age.GenerateX25519Identity())
	public, private, err := ed25519.GenerateKey(nil)
	check(err)
	return keys{id.Recipient().String(), id.String(), strings.TrimSpace(string(ssh.MarshalAuthorizedKey(must(ssh.NewPublicKey(public))))),
		string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(private, ""))))}
}

func (k keys) as(name, role string) string {
	return fmt.Sprintf("{name: %s, role: %s, ageKey: %s, sshKey: %s}", name, role, k.age, k.ssh)
}

// place is a folder whose estate exists as the file says.
type place struct {
	*testing.T
	dir     string
	user    keys
	gateway string
	strays  []plan.Stray

	unattended bool
	blind      bool // the API key may not read SSH keys
	home       bool // the file has no people, and the user's SSH key as a path in the home directory

	edit   func(*estate.Estate) // optional
	memory *team.Memory         // of the last run; nil if the bucket cannot be read
}

const file = `apiVersion: bastide/v1
kind: Estate
name: shop
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {version: v1.13.5}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin: {cidrs: [198.51.100.7/32]}
controlPlane: {count: 1, type: PLAY2-NANO}
people: [%s]
`

func newPlace(t *testing.T, user keys, people ...string) *place {
	talostest.QuickKeys()
	p := &place{T: t, dir: t.TempDir(), user: user, gateway: "one"}
	s := p.open(people)
	must(s.Vault().New("v1.13.5", time.Now().Add(-100*24*time.Hour)))
	check(os.MkdirAll(filepath.Dir(s.KnownHosts()), 0o700))
	check(os.WriteFile(s.KnownHosts(), []byte("gateway-one "+newKeys().ssh+"\ngateway-two "+newKeys().ssh+"\n"), 0o600))
	return p
}

func (p *place) open(people []string) *session.Session {
	check(os.WriteFile(filepath.Join(p.dir, estate.FileName), fmt.Appendf(nil, file, strings.Join(people, ", ")), 0o600))
	vars := map[string]string{vault.IdentityVariable: p.user.identity, door.IdentityVariable: p.user.private}
	return must(session.Open(session.Config{Path: p.dir, Notice: func(string) {}, LookupEnv: func(name string) (string, bool) {
		return vars[name], vars[name] != ""
	}}))
}

// observed is the layer after it has observed, with the session and the survey around it.
type observed struct {
	*team.Layer
	s *session.Session
	v *session.Survey
}

// look gives the changes for a file with these people.
func (p *place) look(people ...string) (observed, []plan.Action) {
	s := p.open(people)
	if p.home {
		e := s.Estate
		e.Secrets.Recipients = e.Recipients()
		e.Admin.SSHKeys = []string{"~/.ssh/id_ed25519.pub"}
		e.People = nil
	}
	if p.edit != nil {
		p.edit(s.Estate)
	}
	if p.memory != nil {
		check(s.Memory.Follow(p.memory))
		p.memory = s.Memory
	}
	v := &session.Survey{Estate: s.Estate, Request: session.Request{Renew: !p.unattended}, Inventory: &scaleway.Inventory{KeysUnreadable: p.blind},
		Graph: must(session.Draft(s.Estate)), Layers: map[blueprint.Layer]run.Executor{},
		Live: plan.Live{Steps: map[string]plan.Observed{}, Strays: p.strays}}
	for _, step := range v.Graph.Steps {
		if ip, is := step.Spec.(blueprint.GatewayIP); is {
			ip.Address = netip.MustParseAddr("203.0.113.1")
			step.Spec = ip
		}
		v.Live.Steps[step.ID] = plan.Observed{Step: step.ID, CloudID: p.gateway, Settled: true, Spec: step.Spec}
	}
	check(s.ObserveTeam(v))
	team := observed{v.Team, s, v}
	var changes []plan.Action
	for _, a := range v.Plan().Actions {
		if a.Op != plan.Keep && (a.Step.Kind.Facts().Layer == blueprint.LayerTeam || a.Step.Kind == blueprint.KindSSHKey) {
			changes = append(changes, a)
		}
	}
	return team, changes
}

// want checks the changes, and that the lines for the user have a text.
func (p *place) want(steps, said string, people ...string) (observed, []plan.Action) {
	p.Helper()
	team, changes := p.look(people...)
	var got []string
	for _, a := range changes {
		got = append(got, string(a.Op)+" "+a.Step.ID)
	}
	lines := strings.Join(append(team.Afterwards(plan.Plan{Actions: changes}), team.v.Live.Pending...), "\n")
	if strings.Join(got, ", ") != steps || !strings.Contains(lines, said) {
		p.Fatalf("got %q and %q, want %q and %q", got, lines, steps, said)
	}
	return team, changes
}

// up also applies them, and checks that nothing is left.
func (p *place) up(steps, said string, people ...string) {
	p.Helper()
	team, changes := p.want(steps, said, people...)
	for _, a := range changes {
		must(team.Apply(p.Context(), a, team.v.Live))
	}
	p.want("", "", people...)
}

func TestCredentialsAreIssuedOnlyWhenNeeded(t *testing.T) {
	me := newKeys()
	ada := newKeys()
	admin := me.as("me", "admin")
	p := newPlace(t, me, admin)
	p.want("", "", admin)
	p.up("create credentials/ada", "commit", admin, ada.as("ada", "reader"))
	p.up("update credentials/ada", "", admin, ada.as("ada", "operator"))
	p.gateway = "two"
	p.up("update credentials/ada", "", admin, ada.as("ada", "operator"))
	p.up("update credentials/ada", "", admin, ada.as("ada", "operator, talos: true"))
	ada = newKeys()
	people := []string{admin, ada.as("ada", "operator, talos: true")}
	p.up("update credentials/ada", "the earlier file of ada could read the token", people...)

	for days, steps := range map[time.Duration]string{59: "", 61: "update credentials/ada"} {
		team, _ := p.look(people...)
		access, _ := team.Access(team.v.Live)
		check(team.s.Vault().People().Write(must(must(team.s.Bundle()).Issue(team.v.Estate.People[1], access, time.Now().Add(-days*24*time.Hour))),
			ada.age))
		p.unattended = true
		p.want("", "", people...)
		p.unattended = false
		p.up(steps, "", people...)
	}

	p.user = ada // she sees the same plan, and the way in
	team, _ := p.want("", "", people...)
	if c := must(team.s.Credentials()); c.Access.GatewayID != "two" || c.Access.Bastion.String() != "203.0.113.1:61000" || team.s.Person() != "ada" {
		t.Errorf("got %+v", c.Access)
	}
	p.user = me
	check(os.WriteFile(filepath.Join(p.dir, vault.PeopleFolder, "notes.age"), []byte("not bastide's"), 0o600))
	p.want("delete credentials/ada", "has a certificate that reads from Talos until", admin)
}

// Earlier versions gave a certificate for Talos to a person without the line, as `talos: true` does now.
func TestARotationIsDueAfterAPersonLosesTalos(t *testing.T) {
	me := newKeys()
	ada := newKeys()
	admin := me.as("me", "admin")
	withTalos := ada.as("ada", "reader, talos: true")
	without := ada.as("ada", "reader")
	const due = "a rotation is due: ada could read the token"
	const loses = "ada loses talosctl, and what plan and status read from Talos; `talos: true` in their entry of people gives it back"
	p := newPlace(t, me, admin)
	quiet := func(when string, people ...string) {
		t.Helper()
		if team, _ := p.look(people...); len(team.v.Live.Pending) > 0 || len(team.v.KnowToken) > 0 {
			t.Errorf("%s: %q", when, team.v.Live.Pending)
		}
	}
	p.up("create credentials/ada", "", admin, withTalos)
	quiet("while the file allows it", admin, withTalos)

	p.user = ada // she still has the old file, and her plan says so too
	p.want("update credentials/ada", due, admin, without)
	p.user = me
	p.want("update credentials/ada", due, admin, without)
	p.up("update credentials/ada", loses, admin, without)
	p.want("", due, admin, without)
	if team, _ := p.look(admin, without); !slices.Equal(team.v.KnowToken, []string{"ada"}) {
		t.Errorf("maintain is told that %q know the token", team.v.KnowToken)
	}

	p.gateway = "two" // the reminder outlasts a later file, and her leaving repeats it
	p.up("update credentials/ada", due, admin, without)
	p.want("", due, admin, without)
	p.want("delete credentials/ada", "ada could read the token with which kubelets join; that is of use", admin)

	p.up("update credentials/ada", "", admin, withTalos) // an earlier version, or an old checkout, writes the file again
	p.up("update credentials/ada", loses, admin, without)

	team, _ := p.look(admin, without)
	check(os.Remove(team.s.Vault().Path)) // as after a rotation, the bundle has another token
	must(team.s.Vault().New("v1.13.5", time.Now()))
	quiet("with a new token", admin, without)
}

func TestAdminsChange(t *testing.T) {
	me := newKeys()
	ben := newKeys()
	p := newPlace(t, me, me.as("me", "admin"))
	p.up("update recipients/shop", "commit", me.as("me", "admin"), ben.as("ben", "admin"))
	p.want("", "your key is not among them", ben.as("ben", "admin"))
	p.user = ben
	p.want("update recipients/shop", "the old key of me still opens", ben.as("ben", "admin"))
	team, changes := p.want("update recipients/shop, create credentials/me", "bastide secrets rotate ", me.as("me", "reader"), ben.as("ben", "admin"))

	team.ForgetRotationAdvice()
	lines := strings.Join(team.Afterwards(plan.Plan{Actions: changes}), "\n")
	if strings.Contains(lines, "secrets rotate") || !strings.Contains(lines, "commit") {
		t.Errorf("a rotation ends with %q", lines)
	}
}

func TestNobodyLosesTheirLastSSHKey(t *testing.T) {
	me := newKeys()
	old := newKeys()
	p := newPlace(t, me, me.as("me", "admin"))
	p.strays = []plan.Stray{{Kind: blueprint.KindSSHKey, Step: "ssh-key/old", Name: "old", Spec: blueprint.SSHKey{PublicKey: old.ssh}}}
	p.want("delete ssh-key/old", "", me.as("me", "admin"))
	p.user.private = old.private
	p.want("", "you have no other", me.as("me", "admin"))
}

func TestAPathInTheHomeDirectoryKeepsTheKeysOfColleagues(t *testing.T) {
	me := newKeys()
	colleague := newKeys()
	p := newPlace(t, me, me.as("me", "admin"))
	p.strays = []plan.Stray{{Kind: blueprint.KindSSHKey, Step: "ssh-key/theirs", Name: "theirs", Spec: blueprint.SSHKey{PublicKey: colleague.ssh}}}
	p.home = true
	p.want("", "write the keys themselves into admin.sshKeys", me.as("me", "admin"))
	p.home = false
	p.want("delete ssh-key/theirs", "", me.as("me", "admin"))
}

func TestUpNamesWhatItCannotEnd(t *testing.T) {
	me := newKeys()
	ben := newKeys()
	cleo := newKeys()
	admin := me.as("me", "admin")
	second := ben.as("ben", "admin")
	third := fmt.Sprintf("{name: cleo, groups: [developers], talos: false, ageKey: %s, sshKey: %s}", cleo.age, cleo.ssh)
	p := newPlace(t, me, admin, second)
	p.up("create credentials/cleo", "", admin, second, third)
	p.want("delete credentials/cleo", "cleo had the groups developers", admin, second)
	p.blind = true
	p.want("delete credentials/cleo", "an SSH key of cleo still opens the bastion", admin, second)
	p.want("update recipients/shop", "an SSH key of ben still opens the bastion", admin, third)
}

func TestNobodyIsToldToDeleteTheirOwnKey(t *testing.T) {
	lines := team.SuspectKeys([]scaleway.ProjectKey{{Name: "mine", PublicKey: "a"}, {Name: "theirs", PublicKey: "b", Removal: "delete b"}},
		[]string{"a"})
	if len(lines) != 1 || !strings.HasSuffix(lines[0], "delete b") {
		t.Errorf("%q", lines)
	}
}

func TestUpNamesTheConnectionsOfALeaver(t *testing.T) {
	me := newKeys()
	admin := me.as("me", "admin")
	ben := newKeys().as("ben", "admin")
	ada := newKeys().as("ada", "reader")
	p := newPlace(t, me, admin, ben)
	p.up("create credentials/ada", "", admin, ben, ada)
	p.want("update recipients/shop", "an open door of ben", admin, ada)
	p.want("delete credentials/ada", "a watch or a log that ada has open", admin, ben)
	p.want("delete credentials/ada", "an open door of ada", admin, ben)
}
