package namespace

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube/reclaim"
)

func TestLaterInstancesAreThoseOfTheSameDatabase(t *testing.T) {
	type volumes = []core.PersistentVolume
	day := func(n int) metav1.Time { return metav1.Date(2027, 1, n, 0, 0, 0, 0, time.UTC) }
	last := LastUse{}
	used := func(name, claim string, from, until int) (v core.PersistentVolume) {
		v.Name = name
		v.CreationTimestamp = day(from)
		v.Spec.ClaimRef = reservation("shop", claim)
		id := fmt.Sprint(len(last))
		v.Spec.CSI = &core.CSIPersistentVolumeSource{Driver: reclaim.Driver, VolumeHandle: "zone/" + id}
		last[id] = day(until).Time
		return v
	}

	for name, c := range map[string]struct {
		others      volumes
		named, want string
	}{
		"a third instance":          {volumes{used("c", "pg-3", 2, 5)}, "", "c"},
		"one that was scaled away":  {volumes{used("c", "pg-3", 2, 3)}, "", ""},
		"a clone with an old name":  {volumes{used("c", "pg-1", 4, 5)}, "", "c"},
		"a clone of that clone":     {volumes{used("d", "pg-2", 6, 9), used("c", "pg-1", 4, 9)}, "", "c d"},
		"the user's choice":         {volumes{used("c", "pg-1", 4, 5)}, "a", ""},
		"a database that began new": {volumes{used("c", "pg-1", 6, 7), used("d", "pg-3", 6, 7)}, "", ""},
	} {
		kept := append(volumes{used("a", "pg-1", 1, 3), used("b", "pg-2", 1, 5)}, c.others...)
		got := laterInstances(kept, last, []string{"a", "b"}, strings.Fields(c.named))

		slices.Sort(got)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got the volumes %q, want %q", name, got, c.want)
		}
	}
}
