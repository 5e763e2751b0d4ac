package talos

import (
	"encoding/json"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// These are the conditions of a real kubelet whose disk is nearly full.
func TestANodeUnderPressure(t *testing.T) {
	const conditions = `{"status":{"conditions":[
		{"type":"MemoryPressure","status":"False","reason":"KubeletHasSufficientMemory","message":"kubelet has sufficient memory available"},
		{"type":"DiskPressure","status":"True","reason":"KubeletHasDiskPressure","message":"kubelet has disk pressure"},
		{"type":"PIDPressure","status":"False","reason":"KubeletHasSufficientPID","message":"kubelet has sufficient PID available"},
		{"type":"Ready","status":"True","reason":"KubeletReady","message":"kubelet is posting ready status"}]}}`
	var item core.Node
	if err := json.Unmarshal([]byte(conditions), &item); err != nil {
		t.Fatal(err)
	}
	if n := kube.NodeOf(item); !n.Ready || n.Pressure != "DiskPressure" {
		t.Errorf("got %+v", n)
	}
}
