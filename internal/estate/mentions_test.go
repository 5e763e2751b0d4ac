package estate

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const (
	ofNodes    = "it shapes this estate's own nodes"
	ofCluster  = "it configures this estate's own cluster, and opens it to nobody"
	ofOwnData  = "it is about this estate's own data, under names that follow from its own"
	ofAnItem   = "it comes with an item that the file has to mention"
	needsKey   = "an address gives no rights without a key, and keys have to be mentioned"
	ofProject  = "it is only used together with a project, which has to be mentioned"
	sameInBoth = "an application is meant to be the same in both, and its secrets are each environment's own"
)

// silentlyInherited says why a field, or all that is below it, needs no mention.
var silentlyInherited = map[string]string{
	"apiVersion": ofCluster, "kind": ofCluster, "name": "it is never inherited", "extends": "it is never inherited",
	"scaleway.region": ofNodes, "scaleway.zones": ofNodes, "scaleway.lostZones": ofNodes,
	"secrets.values.*.key": "it is read from the secret that has to be mentioned", "secrets.values.*.example": ofCluster,
	"store.policy": ofOwnData, "store.exclude": "it only takes rights away",
	"store.replica.endpoint": "its bucket has to be mentioned", "store.replica.region": "its bucket has to be mentioned",
	"talos": ofNodes, "controlPlane": ofNodes, "pools": ofNodes, "frozen": ofNodes,
	"kubernetes.version": ofCluster, "kubernetes.etcd": ofCluster, "kubernetes.kubelet": ofCluster,
	"kubernetes.admission": ofCluster, "kubernetes.encryption": ofCluster, "kubernetes.publicApi": needsKey,
	"kubernetes.apiServer.extraArgs": ofCluster, "kubernetes.apiServer.auditPolicy": ofCluster,
	"kubernetes.apiServer.auditWebhook": "its url has to be mentioned", "kubernetes.oidc": "its clientID has to be mentioned",
	"network": ofProject, "api.loadBalancer": ofNodes,
	"admin.cidrs": needsKey, "admin.door": needsKey, "admin.kubernetesCidrs": needsKey, "admin.openToTheWorld": needsKey,
	"admin.talosApi": needsKey, "admin.admitCaller": needsKey, "admin.addressUrl": needsKey,
	"edge.pools": ofNodes, "edge.onControlPlane": ofNodes, "edge.acme": ofCluster, "edge.proxy": ofCluster,
	"edge.traefik": ofCluster, "edge.ingress": ofCluster, "edge.hosts.[]": ofAnItem,
	"addons": sameInBoth, "gitops": "the path in the repository has to be mentioned",
	"services.postgres": ofOwnData, "services.buckets.[]": ofAnItem, "services.secrets.[]": ofAnItem,
	"services.registry": "its name has to be mentioned",
	"dns.zone":          "each record in it has to be mentioned", "dns.ttl": ofCluster,
	"backup": ofOwnData, "people.[]": ofAnItem, "tenants": "they are rules, and tenants have to be mentioned",
	"healthChecks": ofCluster, "maintenance": ofCluster, "acknowledged": "it gives nothing without what it is about",
	"protected": "only the safe value is inherited",
}

// leavesOf returns the paths of all fields, written as in personalFields.
func leavesOf(t reflect.Type, path string) (paths []string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	_, scalar := scalars[t]
	switch {
	case scalar:
	case hasNames(t):
		return leavesOf(t.Elem(), path+".[]")
	case t == reflect.TypeFor[map[string]SecretValue]():
		return leavesOf(t.Elem(), path+".*")
	case t.Kind() == reflect.Struct:
		for _, f := range fieldsOf(t) {
			paths = append(paths, leavesOf(t.Field(f.index).Type, path+"."+f.key)...)
		}
		return paths
	}
	return []string{path[1:]}
}

// withField returns a file that has only one field. Items and keys are called a.
func withField(path, value string) string {
	keys := strings.Split(path, ".")
	for i, key := range slices.Backward(keys) {
		switch {
		case key == "[]":
			value = "[" + value + "]"
		case i > 0 && keys[i-1] == "[]" && key == "name":
			value = "{name: a}"
		case i > 0 && keys[i-1] == "[]":
			value = "{name: a, " + key + ": " + value + "}"
		default:
			value = "{" + strings.ReplaceAll(key, "*", "a") + ": " + value + "}"
		}
	}
	return value[1:len(value)-1] + "\n"
}

// unmentionedIn returns what the first file inherits silently. Each file extends the next.
func unmentionedIn(t *testing.T, files ...string) (all Problems) {
	t.Helper()
	dir := t.TempDir()
	for i, text := range files {
		if i+1 < len(files) {
			text += fmt.Sprintf("extends: %d.yaml\n", i+1)
		}
		if i == 0 {
			text += "apiVersion: " + APIVersion + "\nkind: Estate\nname: staging\n"
		}
		files[i] = text
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".yaml")), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := newSource(filepath.Join(dir, "0.yaml"))
	if s.tree([]byte(files[0])) == nil {
		t.Fatalf("%v\n%s", s.problems, strings.Join(files, "---\n"))
	}
	for _, u := range s.unmentioned {
		all = append(all, u.problem(s.files))
	}
	return all
}

func TestEachFieldNeedsAMentionOrHasAReason(t *testing.T) {
	used := map[string]bool{}
	for _, path := range leavesOf(reflect.TypeFor[Estate](), "") {
		isPersonal := slices.ContainsFunc(personalFields, func(f personal) bool {
			return f.path == path || f.path+".name" == path
		})
		reasoned := false
		for prefix := range silentlyInherited {
			if !isPersonal && (path == prefix || strings.HasPrefix(path, prefix+".")) {
				used[prefix] = true
				reasoned = true
			}
		}
		if !isPersonal && !reasoned {
			t.Errorf("%s is inherited silently; add it to personalFields, or give a reason in silentlyInherited", path)
		}
		if slices.Contains([]string{"apiVersion", "kind", "name", "extends"}, path) {
			continue
		}

		base := "name: prod\n" + withField(strings.Replace(path, "people.[].name", "people.[].ageKey", 1), "x")
		refused := unmentionedIn(t, "", base)
		if wanted := isPersonal || comesWithAnItem(path) || path == "gitops.repository"; wanted != (len(refused) > 0) {
			t.Errorf("%s: want a refusal: %t, got %v", path, wanted, refused)
		}
		if len(refused) == 0 {
			continue
		}
		line := strings.Split(refused[len(refused)-1].Hint, "`")[1]
		if left := unmentionedIn(t, line+"\n", base); len(left) > 0 {
			t.Errorf("%s: after %s, the file is still refused: %v", path, line, left)
		}
	}
	for prefix := range silentlyInherited {
		if !used[prefix] {
			t.Errorf("silentlyInherited has %s, which is no field", prefix)
		}
	}
}

func comesWithAnItem(path string) bool {
	return slices.ContainsFunc(personalFields, func(f personal) bool { return strings.HasPrefix(path, f.path+".") })
}

func TestWhatAFileHasToMention(t *testing.T) {
	const (
		ada  = "people: [{name: ada, role: admin}]\n"
		host = "edge: {hosts: [{name: shop.example.org}]}\n"
	)
	for name, c := range map[string]struct {
		files []string
		want  string
	}{
		"a shared base gives people, and no host": {[]string{"", ada + host}, "edge.hosts[shop.example.org]"},
		"a base of a base":                        {[]string{"", "frozen: []\n", "name: prod\n" + ada}, "people[ada]"},
		"another person is no mention":            {[]string{"people: [{name: bob}]\n", "name: prod\n" + ada}, "people[ada]"},
		"an empty key is no mention":              {[]string{"people:\n", "name: prod\n" + ada}, "people[ada]"},
		"an empty list drops all":                 {[]string{"people: []\n", "name: prod\n" + ada}, ""},
		"an item is dropped":                      {[]string{"people: [{name: ada, $patch: delete}]\n", "name: prod\n" + ada}, ""},
		"a secret is each estate's own":           {[]string{"", "name: prod\nmaintenance: {alerts: {webhook: $HOOK}}\n"}, ""},
	} {
		var places []string
		for _, p := range unmentionedIn(t, c.files...) {
			places = append(places, p.Path)
		}
		if got := strings.Join(places, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}

	refused := unmentionedIn(t, "", "name: prod\nmaintenance: {alerts: {webhook: 'https://example.org/CANARY'}}\n")
	if len(refused) != 1 || strings.Contains(refused.Error(), "CANARY") {
		t.Errorf("want one refusal without the address, got %v", refused)
	}
}
