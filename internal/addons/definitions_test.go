package addons

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/cache"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// A definition is read whole only if it or the file has changed since a plan found them the same.
func TestDefinitionsAreReadOnce(t *testing.T) {
	const definition = `{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "spec": {"group": %q},
		"metadata": {"name": "a", "uid": "u", "resourceVersion": "%d"}, "status": {"conditions": [{"type": "Established", "status": "True"}]}}`
	var live, file string
	var version, whole int
	var listed bool
	api, err := kube.New("https://cluster", calls(func(r *http.Request) (*http.Response, error) {
		body := fmt.Sprintf(definition, live, version)
		switch {
		case strings.HasSuffix(r.URL.Path, "/v1"):
			body = `{"resources": [{"name": "customresourcedefinitions", "kind": "CustomResourceDefinition"}]}`
		case strings.Contains(r.Header.Get("Accept"), "PartialObjectMetadataList"):
			body = `{"items": [` + body + `]}`
		case r.Method == http.MethodPatch:
			body = fmt.Sprintf(definition, file, version)
		case !strings.Contains(r.Header.Get("Accept"), "PartialObjectMetadata"):
			whole++
		case listed:
			t.Error("it asks for the version of a definition that it has listed")
		}
		return &http.Response{
			StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(body)),
		}, nil
	}), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for i, step := range []struct {
		live, file     string
		version, whole int
	}{{"a", "a", 1, 1}, {"a", "a", 1, 0}, {"a", "b", 1, 1}, {"a", "b", 1, 1}, {"c", "a", 2, 1}, {"a", "a", 3, 1}, {"a", "a", 3, 0}} {
		results.Clear() // another run
		live = step.live
		file = step.file
		version = step.version
		whole = 0
		o := object.Ref{APIVersion: "apiextensions.k8s.io/v1", Kind: "CustomResourceDefinition", Name: "a"}.Object()
		o.Object["spec"] = map[string]any{"group": file}
		api.Expect(t.Context(), nil)
		if listed = i%2 == 1; listed {
			api.Expect(t.Context(), []*kube.Object{o})
		}
		s, err := lookCached(t.Context(), api, cache.Open(dir, "key"), o)
		if err != nil || !s.exists || (len(s.changes) > 0) != (live != file) || whole != step.whole {
			t.Errorf("plan %d reads it %d times, and finds %+v, %v", i+1, whole, s, err)
		}
	}
}
