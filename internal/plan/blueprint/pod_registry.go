package blueprint

import "bastide/internal/estate"

// PodRegistryStep is the ID of the registry namespace for the image of maintain's pod.
func PodRegistryStep(e *estate.Estate) string { return ID(KindPodRegistry, e.PodNamespace()) }

// podRegistry adds that namespace. It holds no data, because up can push the image again.
func (b *builder) podRegistry() {
	if b.e.PushesPodImage() {
		b.g.add(Step{Kind: KindPodRegistry, Name: b.e.PodNamespace(),
			Spec: Registry{ForPod: true, Description: "image of bastide maintain"}})
	}
}
