package status

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/talos"
)

func TestANearlyFullClaimIsAProblem(t *testing.T) {
	free := func(percent uint64) map[string]talos.Room {
		return map[string]talos.Room{"volume": {Size: 100, Free: percent}, "web/data": {Size: 100, Free: percent}}
	}
	for name, c := range map[string]struct {
		node         nodeUsage
		asks         int64
		causes, says string
		unsure       int
	}{
		"room":           {node: nodeUsage{bytes: free(11), inodes: free(11)}},
		"bytes":          {node: nodeUsage{bytes: free(10), inodes: free(11)}, causes: "claim-full", says: `"15Gi"`},
		"inodes":         {node: nodeUsage{bytes: free(11), inodes: free(0)}, causes: "claim-inodes", says: "100 %"},
		"endless inodes": {node: nodeUsage{bytes: free(11), inodes: map[string]talos.Room{"web/data": {}}}},
		"growing":        {node: nodeUsage{bytes: free(0), inodes: free(11)}, asks: 20 << 30, causes: "claim-full", says: "not grown to 20Gi"},
		"silent kubelet": {node: nodeUsage{bytes: free(11), inodesErr: errors.New("EOF")}, causes: "reading-failed", says: "EOF", unsure: 2},
		"silent node":    {node: nodeUsage{bytesErr: errors.New("EOF")}, causes: "reading-failed", says: "EOF", unsure: 3},
		"node not ready": {node: nodeUsage{skipped: true}, says: "could not check how full", unsure: 3},
		"not mounted":    {unsure: 2},
	} {
		t.Run(name, func(t *testing.T) {
			claim := core.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "web", Name: "data"}}
			claim.Spec.VolumeName = "volume"
			claim.Spec.Resources.Requests = core.ResourceList{core.ResourceStorage: *resource.NewQuantity(c.asks, resource.BinarySI)}
			claim.Status.Capacity = core.ResourceList{core.ResourceStorage: resource.MustParse("10Gi")}
			w := newWorld(t)
			w.usage = claimUsage{claims: []core.PersistentVolumeClaim{claim}, nodes: []*nodeUsage{&c.node}}
			got := w.wantCauses(strings.Fields(c.causes)...)
			if !strings.Contains(fmt.Sprint(got.Problems, got.Pending), c.says) || len(got.Gaps) != c.unsure {
				t.Errorf("unsure of %v:\n%s", got.Gaps, printed(got, false))
			}
		})
	}
}
