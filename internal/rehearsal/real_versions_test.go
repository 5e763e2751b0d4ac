package rehearsal

import (
	"path/filepath"
	"testing"
	"time"

	"bastide/internal/estate"
)

func TestRealNodesGetNoMetricsServer(t *testing.T) {
	original, err := estate.Load("../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	s, err := Build(original, filepath.Join(t.TempDir(), "stage"), time.Now())
	if err != nil {
		t.Fatal(err)
	}

	returned, err := s.RealVersions(*original, func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	copied, err := estate.Load(s.Env)
	if err != nil {
		t.Fatal(err)
	}

	for name, e := range map[string]*estate.Estate{"original": original, "returned": returned, "copied": copied} {
		if enabled := *e.Addons.MetricsServer.Enabled; enabled != (e == original) {
			t.Errorf("the %s estate has metrics-server: %v", name, enabled)
		}
	}
}
