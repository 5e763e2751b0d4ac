package vault

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
)

func member(t *testing.T, name, role string) (estate.Person, Keys) {
	t.Helper()
	file, keys := person(t)
	return estate.Person{Name: name, Role: role, AgeKey: file.Recipients[0]}, keys
}

func issueTo(t *testing.T, file File, b *Bundle, p estate.Person) {
	t.Helper()
	c, err := b.Issue(p, Access{API: "https://172.16.0.3:6443"}, now)
	if err == nil {
		err = file.People().Write(c, p.AgeKey)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func subjects(t *testing.T, c Client) (talos, kubernetes *x509.Certificate) {
	t.Helper()
	one, _, err := c.TalosClient(now, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	other, _, err := c.KubernetesClient(now, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return parsed(t, one.Certificate[0]), parsed(t, other.Certificate[0])
}

func TestEachKeyOpensOnlyWhatIsItsOwn(t *testing.T) {
	ada, adaKeys := member(t, "ada", estate.PersonReader)
	ben, benKeys := member(t, "ben", estate.PersonAdmin)
	cleo, cleoKeys := member(t, "cleo", "")
	cleo.Groups = []string{"developers"}
	ada.Talos = new(true)
	dora, doraKeys := member(t, "dora", estate.PersonOperator)
	file, founder := person(t)
	file.Recipients = append(file.Recipients, ben.AgeKey)
	file.Team = []estate.Person{ada, ben, cleo, dora}
	b := stored(t, file)
	issueTo(t, file, b, ada)
	issueTo(t, file, b, cleo)
	user := func(keys Keys) *User { return &User{File: file, Keys: keys, People: file.Team} }
	for _, c := range []struct {
		keys              Keys
		talos, kubernetes string
	}{
		{founder, "O=os:admin", "CN=admin,O=system:masters"},
		{benKeys, "CN=ben,O=os:admin", "CN=ben,O=system:masters"},
		{adaKeys, "CN=ada,O=os:reader", "CN=ada,O=" + ada.Group()},
	} {
		bundle, credentials, err := user(c.keys).Open(now)
		if err != nil {
			t.Fatal(err)
		}
		var client Client = bundle
		if credentials != nil {
			client = credentials
		}
		if talos, kubernetes := subjects(t, client); talos.Subject.String() != c.talos || kubernetes.Subject.String() != c.kubernetes {
			t.Errorf("got %s and %s, want %s and %s", talos.Subject, kubernetes.Subject, c.talos, c.kubernetes)
		}
	}
	_, stranger := person(t)
	for keys, want := range map[*Keys]string{
		&adaKeys: "only an admin can open it", &doraKeys: "found no credentials", &stranger: "could not decrypt the secrets bundle",
	} {
		if _, err := user(*keys).Bundle(now); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	if err := os.Remove(file.Path); err != nil { // a person needs no bundle
		t.Fatal(err)
	}
	_, c, err := user(cleoKeys).Open(now)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := c.Kubeconfig("shop", c.Access.API, now, 0); err != nil || !bytes.Contains(text, []byte("as: cleo")) ||
		!bytes.Contains(text, []byte("- developers")) {
		t.Errorf("the kubeconfig does not impersonate the groups: %v", err)
	}
	if _, err := c.Kubeconfig("shop", c.Access.API, now.Add(CredentialsLifetime), 0); err == nil || !strings.Contains(err.Error(), "expired") {
		t.Errorf("got %v for expired credentials", err)
	}
	if printed := fmt.Sprintf("%v %+v %#v", c, *c, c); strings.Contains(printed, c.kubernetes.Key) {
		t.Error("credentials print their key")
	}
}

// Only `talos: true` gives a certificate for Talos. Without it, the file has no second key either.
func TestNoCertificateForTalosByDefault(t *testing.T) {
	file, _ := person(t)
	b := stored(t, file)
	for _, role := range []string{estate.PersonReader, estate.PersonOperator, ""} {
		ada, keys := member(t, "ada", role)
		issueTo(t, file, b, ada)
		_, c, err := (&User{File: file, Keys: keys, People: []estate.Person{ada}}).Open(now)
		if err != nil {
			t.Fatal(err)
		}
		if c.ReadsTalos() || c.talos.Certificate != "" || c.talos.Key != "" || len(c.Secrets()) != 1 {
			t.Errorf("the role %q has credentials for Talos", role)
		}
		if _, err := c.Talosconfig("shop", nil, nil, now, 0); err == nil || !strings.Contains(err.Error(), "add `talos: true` to ada") {
			t.Errorf("the role %q asks for a talosconfig: %v", role, err)
		}
		if _, _, err := c.KubernetesClient(now, 0); err != nil || c.Fingerprint() != b.Fingerprint() {
			t.Errorf("the role %q has credentials of %s, want %s: %v", role, c.Fingerprint(), b.Fingerprint(), err)
		}
	}
}

func TestAnAdminWithAPluginHasAName(t *testing.T) {
	installToken(t)
	_, other := newToken(t, "token")
	identity, recipient := newToken(t, "token")
	file, keys := person(t)
	file.Recipients = []string{other, recipient}
	file.Team = []estate.Person{{Name: "ada", Role: estate.PersonAdmin, AgeKey: other}, {Name: "ben", Role: estate.PersonAdmin, AgeKey: recipient}}
	stored(t, file)
	keys.IdentityFile = identity
	keys.Prompt = func(string) (Secret, error) { return NewSecret("1234"), nil }
	if b, err := (&User{File: file, Keys: keys, People: file.Team}).Bundle(now); err != nil || b.Person() != "ben" {
		t.Errorf("got %v, want the bundle of ben", err)
	}
}

// At each stage, the credentials of the stage before still work, until up has issued the next ones.
func TestCredentialsFollowARotation(t *testing.T) {
	ada, _ := member(t, "ada", estate.PersonReader)
	ada.Talos = new(true)
	now := time.Now()
	b, err := Generate("v1.13.5", now)
	if err != nil {
		t.Fatal(err)
	}
	var c *Credentials
	for more := true; more; more = b.Stage() != Settled {
		if c == nil || c.issued.Authorities != b.Issuer() {
			if c, err = b.Issue(ada, Access{}, now); err != nil {
				t.Fatal(err)
			}
		}
		if b, err = b.Advance("v1.13.5", now); err != nil {
			t.Fatal(err)
		}
		own, pool, _ := c.TalosClient(now, 0)
		if _, err := serves(t, b).Verify(x509.VerifyOptions{Roots: pool}); err != nil {
			t.Errorf("at the stage %q, the credentials do not trust a node: %v", b.Stage(), err)
		}
		if !believes(t, b, true, parsed(t, own.Certificate[0]), x509.ExtKeyUsageClientAuth) {
			t.Errorf("at the stage %q, the control plane refuses the credentials", b.Stage())
		}
	}
}

func TestTurnover(t *testing.T) {
	ada, _ := member(t, "ada", estate.PersonAdmin)
	ben, _ := member(t, "ben", estate.PersonAdmin)
	file, keys := person(t)
	own := file.Recipients[0]
	with := func(people ...estate.Person) File {
		f := File{Path: file.Path, Recipients: []string{own}, Team: people}
		for _, p := range people {
			f.Recipients = append(f.Recipients, p.AgeKey)
		}
		return f
	}
	want := func(f File, joined, left []string, untold bool) {
		t.Helper()
		if got, err := f.Turnover(); err != nil || !slices.Equal(got.Joined, joined) || !slices.Equal(got.Left, left) || got.Untold != untold {
			t.Errorf("got %+v, %v", got, err)
		}
	}
	stored(t, with(ada))
	b, err := file.Load(keys, now)
	if err != nil {
		t.Fatal(err)
	}
	want(with(ada), nil, nil, false)
	want(with(ben), []string{"ben"}, []string{"ada"}, false)

	// A run was killed between the two files.
	if err := with(ben).Values().Create(map[string]Secret{"A": NewSecret("a")}); err != nil {
		t.Fatal(err)
	}
	want(with(ben), []string{"ben"}, []string{"ada"}, false)
	if err := with(ben).Rekey(b); err != nil {
		t.Fatal(err)
	}
	want(with(ben), nil, nil, false)

	// A bundle without a note is left alone while the number of keys fits, and the file has no people.
	to, _, _ := file.recipients()
	if err := os.Remove(file.Values().Path()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file.Path, sealedFor(t, true, []byte("old"), to...), 0o600); err != nil {
		t.Fatal(err)
	}
	want(file, nil, nil, false)
	want(File{Path: file.Path, Recipients: []string{own, ada.AgeKey}}, nil, nil, true)
}

func TestANamedPersonNeverGetsTheAdminsKeyOfTheFolder(t *testing.T) {
	file, adminKeys := person(t)
	stored(t, file)
	if err := os.Rename(adminKeys.IdentityFile, filepath.Join(filepath.Dir(file.Path), IdentityName)); err != nil {
		t.Fatal(err)
	}
	ci, ciKeys := member(t, "ci", estate.PersonReader)
	open := func(keys Keys) (*Bundle, *Credentials, error) {
		user := User{File: file, Keys: keys, People: []estate.Person{ci}}
		return user.Open(now)
	}

	bundle, _, err := open(Keys{})
	if err != nil || bundle.FellBack() {
		t.Fatalf("without a named key: %v", err)
	}
	if _, _, err := open(ciKeys); err == nil || !strings.Contains(err.Error(), "found no credentials") {
		t.Errorf("before ci has a file: %v", err)
	}

	issueTo(t, file, bundle, ci)
	if b, c, err := open(ciKeys); b != nil || c == nil || c.Name != "ci" {
		t.Errorf("ci gets %v: %v", c, err)
	}

	_, ofAnotherEstate := person(t)
	if b, _, err := open(ofAnotherEstate); err != nil || !b.FellBack() {
		t.Errorf("with the key of another estate: %v", err)
	}
}
