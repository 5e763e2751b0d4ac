package chart

import (
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/Masterminds/sprig/v3"
	"golang.org/x/crypto/bcrypt"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/engine"

	"bastide/internal/kube"
	"bastide/internal/vault"
)

// filled renders a chart for a cluster that has the objects of live.
func filled(t *testing.T, seed string, live *Rendered, values string, files ...string) *Rendered {
	t.Helper()
	return filledAt(t, time.Now(), seed, live, values, files...)
}

func filledAt(t *testing.T, now time.Time, seed string, live *Rendered, values string, files ...string) *Rendered {
	t.Helper()
	blank, err := Render(chartWith(t, files...), withValues(t, values))
	if err != nil || blank.Random == nil {
		t.Fatalf("the chart has no random values: %v", err)
	}
	text, err := json.Marshal(blank.Random) // a cache keeps it
	var random Random
	if err != nil || json.Unmarshal(text, &random) != nil {
		t.Fatal(err)
	}
	s := Secrets{Seed: vault.NewSecret(seed), Live: map[Name]*kube.Object{}, Now: now}
	if live != nil {
		for _, o := range live.Objects {
			if o = o.DeepCopy(); o.GetKind() == "Secret" {
				o.Object = stored(o)
			}
			if slices.Contains(random.Objects, nameOf(o)) {
				s.Live[nameOf(o)] = o
			}
		}
	}
	got, err := Fill(chartWith(t, files...), withValues(t, values), &random, s)
	if err != nil {
		t.Fatal(err)
	}
	for i, o := range got.Objects {
		if !slices.Contains(random.Objects, nameOf(o)) && !reflect.DeepEqual(o, blank.Objects[i]) {
			t.Errorf("%v changes with the secrets, and is not known to", nameOf(o))
		}
	}
	return got
}

// byHelm renders a chart with Helm's own functions.
func byHelm(t *testing.T, values string, files ...string) *Rendered {
	t.Helper()
	c := chartWith(t, files...)
	r := &renderer{Release: withValues(t, values), decoded: map[string][]*kube.Object{}}
	all, err := util.ToRenderValues(c, r.Values, common.ReleaseOptions{Name: r.Name, Namespace: r.Namespace, IsInstall: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	texts, err := engine.Engine{}.RenderWithContext(t.Context(), c, all)
	if err != nil {
		t.Fatal(err)
	}
	out := &Rendered{}
	for _, text := range texts {
		objects, err := r.decode(text)
		if err != nil {
			t.Fatal(err)
		}
		out.Objects = append(out.Objects, objects...)
	}
	return out
}

func value(t *testing.T, r *Rendered, name, path string) string {
	t.Helper()
	for _, o := range r.Objects {
		for _, f := range fieldsOf(o) {
			if o.GetName() == name && f.path == path {
				return f.text
			}
		}
	}
	t.Fatalf("%s has no %s", name, path)
	return ""
}

// secret is a Secret with fields and their expressions.
func secret(name string, fields ...string) string {
	out := "\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: " + name + "}\ndata:\n"
	for pair := range slices.Chunk(fields, 2) {
		out += fmt.Sprintf("  %s: {{ %s | b64enc }}\n", pair[0], pair[1])
	}
	return out
}

// The second version of the chart has other calls before the value, in another file, and another length.
func TestValuesOutlastAnUpgrade(t *testing.T) {
	for _, expression := range []string{
		`randAlphaNum N`, `randAlpha N`, `randNumeric N`, `randAscii N`, `randBytes N`, `uuidv4`, `randAlphaNum 5`, `randInt 0 999999999 | toString`,
		`randAlphaNum N | lower`, `randAlphaNum N | sha256sum`, `randAlphaNum N | b64enc`, `uuidv4 | replace "-" ""`, `randBytes N | b64dec | sha1sum`,
		`shuffle "abcdefghijklmnopqrstuvwxyz"`, `print (randAlpha N) (randNumeric 4)`, `print (randAlpha N) (randNumeric 4) | shuffle`,
		`printf "%s.%s" (randAlpha 6 | lower) (randAlpha N | lower)`, `printf "postgres://app:%s@db/app" (randAlphaNum N)`,
		`printf "a:\n  key: %s\nb:\n  key: %q\n" (randAlphaNum N) (randAlphaNum N | lower)`,
		`genPrivateKey "ecdsa"`, `genPrivateKey "ed25519"`, `encryptAES "key" "text"`,
	} {
		t.Run(expression, func(t *testing.T) {
			first := "templates/db.yaml" + secret("db", "password", strings.ReplaceAll(expression, " N", " 16"))
			second := func(n string) []string {
				return []string{"templates/a.yaml" + secret("db", "added", "randAlphaNum 16", "password", strings.ReplaceAll(expression, " N", n)),
					"templates/z.yaml" + secret("other", "password", `randAlphaNum 16`) + "size: {{ .Values.size }}"}
			}
			password := func(r *Rendered) string { return value(t, r, "db", "data.password") }
			before := filled(t, "seed", nil, "", first)
			if password(before) == password(filled(t, "another", nil, "", first)) {
				t.Errorf("two estates have %q", password(before))
			}
			rebuilt := filled(t, "seed", nil, "size: 2", second(" 16")...)
			if password(rebuilt) != password(before) || value(t, rebuilt, "other", "data.password") == value(t, rebuilt, "db", "data.added") {
				t.Errorf("a new cluster gets %q, and the old one had %q", password(rebuilt), password(before))
			}
			for who, live := range map[string]*Rendered{"bastide": before, "Helm": byHelm(t, "", first)} {
				after := filled(t, "seed", live, "size: 2", second(" 32")...)
				if password(after) != password(live) {
					t.Errorf("%s installed %q, and it becomes %q", who, password(live), password(after))
				}
				if again := filled(t, "seed", after, "size: 2", second(" 32")...); !reflect.DeepEqual(again, after) {
					t.Errorf("the next plan is not empty after %s", who)
				}
			}
		})
	}
}

// Clusters have these values. They must never change.
func TestDerivedValuesNeverChange(t *testing.T) {
	got := filled(t, "seed", nil, "",
		"templates/a.yaml\n{{ $ca := genCA \"ca\" 1 }}"+secret("db", "a", "randAlphaNum 12", "b", "uuidv4", "c", "randBytes 9",
			"d", "randAlpha 12 | lower", "e", `printf "key: %s\n" (randNumeric 12)`, "f", "$ca.Key | sha1sum"))
	var all []string
	for _, key := range strings.Split("abcdef", "") {
		all = append(all, value(t, got, "db", "data."+key))
	}
	want := "gYc0MWTeHQAr 8646e589-20bf-4804-8296-2bd69684de72 p1RCTsZ5+7vY shfcwjaraova key: 757238239952\n 108f49f97779be2268d09541228c0f1ce7bace82"
	if strings.Join(all, " ") != want {
		t.Errorf("got %q", strings.Join(all, " "))
	}
}

// The rest of a text follows the file, and new places get the value of the old ones.
func TestOnlyTheRandomPartStays(t *testing.T) {
	for _, expression := range []string{"randAlphaNum 16", "randAlphaNum 16 | lower"} {
		begin := "templates/a.yaml\n{{ $p := " + expression + " }}"
		live := byHelm(t, "", begin+secret("db", "config", `printf "host: old\nadmin:\n  password: %s\n" $p`))
		password := strings.Fields(value(t, live, "db", "data.config"))[4]
		got := filled(t, "seed", live, "", begin+secret("app", "url", `printf "db://app:%s@new" $p`)+
			secret("db", "config", `printf "host: new\nguest:\n  password: %s\nadmin:\n  password: %s\n" (randAlphaNum 16) $p`))
		config := value(t, got, "db", "data.config")
		if !strings.HasPrefix(config, "host: new\n") || !strings.HasSuffix(config, "admin:\n  password: "+password+"\n") ||
			strings.Count(config, password) != 1 ||
			value(t, got, "app", "data.url") != "db://app:"+password+"@new" {
			t.Errorf("%s was %s; now the fields are %q and %q", expression, password, config, value(t, got, "app", "data.url"))
		}
	}
}

func TestValuesOfTheFileWin(t *testing.T) {
	file := "templates/a.yaml" + secret("db", "password", ".Values.password | default (randAlphaNum 16)", "users", `htpasswd "admin" .Values.admin`,
		"sealed", `encryptAES "key" .Values.admin`)
	live := byHelm(t, "admin: old", file)
	if got := filled(t, "seed", live, "admin: old", file); !reflect.DeepEqual(got.Objects, live.Objects) {
		t.Errorf("Helm installed %v, and it becomes %v", live.Objects, got.Objects)
	}
	got := filled(t, "seed", live, "{admin: new, password: mine}", file)
	hash := strings.TrimPrefix(value(t, got, "db", "data.users"), "admin:")
	opened, err := sprig.GenericFuncMap()["decryptAES"].(func(string, string) (string, error))("key", value(t, got, "db", "data.sealed"))
	if value(t, got, "db", "data.password") != "mine" || bcrypt.CompareHashAndPassword([]byte(hash), []byte("new")) != nil || opened != "new" {
		t.Errorf("got %v, %q, %v", got.Objects, opened, err)
	}
}

// Checksums and names need no secret, so their objects can be in git. Any other value is secret.
func TestWhichObjectsAreSecret(t *testing.T) {
	got, err := Render(chartWith(t, "templates/secret.yaml"+secret("db", "password", "randAlphaNum 16"), `templates/b.yaml
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    metadata:
      annotations: {rollme: {{ randAlphaNum 5 }}, checksum/secret: {{ include "app/templates/secret.yaml" . | sha256sum }}}
---
{{ $name := print "migrate-" (randAlphaNum 10 | lower) }}
{apiVersion: batch/v1, kind: Job, metadata: {name: {{ $name }}, labels: {job: {{ $name }}}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {pin: "{{ randNumeric 4 }}"}}`), withValues(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	if want := []Name{{"v1", "ConfigMap", "shop", "settings"}, {"v1", "Secret", "shop", "db"}}; !slices.Equal(got.Random.Objects, want) {
		t.Errorf("got %v", got.Random.Objects)
	}
}

func TestFieldReport52CertificatesOfCharts(t *testing.T) {
	file := `templates/a.yaml
{{ $ca := genCA "ca" 365 }}{{ $own := genSignedCert "web" (list "10.0.0.1") (list .Values.host) 365 $ca }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: hook}
webhooks: [{name: a, clientConfig: {caBundle: {{ $ca.Cert | b64enc }}}}]` + secret("web", "tls.crt", "$own.Cert", "tls.key", "$own.Key")
	// served gives the certificate after it has checked it as a client would.
	served := func(r *Rendered, host string, now time.Time) string {
		t.Helper()
		pair, err := tls.X509KeyPair([]byte(value(t, r, "web", "data.tls.crt")), []byte(value(t, r, "web", "data.tls.key")))
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(field{text: value(t, r, "hook", "webhooks[a].clientConfig.caBundle")}.decoded(1).text))
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: now}); err != nil {
			t.Error(err)
		}
		if key, is := pair.PrivateKey.(*rsa.PrivateKey); !is || key.N.BitLen() != 2048 {
			t.Errorf("the key is a %T", pair.PrivateKey)
		}
		return value(t, r, "web", "data.tls.crt")
	}
	now := time.Now()
	later := time.Now().AddDate(0, 0, 350)
	own := filled(t, "seed", nil, "host: a", file)
	if served(own, "a", now.AddDate(20, 0, 0)) != served(filled(t, "seed", nil, "host: a", file), "a", now) {
		t.Error("a new cluster gets another certificate")
	}
	helm := byHelm(t, "host: a", file)
	if served(filled(t, "seed", helm, "host: a", file), "a", time.Now()) != served(helm, "a", time.Now()) {
		t.Error("Helm's certificate is not kept")
	}
	served(filled(t, "seed", helm, "host: b", file), "b", now)
	served(filledAt(t, later, "seed", helm, "host: a", file), "a", later.AddDate(1, 0, 0))
}

func TestBlanksInTheClusterAreNotKept(t *testing.T) {
	file := "templates/a.yaml" + secret("db", "password", "randAlphaNum 16", "key", `genPrivateKey "ecdsa"`, "ca", `(genCA "ca" 1).Cert`)
	blank, err := Render(chartWith(t, file), withValues(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	if got := filled(t, "seed", blank, "", file); !reflect.DeepEqual(got, filled(t, "seed", nil, "", file)) {
		t.Errorf("got %v", got.Objects)
	}
}

func TestASecretKeepsItsTime(t *testing.T) {
	file := "templates/a.yaml" + secret("db", "key", "now | toString | sha256sum", "since", "now | toString")
	live := byHelm(t, "", file)
	if got := filled(t, "seed", live, "", file); !reflect.DeepEqual(got.Objects, live.Objects) {
		t.Errorf("Helm installed %v, and it becomes %v", live.Objects, got.Objects)
	}
}
