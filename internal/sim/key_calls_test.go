package sim_test

import (
	"bytes"
	"flag"
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/signer"
	iamapi "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"

	file "bastide/internal/estate"
	"bastide/internal/estate/iam"
)

var updateCalls = flag.Bool("update", false, "write "+keyCallsFile+" anew")

const keyCallsFile = "testdata/key-calls.txt"

// namedKey is the API key of an application of bastide iam, with the name that the command takes for it.
type namedKey struct {
	name string
	app  iam.Application
	*iamapi.APIKey
}

// allKeys creates the keys of an estate that uses every product.
func (s *house) allKeys() []namedKey {
	e, err := file.Load("../estate/testdata/valid/full.yaml")
	if err != nil {
		s.t.Fatal(err)
	}
	e.Scaleway.Project, e.Store.Exclude = project, []string{"staging-objects"}
	e.Addons.CloudController.Enabled = new(true)
	e.Addons.Storage.Enabled = new(true)
	e.Maintenance = file.Maintenance{InCluster: true, Repair: &file.Repair{}}
	e.Backup.Volumes = true
	e.Backup.Postgres = true
	e.Pools = append(e.Pools, file.Pool{Name: "metal", Count: 1, Type: "EM-A116X-SSD", Metal: &file.Metal{}})
	var keys []namedKey
	for _, a := range iam.Needed(e) {
		keys = append(keys, namedKey{strings.TrimPrefix(a.Name, e.Name+"-"), a, s.give(a, a.Sets())})
	}
	return keys
}

// Each key tries every call that the region serves. A key that gets wider, or a new call that it may make, changes
// the list. Before you accept that with make generate, correct internal/estate/iam/also.go and the table in docs/api-keys.md.
func TestCallsThatEachKeyMayMake(t *testing.T) {
	s := newHouse(t)
	keys := s.allKeys()
	var list strings.Builder
	for _, k := range keys { // the region does not serve every product that a set could name
		for _, rule := range k.app.Rules() {
			verb := map[bool]string{false: "has", true: "is denied"}[rule.Deny]
			fmt.Fprintln(&list, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", k.name, verb, strings.Join(rule.Sets, " "), rule.Condition)))
		}
		for _, g := range k.app.Organization {
			fmt.Fprintf(&list, "%s has %s in the organization\n", k.name, g.Set)
		}
	}
	add := func(call string, allows func(namedKey) bool) {
		list.WriteString(call + ":")
		for _, k := range keys {
			if allows(k) {
				list.WriteString(" " + k.name)
			}
		}
		list.WriteString("\n")
	}
	for _, route := range s.routes() {
		add(route, func(k namedKey) bool { return s.mayCall(k, route) })
	}
	for _, call := range storeCalls() {
		if status, _ := s.callStore(s.access.AccessKey, s.access.SecretKey, call, nil); status == http.StatusMethodNotAllowed {
			continue
		}
		add("S3 "+call, func(k namedKey) bool {
			status, _ := s.callStore(k.AccessKey, *k.SecretKey, call, nil)
			return status != http.StatusForbidden
		})
	}
	compareWithFile(t, list.String())
}

func compareWithFile(t *testing.T, got string) {
	if *updateCalls {
		if err := os.WriteFile(keyCallsFile, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(keyCallsFile)
	if err != nil {
		t.Fatal(err)
	}
	have := strings.Split(got, "\n")
	want := strings.Split(string(text), "\n")
	for _, line := range have {
		if !slices.Contains(want, line) {
			t.Errorf("%s lacks:  %s", keyCallsFile, line)
		}
	}
	for _, line := range want {
		if !slices.Contains(have, line) {
			t.Errorf("no longer true:  %s", line)
		}
	}
}

// routes are the operations of the API, as the region's own page lists them.
func (s *house) routes() []string {
	_, list, _ := strings.Cut(page(s.t, "GET", s.access.URL+"/sim/", ""), "operations served</summary><pre>")
	list, _, _ = strings.Cut(list, "</pre>")
	return strings.Split(strings.TrimSpace(html.UnescapeString(list)), "\n")
}

var routeWildcard = regexp.MustCompile(`\{[^}]*\}`)

// mayCall asks about a resource that does not exist. The region checks rights first, so any other error means yes.
func (s *house) mayCall(k namedKey, route string) bool {
	method, path, _ := strings.Cut(route, " ")
	path = strings.NewReplacer("{zone}", "fr-par-1", "{region}", "fr-par", "{dns_zone}", "example.org").Replace(strings.TrimSpace(path))
	path = routeWildcard.ReplaceAllString(path, "00000000-0000-4000-8000-000000000000")
	_, answer := s.call(*k.SecretKey, method, path, "no JSON, so that nothing is created")
	return !bytes.Contains(answer, []byte(`"type":"permissions_denied"`))
}

// storeCalls combines every method with every setting of a bucket and of an object. The bucket's name is not valid, so
// nothing is created.
func storeCalls() []string {
	calls := []string{"GET /"}
	for _, method := range []string{"GET", "PUT", "POST", "DELETE"} {
		for _, setting := range strings.Fields(
			"acl cors delete encryption lifecycle location object-lock policy tagging uploads versioning versions website") {
			calls = append(calls, method+" /BUCKET?"+setting)
		}
		for _, setting := range strings.Fields("acl legal-hold retention tagging uploadId uploads") {
			calls = append(calls, method+" /BUCKET/KEY?"+setting)
		}
		calls = append(calls, method+" /BUCKET", method+" /BUCKET/KEY")
	}
	return calls
}

// callStore makes a call such as "GET /bucket/key". Without an access key it is anonymous.
func (s *house) callStore(access, secret, call string, header http.Header) (status int, answer string) {
	s.t.Helper()
	method, path, _ := strings.Cut(call, " ")
	r, err := http.NewRequestWithContext(s.t.Context(), method, s.access.S3+path, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	if header != nil {
		r.Header = header.Clone()
	}
	if access != "" {
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		r = signer.SignV4(*r, access, secret, "", "fr-par")
	}
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return res.StatusCode, string(text)
}

// bastide iam warns that three keys besides the application's reach its objects, and advises another project.
func TestOnlyAnotherProjectKeepsObjectsFromAllKeys(t *testing.T) {
	s := newHouse(t)
	elsewhere := s.access
	elsewhere.AccessKey += "@" + neighbour
	owner := client(t, elsewhere.Environ())
	if err := owner.MakeBucket(t.Context(), "customers", minio.MakeBucketOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := owner.PutObject(t.Context(), "customers", "kept", strings.NewReader("x"), 1, minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	// reaches reads the object, directly or after making it public.
	reaches := func(access, secret, object string) bool {
		if status, _ := s.callStore(access, secret, "GET "+object, nil); status == http.StatusOK {
			return true
		}
		s.callStore(access, secret, "PUT "+object+"?acl", http.Header{"X-Amz-Acl": {"public-read"}})
		status, _ := s.callStore("", "", "GET "+object, nil)
		s.callStore(access, secret, "PUT "+object+"?acl", http.Header{"X-Amz-Acl": {"private"}})
		return status == http.StatusOK
	}
	var inProject []string
	for _, k := range s.allKeys() {
		if reaches(k.AccessKey, *k.SecretKey, "/staging-app/kept") {
			inProject = append(inProject, k.name)
		}
		for _, access := range []string{k.AccessKey, k.AccessKey + "@" + neighbour} {
			if reaches(access, *k.SecretKey, "/customers/kept") {
				t.Errorf("%s reads an object of another project", k.name)
			}
		}
	}
	if want := []string{"bastide", "ci", "backup", "maintain", "objects"}; !slices.Equal(inProject, want) {
		t.Errorf("%v read an object in the estate's project, want %v", inProject, want)
	}
}

// That is why bastide iam puts the condition of the key secrets on a rule of its own.
func TestConditionOnAResourceEndsListings(t *testing.T) {
	s := newHouse(t)
	const named = `resource.name == "/s"`
	for i, c := range []struct {
		condition string
		want      int
	}{{named, http.StatusForbidden}, {named + " || !has(resource.id)", http.StatusOK}} {
		key := s.withRules(fmt.Sprint("lister-", i), []*iamapi.RuleSpecs{
			{PermissionSetNames: &[]string{"SecretManagerReadOnly"}, ProjectIDs: &[]string{project}, Condition: c.condition}})
		if status, _ := s.call(*key.SecretKey, "GET", "/secret-manager/v1beta1/regions/fr-par/secrets", ""); status != c.want {
			t.Errorf("under %s, a listing answered %d, want %d", c.condition, status, c.want)
		}
	}
}

func TestIAMManagerIncludesProjects(t *testing.T) {
	s := newHouse(t)
	key := s.withRules("manager", []*iamapi.RuleSpecs{{PermissionSetNames: &[]string{"IAMManager"}, OrganizationID: new(project)}})
	if status, answer := s.call(*key.SecretKey, "GET", "/account/v3/projects/"+project, ""); status != http.StatusOK {
		t.Errorf("%d %s", status, answer)
	}
}
