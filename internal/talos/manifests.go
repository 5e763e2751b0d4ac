package talos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/shell"
	"bastide/internal/talos/config"
)

// kubeProxy is Talos's name for the manifest of kube-proxy.
const kubeProxy = "10-kube-proxy"

// ownPrograms are the manifests of the programs that Talos itself runs in Kubernetes. It creates their
// objects once and never changes them. Manifests of the user's patches are not among them.
var ownPrograms = []string{kubeProxy, "05-flannel", "11-core-dns", "11-core-dns-svc"}

// renew brings these programs to the versions that the control plane has, and waits until they run.
func (r release) renew(ctx context.Context) error {
	n := r.c.controlPlaneNodes()[0]
	objects, err := r.manifests(ctx, n)
	if err != nil {
		return err
	}
	api, err := r.c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, o := range objects {
		if err := r.renewOne(ctx, api, o); err != nil {
			return outcome.Fail(fmt.Sprintf("%s %s does not have its new version", o.GetKind(), o.GetName()), "",
				fmt.Sprintf("look at it with `kubectl describe -n kube-system %s %s`, then", shell.Word(strings.ToLower(o.GetKind())), shell.Word(o.GetName()))+" run `bastide upgrade` again").Because(err)
		}
	}
	return nil
}

// manifests reads the objects from a node. Talos renders them a moment after a change.
func (r release) manifests(ctx context.Context, n estate.Node) (out []*kube.Object, err error) {
	s, err := r.c.open(n)
	if err != nil {
		return nil, err
	}
	defer s.close()
	wanted, _ := r.c.renderer.Last(n.Name)
	proxy := r.c.images(wanted)[config.Proxy]
	last := errors.New("its manifest of kube-proxy does not have " + proxy)
	err = r.c.until(ctx, r.c.limits.Patience, func(ctx context.Context) error {
		list, err := resourcesOf[*k8s.Manifest](ctx, s)
		if err != nil {
			last = err
			return nil
		}
		out = nil
		for m := range list.All() {
			for _, item := range m.TypedSpec().Items {
				o := &kube.Object{Object: item.Object}
				if m.Metadata().ID() == kubeProxy && o.GetKind() == "DaemonSet" && !strings.Contains(fmt.Sprint(o.Object["spec"]), proxy) {
					return nil
				}
				if slices.Contains(ownPrograms, m.Metadata().ID()) {
					out = append(out, o)
				}
			}
		}
		return errStop
	}, func(time.Duration) error {
		return outcome.CannotTell("could not read Talos's manifests from "+n.Name, "", "run `bastide upgrade` again").Because(last)
	})
	return out, err
}

// renewOne applies an object as Talos does, unless a user has deleted it. It leaves alone what others
// have changed.
func (r release) renewOne(ctx context.Context, api *kube.Client, o *kube.Object) error {
	have, err := api.Find(ctx, o)
	if err != nil || have == nil {
		return err
	}
	notes := o.GetAnnotations()
	if notes == nil {
		notes = map[string]string{}
	}
	notes["config.k8s.io/owning-inventory"] = constants.KubernetesBootstrapManifestsInventoryName
	o.SetAnnotations(notes)
	if _, err = api.Apply(ctx, o, kube.Applying{As: constants.KubernetesFieldManagerName}); apierrors.IsConflict(err) {
		r.c.note(o.GetName(), "it stays as it is: "+kube.Why(err))
		return nil
	}
	if err != nil {
		return err
	}
	last := ""
	return r.c.until(ctx, r.c.limits.Reboot, func(ctx context.Context) error {
		have, err := api.Find(ctx, o)
		if err != nil || have == nil {
			last = fmt.Sprint("it could not be read: ", err)
			return nil
		}
		state, err := status.Compute(have)
		if err != nil {
			return err
		}
		if last = state.Message; state.Status == status.CurrentStatus {
			return errStop
		}
		r.c.note(o.GetName(), last)
		return nil
	}, func(after time.Duration) error { return fmt.Errorf("after %s: %s", after, last) })
}
