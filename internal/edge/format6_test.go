package edge

import (
	"encoding/json"
	"os"
	"testing"

	"bastide/internal/alert"
)

// format6 contains what the sixth release stored.
const format6 = "../../test/compat/testdata/format6/"

func storedRouting(t *testing.T) *Routing {
	text, err := os.ReadFile(format6 + "cluster/gateway.json")
	if err != nil {
		t.Fatal(err)
	}

	var stored gateway
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	return &Routing{gateways: []gateway{stored}}
}

func TestStoredServedHostsAreRemembered(t *testing.T) {
	for folder, want := range map[string]struct {
		path             string
		fromPod, failing bool
	}{
		"bucket/alerts": {},
		"failing-host":  {"/health", true, true},
	} {
		t.Run(folder, func(t *testing.T) {
			record, err := readServed(t.Context(), alert.Folder(format6+folder))
			if err != nil {
				t.Fatal(err)
			}

			got := record.current(storedRouting(t))

			if path, served := got.Hosts["app.example.org"]; !served || path != want.path {
				t.Errorf("the served hosts are %q, want app.example.org with the path %q", got.Hosts, want.path)
			}
			if got.FromPod != want.fromPod || got.Failing["app.example.org"] != want.failing {
				t.Errorf("the record is %+v, want %+v", got, want)
			}
		})
	}
}

func TestStoredClosedPathsAreRead(t *testing.T) {
	closed := storedRouting(t).Closed()
	if len(closed) != 1 || closed[0].Ingress != "web/admin" {
		t.Fatalf("the closed paths are %#v, want that of the Ingress web/admin", closed)
	}

	for path, want := range map[string]bool{"/admin": true, "/admin/users": true, "/shop": false} {
		if got := closed[0].Refuses("app.example.org", path); got != want {
			t.Errorf("%s is refused: %t, want %t", path, got, want)
		}
	}
}
