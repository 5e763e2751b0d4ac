package node

import (
	"encoding/json"
	"fmt"
	"testing"

	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"k8s.io/apimachinery/pkg/api/resource"

	"bastide/internal/sim/hardware"
)

func TestAllocatable(t *testing.T) {
	for _, c := range []struct {
		config, flag string
		controlPlane bool
		want         string
	}{
		{`{}`, "", false, "1950m 3416Mi"},
		{`{}`, "", true, "1950m 3288Mi"},
		{`{"systemReserved": {"memory": "800Mi"}, "kubeReserved": {"cpu": "1"}}`, "", false, "1 3000Mi"},
		{`{"evictionHard": {"memory.available": "10%"}}`, "", false, "1950m 3116Mi"},
		{`{"evictionHard": {"nodefs.available": "5%"}}`, "", false, "1950m 3516Mi"},
		{`{"evictionHard": {"nodefs.available": "5%"}, "mergeDefaultEvictionSettings": true}`, "", false, "1950m 3416Mi"},
		{`{}`, "--system-reserved=cpu=500m,memory=9Gi", false, "1500m 0"},
	} {
		spec := k8sres.KubeletSpecSpec{Args: []string{c.flag}}
		if err := json.Unmarshal([]byte(c.config), &spec.Config); err != nil {
			t.Fatal(err)
		}
		capacity := cpuAndMemory(2, 4000*mib)
		capacity["hugepages-2Mi"] = resource.MustParse("100Mi")
		left := reservationsOf(&spec, c.controlPlane).allocatable(capacity)
		if got := fmt.Sprint(left.Cpu(), left.Memory()); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestPoolKeepsItsRealCapacity(t *testing.T) {
	server := func(name string, gib int64) hardware.Machine {
		return hardware.Machine{Name: name, CommercialType: fmt.Sprint(gib), CPUs: 2, RAMBytes: gib << 30}
	}
	reported := cpuAndMemory(2, 7<<30)
	reported["nvidia.com/gpu"] = resource.MustParse("1")
	var all realCapacities
	all.learn(server("gpu-1", 8), reported)
	all.learn(server("resized-1", 16), reported)
	for _, c := range []struct {
		name string
		gib  int64
		want string
	}{
		{"gpu-1", 8, "7Gi 1"}, {"gpu-12", 8, "7Gi 1"}, {"gpu-1", 16, "14Gi 0"}, {"web-1", 8, "8Gi 0"}, {"resized-1", 16, "16Gi 0"},
	} {
		has := all.of(server(c.name, c.gib))
		if got := fmt.Sprint(has.Memory(), has.Name("nvidia.com/gpu", resource.DecimalSI)); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
