package talos

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// What bastide changes of a worker's labels and taints, next to those of others. The
// annotations are those that a real Talos 1.13.5 left alone afterwards.
func TestLabelsAndTaintsOfAWorker(t *testing.T) {
	t.Parallel()
	const others = `{"key":"node.kubernetes.io/unreachable","effect":"NoExecute","timeAdded":"2026-12-23T16:39:17Z"}`
	for _, c := range []struct{ name, notes, labels, taints, patch, foreign string }{
		{name: "a new worker", labels: `"theirs":"yes"`, taints: others,
			patch: `{"metadata":{"resourceVersion":"7","labels":{"tier":"db"},"annotations":{"talos.dev/owned-labels":"[\"tier\"]","talos.dev/owned-taints":"[\"dedicated\",\"slow\"]"}},
				"spec":{"taints":[` + others + `,{"key":"dedicated","value":"db","effect":"NoSchedule"},{"key":"slow","effect":"NoExecute"}]}}`},
		{name: "as in the file, set by whomever", labels: `"tier":"db"`, taints: others + `,{"key":"dedicated","value":"db","effect":"NoSchedule"},{"key":"slow","effect":"NoExecute"}`},
		{name: "an effect more by hand", labels: `"tier":"db"`,
			taints: `{"key":"dedicated","value":"db","effect":"NoSchedule"},{"key":"dedicated","value":"db","effect":"NoExecute"},{"key":"slow","effect":"NoExecute"}`},
		{name: "from an earlier file", notes: `"talos.dev/owned-labels":"[\"extensions.talos.dev/gvisor\",\"old\",\"tier\"]","talos.dev/owned-taints":"[\"dedicated\",\"old\",\"slow\"]"`,
			labels: `"tier":"web","old":"x","extensions.talos.dev/gvisor":"1"`, taints: `{"key":"old","effect":"NoSchedule"},{"key":"dedicated","value":"web","effect":"NoSchedule"},` + others + `,{"key":"slow","effect":"NoExecute"}`,
			patch: `{"metadata":{"resourceVersion":"7","labels":{"tier":"db","old":null},
				"annotations":{"talos.dev/owned-labels":"[\"extensions.talos.dev/gvisor\",\"tier\"]","talos.dev/owned-taints":"[\"dedicated\",\"slow\"]"}},
				"spec":{"taints":[` + others + `,{"key":"slow","effect":"NoExecute"},{"key":"dedicated","value":"db","effect":"NoSchedule"}]}}`},
		{name: "another value by hand", labels: `"tier":"web"`, taints: `{"key":"dedicated","effect":"NoSchedule"},{"key":"slow","effect":"NoExecute"}`,
			foreign: "staging-system-1 has the label tier=web, which bastide did not set; the file says label tier=db. To use the value in the file, " +
				"run this command, then `bastide up ENV`: " +
				"bastide kubectl ENV label node staging-system-1 tier-\n" +
				"staging-system-1 has the taint dedicated:NoSchedule, which bastide did not set; the file says taint dedicated=db:NoSchedule. " +
				"To use the value in the file, run this command, then `bastide up ENV`: " +
				"bastide kubectl ENV taint node staging-system-1 dedicated-"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScene(t)
			s.estate.Pools[0].Labels = map[string]string{"tier": "db"}
			s.estate.Pools[0].Taints = []estate.Taint{{Key: "dedicated", Value: "db", Effect: "NoSchedule"}, {Key: "slow", Effect: "NoExecute"}}
			s.rerun()
			var item core.Node
			text := `{"metadata":{"name":"staging-system-1","resourceVersion":"7","annotations":{` + c.notes + `},"labels":{` + c.labels + `}},"spec":{"taints":[` + c.taints + `]}}`
			if err := json.Unmarshal([]byte(text), &item); err != nil {
				t.Fatal(err)
			}
			var want, got map[string]any
			patch, err := json.Marshal(s.cluster.relabelling(kube.NodeOf(item)).patch())
			if err != nil {
				t.Fatal(err)
			}
			if json.Unmarshal(patch, &got); c.patch != "" {
				if err := json.Unmarshal([]byte(c.patch), &want); err != nil {
					t.Fatal(err)
				}
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("patch\n%s\nwant\n%s", patch, c.patch)
			}
			if foreign := strings.Join(s.cluster.foreignLabels([]kube.Node{kube.NodeOf(item)}), "\n"); foreign != c.foreign {
				t.Errorf("others' things:\n%s\nwant\n%s", foreign, c.foreign)
			}
		})
	}
}

// A policy of the cluster ends `up` at once. A Node that changed meanwhile is read again.
func TestRefusedLabels(t *testing.T) {
	for reason, ends := range map[metav1.StatusReason]bool{
		metav1.StatusReasonForbidden: true, metav1.StatusReasonInvalid: true, metav1.StatusReasonConflict: false, metav1.StatusReasonNotFound: false,
	} {
		if err := final(&apierrors.StatusError{ErrStatus: metav1.Status{Reason: reason}}); (err != nil) != ends {
			t.Errorf("%s: %v", reason, err)
		}
	}
}
