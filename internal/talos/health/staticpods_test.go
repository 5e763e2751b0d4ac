package health

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
)

// What Talos tells of a static pod can be 15 seconds old. Only what Kubernetes shows of
// the pod with the present marks says that the present settings are wrong.
func TestOldPodsDoNotCount(t *testing.T) {
	item := func(name, config string, restarts int) podItem {
		var p podItem
		p.Metadata.Name, p.Metadata.Annotations = name, map[string]string{"talos.dev/config-version": config}
		text, _ := json.Marshal(map[string]any{
			"conditions": []any{map[string]any{"type": "Ready", "status": "False"}},
			"containerStatuses": []any{map[string]any{"restartCount": restarts,
				"state": map[string]any{"waiting": map[string]any{"reason": "CrashLoopBackOff"}}}},
		})
		if err := json.Unmarshal(text, &p.Status); err != nil {
			t.Fatal(err)
		}
		return p
	}
	told := item("kube-apiserver", "3", crashes)
	for _, c := range []struct {
		name    string
		mirrors []podItem
		want    bool
	}{
		{"the wrong one still runs", []podItem{item("kube-apiserver-cp-1", "2", crashes)}, false},
		{"the corrected one has begun", []podItem{item("kube-apiserver-cp-1", "3", 0)}, false},
		{"the present one fails", []podItem{item("kube-apiserver-cp-1", "3", crashes)}, true},
		{"another pod fails", []podItem{item("kube-scheduler-cp-1", "3", crashes)}, false},
		{"none is shown", nil, false},
	} {
		if got := told.failsIn(c.mirrors, estate.Node{Name: "cp-1"}); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// A controller manager that crashed while its API server was away has no wrong setting.
func TestCrashesWithoutAnAPIServerDoNotCount(t *testing.T) {
	server := time.Now().Add(-time.Minute) // ready since then
	for _, c := range []struct {
		name, part string
		last       time.Duration // of the last crash, after the API server became ready
		final      bool
	}{
		{"before there was a server", k8s.ControllerManagerID, -2 * time.Minute, false},
		{"as it came back", k8s.SchedulerID, time.Second, false},
		{"long after", k8s.ControllerManagerID, 30 * time.Second, true},
		{"the server itself", k8s.APIServerID, -2 * time.Minute, true},
	} {
		var item podItem
		text := fmt.Sprintf(`{"conditions":[{"type":"Ready","status":"False","lastTransitionTime":%[1]q}],"containerStatuses":[{"restartCount":%[2]d,
			"state":{"waiting":{"reason":"CrashLoopBackOff"}},"lastState":{"terminated":{"exitCode":1,"finishedAt":%[1]q}}}]}`, server.Add(c.last).Format(time.RFC3339), crashes)
		if err := json.Unmarshal([]byte(text), &item.Status); err != nil {
			t.Fatal(err)
		}
		if a := item.ails(c.part, server); a.Well() || a.Final != c.final {
			t.Errorf("%s: %+v, want final %v", c.name, a, c.final)
		}
	}
}
