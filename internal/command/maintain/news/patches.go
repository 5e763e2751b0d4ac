package news

import (
	"cmp"
	"context"

	"bastide/internal/image/factory"
)

// Versions are a release of each product, spelled as in the file.
type Versions struct{ Talos, Kubernetes string }

// NewestPatches returns the newest patch releases of two minor versions. A version whose source fails stays as it
// is, and the error says why. Talos can go back, because the Factory has images only of what it lists.
func NewestPatches(ctx context.Context, v Versions, o factory.Options) (Versions, error) {
	r := ask(ctx, v.Talos, v.Kubernetes, o)
	talos := product{prefix: "v", used: parse(v.Talos), all: r.Talos}
	if last := talos.newest(talos.used.minor); last.minor == talos.used.minor {
		v.Talos = talos.spell(last)
	}
	kubernetes := product{used: parse(v.Kubernetes), all: r.Kubernetes}
	if last, newer := kubernetes.patch(); newer {
		v.Kubernetes = kubernetes.spell(last)
		return v, r.TalosErr // the files of other minor versions do not matter
	}
	return v, cmp.Or(r.TalosErr, r.KubernetesErr)
}
