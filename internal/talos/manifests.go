package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/workload/spread"
)

// Talos creates the objects of its manifests once, and never changes them. bastide does that as
// talosctl's upgrade-k8s does, but it deletes nothing, and leaves the fields that others have changed.

// talosOwner has the names under which Talos and its tools write. Before 1.13 they did not apply.
var talosOwner = kube.Owner{
	Applies: constants.KubernetesFieldManagerName, Updated: []string{constants.KubernetesFieldManagerName, "talosctl"},
}

// manifested is an object of a manifest.
type manifested struct {
	*kube.Object
	manifest string
	own      bool // of Talos itself, and not of a patch
}

func (o manifested) String() string { return o.GetKind() + " " + o.GetName() }

// manifests reads Talos's own objects from a control plane node, and those of some manifests of patches.
// Talos renders them a moment after a change, so an error may pass.
func (c *Cluster) manifests(ctx context.Context, n estate.Node, ofPatches func(string) bool) ([]manifested, error) {
	s, err := c.Reach.Open(n)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	var have reach.Texts
	var unread error
	var reading sync.WaitGroup
	reading.Go(func() { have, unread = s.Configurations(ctx) })
	list, err := reach.ResourcesOf[*k8s.Manifest](ctx, s)
	reading.Wait()
	if err := cmp.Or(unread, err); err != nil {
		return nil, err
	}
	var out []manifested
	add := func(m *k8s.Manifest, name string, own bool) {
		for _, item := range m.TypedSpec().Items {
			out = append(out, manifested{&kube.Object{Object: item.Object}, name, own})
		}
	}
	for m := range list.All() {
		if id := m.Metadata().ID(); !strings.HasPrefix(id, "99-") && !strings.Contains(id, "://") {
			add(m, id, true)
		}
	}
	if err := rendered(out, have.Active); err != nil || ofPatches == nil {
		return out, err
	}
	all, err := config.Manifests(have.Active)
	for _, m := range slices.DeleteFunc(all, func(m config.Manifest) bool { return !ofPatches(m.Name) }) {
		if m.URL == "" {
			objects, err := kube.Decode([]byte(m.Text))
			if err != nil { // which may quote a secret
				return nil, fmt.Errorf("the inline manifest %s is no YAML with objects of Kubernetes", m.Name)
			}
			for _, o := range objects {
				out = append(out, manifested{o, m.Name, false})
			}
		} else if got, found := list.Find(func(r *k8s.Manifest) bool {
			_, id, _ := strings.Cut(r.Metadata().ID(), "-")
			return id == m.Name
		}); found {
			add(got, got.Metadata().ID(), false)
		} else {
			return nil, errors.New("it has not downloaded a manifest of a patch")
		}
	}
	return out, s.Clean(err)
}

var errNoManifests = errors.New("it has none yet")

// rendered says whether the manifests are those of the node's present configuration.
func rendered(objects []manifested, active []byte) error {
	images, err := config.ImagesOf(active)
	for _, o := range objects {
		want := images[config.Proxy]
		if o.String() == "DaemonSet kube-proxy" && want != "" && imagesIn(o.Object)[config.Proxy] != want {
			return errors.New("its manifest of kube-proxy does not have " + want)
		}
	}
	if len(objects) == 0 {
		return errNoManifests
	}
	return err
}

// imagesIn are the images of a workload, by container.
func imagesIn(o *kube.Object) map[string]string {
	out := map[string]string{}
	for _, kind := range []string{"initContainers", "containers"} {
		field, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "template", "spec", kind)
		list, _ := field.([]any)
		for _, item := range list {
			if container, is := item.(map[string]any); is {
				out[fmt.Sprint(container["name"])] = fmt.Sprint(container["image"])
			}
		}
	}
	return out
}

// source is the control plane node whose manifests count.
func (c *Cluster) source() estate.Node {
	nodes := c.Reach.ControlPlaneNodes()
	return nodes[max(0, slices.IndexFunc(nodes, func(n estate.Node) bool { return !n.Frozen }))]
}

// renew brings Talos's own objects and those of some manifests of patches up to date, and waits until
// Talos's programs run.
func (c *Cluster) renew(ctx context.Context, ofPatches []string) error {
	n := c.source()
	again := "run the command again"
	var objects []manifested
	var last error
	if err := c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		named := func(name string) bool { return slices.Contains(ofPatches, name) }
		if objects, last = c.manifests(ctx, n, named); last != nil {
			return false, nil
		}
		return true, nil
	}, func(time.Duration) error {
		return outcome.CannotTell("could not read Talos's manifests from "+n.Name, "", again).Because(last)
	}); err != nil {
		return err
	}
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	c.kept = nil
	for _, o := range objects {
		if err := c.renewOne(ctx, api, o); err != nil {
			return outcome.Fail(o.String()+" does not have its new version", "",
				advice.Sayf("look at it with `%s`, then %s", o.kubectl("describe"), again)).Because(err)
		}
	}
	return nil
}

// kubectl is a command for the object.
func (o manifested) kubectl(verb ...string) advice.Command {
	command := advice.Kubectl(verb...)
	if o.GetNamespace() != "" {
		command = command.With("-n", o.GetNamespace())
	}
	return command.With(strings.ToLower(o.GetKind()) + "/" + o.GetName())
}

// renewal is what would change of an object, and what stays as it is.
type renewal struct {
	kube.Yielding
	kept []string // for the user to complete
	runs bool     // the object exists, and is Talos's
}

// renewalOf leaves out an object that a user has deleted. Talos creates those that are new.
func (c *Cluster) renewalOf(ctx context.Context, api *kube.Client, o manifested) (r renewal, err error) {
	have, err := api.Find(ctx, o.Object)
	if err != nil || have == nil {
		return r, err
	}
	stays := func(why string) (renewal, error) {
		return renewal{kept: []string{fmt.Sprintf("%s does not follow its manifest %s, because %s; look at it with: %s",
			o, o.manifest, why, o.kubectl("get", "-o", "yaml"))}}, nil
	}
	if !talosOwner.Owns(have) {
		return stays("another program manages it")
	}
	o.keepInventory(have)
	if r.Yielding, err = api.Yield(ctx, talosOwner, have, o.Object); kube.Refused(err) {
		return stays("Kubernetes refuses the change" + fieldsOf(err))
	}
	r.runs = true
	var fields []string
	for _, k := range r.Kept {
		if k.Field != ".spec.replicas" && !strings.HasSuffix(k.Field, "].image") {
			// these are not old; those have their own advice
			fields = append(fields, k.Manager+" changed "+k.Field)
		}
	}
	if len(fields) > 0 {
		other, _ := stays(strings.Join(fields, " and "))
		r.kept = other.kept
	}
	for _, k := range r.Kept {
		for name, image := range imagesIn(o.Object) {
			if strings.HasSuffix(k.Field, fmt.Sprintf("[name=%q].image", name)) {
				// With that manager, the image follows the manifest again.
				set := o.kubectl("set", "image", "--field-manager=talosctl").With(name + "=" + image)
				r.kept = append(r.kept, fmt.Sprintf("%s keeps the image %s, because %s set it; for that of its manifest, run: %s",
					o, imagesIn(have)[name], k.Manager, set))
			}
		}
	}
	return r, err
}

// keepInventory adds the annotation that Talos adds when it applies.
func (o manifested) keepInventory(have *kube.Object) {
	if name, has := have.GetAnnotations()[kube.InventoryAnnotation]; has {
		notes := map[string]string{kube.InventoryAnnotation: name}
		maps.Copy(notes, o.GetAnnotations())
		o.SetAnnotations(notes)
	}
}

// fieldsOf names the fields in a refusal. Its message would quote their values, which may be secret.
func fieldsOf(err error) string {
	var fields []string
	if told := kube.Answer(err); told != nil && told.Details != nil {
		for _, cause := range told.Details.Causes {
			fields = append(fields, cause.Field)
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return " of " + strings.Join(slices.Compact(fields), ", ")
}

func (c *Cluster) renewOne(ctx context.Context, api *kube.Client, o manifested) error {
	var r renewal
	var last error
	if err := c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		if r, last = c.renewalOf(ctx, api, o); last == nil && r.runs {
			last = api.Carry(ctx, r.Yielding)
		}
		if last == nil {
			return true, nil
		}
		if kube.Answer(last) == nil || apierrors.IsConflict(last) { // no answer, or a controller wrote meanwhile
			return false, nil
		}
		return false, last
	}, func(time.Duration) error { return last }); err != nil {
		return err
	}
	c.kept = append(c.kept, r.kept...)
	if r.Changes {
		c.Reach.Note(o.String(), "changed")
	}
	if !r.runs || !o.own || len(imagesIn(o.Object)) == 0 {
		return nil
	}
	return c.rolledOut(ctx, api, o)
}

func (c *Cluster) rolledOut(ctx context.Context, api *kube.Client, o manifested) error {
	last := ""
	return c.Reach.Until(ctx, c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		have, err := api.Find(ctx, o.Object)
		if err != nil || have == nil {
			last = fmt.Sprint("it could not be read: ", err)
			return false, nil
		}
		state, err := status.Compute(have)
		if err != nil {
			return false, err
		}
		if state.Status == status.CurrentStatus || spread.LacksOnlyANode(ctx, api, have) {
			return true, nil
		}
		if done, _ := kube.RollOutWithout(ctx, api, have, c.Dead); done { // after an error, the next look tries again
			return true, nil
		}
		last = outcome.And(state.Message, reason.Of(ctx, api, have))
		c.Reach.Note(o.GetName(), last)
		return false, nil
	}, func(after time.Duration) error { return fmt.Errorf("after %s: %s", after, last) })
}

// Kept says which objects the last run could not bring up to date, for the user to complete.
func (c *Cluster) Kept() []string { return c.kept }
