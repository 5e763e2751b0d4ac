package estate

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestExplanationsHaveTheTagsAndConstraints(t *testing.T) {
	file := ExplainFile()
	for _, c := range []struct{ typed, path, kind, fallback, ending string }{
		{"name", "name", "string", "required", "It has at most 32 characters."},
		{"Edge.Hosts", "edge.hosts", "list of objects", "", "wildcards besides."},
		{"pools[2].disk.iops", "pools[].disk.iops", "integer", "`5000`", "Write `5000` or `15000`."},
		{"secrets.values.key", "secrets.values.*.key", "string", "", "a JSON object."},
		{"store.replica.bucket", "store.replica.bucket", "string", "required in `replica`", "allowed."},
		{"scaleway.region", "scaleway.region", "string", "required", "`it-mil` or a newer one."},
		{"dns.ttl", "dns.ttl", "integer", "`300`", "The range is 60 to 604800."},
		{"pools.count", "pools[].count", "integer", "required", "The range is 0 to 500."},
		{"pools.maxCount", "pools[].maxCount", "integer", "", "The range is `count` to 500."},
		{"pools.metal.disk.position", "pools[].metal.disk.position", "integer", "", "The range is 1 to 64."},
		{"kubernetes.etcd.quota", "kubernetes.etcd.quota", "size", "`2GiB`", "writes a copy."},
		{"admin.door", "admin.door", "string", "`bastion`", "is the only value."},
	} {
		x, found := file.Find(c.typed)
		if !found || x.Path != c.path || x.Type != c.kind || x.Default != c.fallback ||
			!strings.HasSuffix(x.Description, c.ending) {
			t.Errorf("%s is %q, %q, %q, %q; want %v", c.typed, x.Path, x.Type, x.Default, x.Description, c)
		}
	}
}

func TestDescriptionsAreSentencesThatFitATable(t *testing.T) {
	sentences := regexp.MustCompile(`^[^|]+\.$`)
	for _, x := range ExplainFile().Descendants() {
		if !sentences.MatchString(x.Description) {
			t.Errorf("the comment of %s needs whole sentences without a |, and is %q", x.Path, x.Description)
		}
	}
}

func TestSimilarFields(t *testing.T) {
	file := ExplainFile()
	for typed, want := range map[string][]string{
		"edge.host":          {"edge.hosts"},
		"pool[0].taint":      {"pools.taints"},
		"hosts":              {"edge.hosts"},
		"disk.size":          {"controlPlane.disk.size", "pools.disk.size"},
		"nothing.like.these": nil,
	} {
		if _, found := file.Find(typed); found {
			t.Errorf("%s is found", typed)
		}
		if got := file.Similar(typed); !slices.Equal(got, want) {
			t.Errorf("%s resembles %v, want %v", typed, got, want)
		}
	}
}

// A boolean without a stated default is shown as false, which would be wrong for a safeguard that the code switches on.
func TestShownDefaultsAreThoseOfAParsedFile(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	e, err := Parse("x", append(text, "services: {postgres: {type: DB-DEV-S, users: [{name: app}]}}\n"...))
	if err != nil {
		t.Fatal(err)
	}
	e.ControlPlane.Count = 3 // the only default that the file overrides
	e.Tenants = &Tenants{Internet: new(true), Quota: new(ModestQuota())}

	literal := regexp.MustCompile("^`(true|false|[0-9]+)`$")
	compared := 0
	var compare func(x Explanation, v reflect.Value)
	compare = func(x Explanation, v reflect.Value) {
		switch v = reflect.Indirect(v); {
		case v.Kind() == reflect.Struct && len(x.Fields) > 0:
			for i, f := range fieldsOf(v.Type()) {
				compare(x.Fields[i], v.Field(f.index))
			}
		case v.IsValid() && literal.MatchString(x.Default):
			compared++
			if got := fmt.Sprintf("`%v`", v); got != x.Default {
				t.Errorf("%s is shown with the default %s, but a file without it gets %s", x.Path, x.Default, got)
			}
		}
	}
	compare(ExplainFile(), reflect.ValueOf(e))
	if compared < 25 {
		t.Errorf("only %d defaults were compared", compared)
	}
}
