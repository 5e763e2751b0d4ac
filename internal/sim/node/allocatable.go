package node

import (
	"maps"
	"strconv"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	kuberuntime "k8s.io/apimachinery/pkg/runtime"
)

// reservations are the fields of the kubelet's configuration that keep resources from pods.
type reservations struct {
	System        map[string]string `json:"systemReserved"`
	Kube          map[string]string `json:"kubeReserved"`
	Eviction      map[string]string `json:"evictionHard"`
	MergeEviction bool              `json:"mergeDefaultEvictionSettings"`
}

var evictionSignals = map[core.ResourceName]string{
	core.ResourceMemory: "memory.available", core.ResourceEphemeralStorage: "nodefs.available",
}

// reservationsOf adds the defaults of Talos and of the kubelet. A field replaces its whole default, and a flag
// replaces its whole field.
func reservationsOf(spec *k8sres.KubeletSpecSpec, controlPlane bool) reservations {
	var r reservations
	_ = kuberuntime.DefaultUnstructuredConverter.FromUnstructured(spec.Config, &r) // readable has checked it
	if len(r.System) == 0 {
		r.System = map[string]string{
			"cpu": constants.KubeletSystemReservedCPU, "memory": constants.KubeletSystemReservedMemoryWorker,
			"ephemeral-storage": constants.KubeletSystemReservedEphemeralStorage,
		}
		if controlPlane {
			r.System["memory"] = constants.KubeletSystemReservedMemoryControlPlane
		}
	}
	if len(r.Eviction) == 0 || r.MergeEviction {
		merged := map[string]string{"memory.available": "100Mi", "nodefs.available": "10%"}
		maps.Copy(merged, r.Eviction)
		r.Eviction = merged
	}
	for _, flag := range spec.Args {
		switch name, value, _ := strings.Cut(flag, "="); name {
		case "--system-reserved":
			r.System = flagPairs(value, "=")
		case "--kube-reserved":
			r.Kube = flagPairs(value, "=")
		case "--eviction-hard":
			r.Eviction = flagPairs(value, "<")
		}
	}
	return r
}

func flagPairs(list, separator string) map[string]string {
	all := map[string]string{}
	for pair := range strings.SplitSeq(list, ",") {
		key, value, _ := strings.Cut(strings.TrimSpace(pair), separator)
		all[key] = value
	}
	return all
}

// allocatable is what is left for pods.
func (r reservations) allocatable(capacity core.ResourceList) core.ResourceList {
	all := core.ResourceList{}
	for name, whole := range capacity {
		left := whole.DeepCopy()
		for _, text := range []string{r.System[string(name)], r.Kube[string(name)], r.Eviction[evictionSignals[name]]} {
			left.Sub(amountOf(text, whole))
		}
		for other, pages := range capacity {
			if name == core.ResourceMemory && isHugePages(other) {
				left.Sub(pages)
			}
		}
		if left.Sign() < 0 {
			left.Set(0)
		}
		all[name] = left
	}
	return all
}

// amountOf reads a quantity or a percentage. Anything else is zero, and so is 100%, which switches a threshold off.
func amountOf(text string, whole resource.Quantity) resource.Quantity {
	if number, is := strings.CutSuffix(text, "%"); is && number != "100" {
		percent, _ := strconv.ParseFloat(number, 64)
		return *resource.NewQuantity(int64(float64(whole.Value())*percent/100), resource.BinarySI)
	}
	amount, _ := resource.ParseQuantity(text)
	return amount
}
