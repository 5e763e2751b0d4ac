package health

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/talos/reach"
)

// componentConfigs are the resources from which Talos makes the control plane's pods.
var componentConfigs = map[string]resource.Type{
	k8s.APIServerID: k8s.APIServerConfigType, k8s.ControllerManagerID: k8s.ControllerManagerConfigType,
	k8s.SchedulerID: k8s.SchedulerConfigType,
}

// podItem is a static pod as it should be, or as Kubernetes shows it.
type podItem struct {
	Metadata struct {
		Name        string            `json:"name"`
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	Status podStatus `json:"status"`
	made   time.Time // when Talos made it as it should be
}

// runs says whether the wanted program runs, and not the one before. The kubelet reports its
// start to the second.
func (i podItem) runs() bool {
	for _, c := range i.Status.ContainerStatuses {
		if r := c.State.Running; r != nil && !r.StartedAt.Before(i.made.Truncate(time.Second)) {
			return true
		}
	}
	return false
}

type podStatus struct {
	Conditions []struct {
		Type, Status       string
		LastTransitionTime time.Time
	} `json:"conditions"`
	ContainerStatuses []containerStatus `json:"containerStatuses"`
}

type containerStatus struct {
	RestartCount int `json:"restartCount"`
	State        struct {
		Waiting    *struct{ Reason, Message string } `json:"waiting"`
		Running    *struct{ StartedAt time.Time }    `json:"running"`
		Terminated *termination                      `json:"terminated"`
	} `json:"state"`
	LastState struct {
		Terminated *termination `json:"terminated"`
	} `json:"lastState"`
}

func (s podStatus) ready() bool {
	for _, c := range s.Conditions {
		if c.Type == "Ready" {
			return c.Status == "True"
		}
	}
	return false
}

// ails says why a pod is not ready. A missing image is final. The number of restarts alone is
// not: it counts all since the pod was created.
func (s podStatus) ails(part string) Ailment {
	if s.ready() {
		return Ailment{}
	}
	a := Ailment{Part: part, Why: "it is not ready"}
	for _, c := range s.ContainerStatuses {
		if w := c.State.Waiting; w != nil && w.Reason != "" {
			a.Why = w.Reason + " " + w.Message
			a.Final = a.Final || w.Reason == "ImagePullBackOff"
		}
		if c.crashed() {
			a.crashed, a.Final = true, a.Final || c.RestartCount >= crashes
		}
		if c.RestartCount > 0 {
			a.Why += fmt.Sprintf(" (%d restarts)", c.RestartCount)
		}
	}
	return a
}

// unreported describes a pod without a status. Talos asks the kubelet, which cannot answer without its certificate. If
// the approver is on a dead worker, that lasts until Kubernetes evicts its pod.
const unreported = "it has not started yet, or the kubelet still waits for its certificate and cannot report it"

// APIServer says what the node's own API server lacks, in one request.
func APIServer(ctx context.Context, s *reach.Session, n estate.Node) Ailment {
	is, err := readPodStatus(ctx, s, n, k8s.APIServerID)
	switch {
	case state.IsNotFoundError(err):
		return Ailment{Part: k8s.APIServerID, Why: unreported}
	case err != nil:
		return Ailment{Part: k8s.APIServerID, Why: "its state could not be read", Unread: err}
	}
	return is.ails(k8s.APIServerID)
}

// readPodStatus is the status of a static pod, from the node's kubelet.
func readPodStatus(ctx context.Context, s *reach.Session, n estate.Node, part string) (is podStatus, err error) {
	status, err := reach.ResourceOf[*k8s.StaticPodStatus](ctx, s, "kube-system/"+part+"-"+n.Name)
	if err == nil {
		err = recode(status.TypedSpec().PodStatus, &is)
	}
	return is, err
}

// PodStates are the static pods of a control plane node, and why the first unhealthy one fails.
// They come from the node, so no API server is needed.
func PodStates(ctx context.Context, s *reach.Session, n estate.Node) ([]podItem, Ailment) {
	wanted, err := reach.ResourcesOf[*k8s.StaticPod](ctx, s)
	if err != nil {
		return nil, Ailment{Why: "its static pods could not be read: " + err.Error()}
	}
	var out []podItem
	var served time.Time // since when the node has an API server; the first of its pods
	for p := range wanted.All() {
		part := p.Metadata().ID()
		if _, ours := componentConfigs[part]; !ours {
			continue // a pod of the user's own
		}
		item := podItem{made: p.Metadata().Updated()}
		if err := recode(p.TypedSpec().Pod, &item); err != nil {
			return nil, Ailment{Part: part, Why: err.Error()}
		}
		if why := lags(ctx, s, part, item); why != "" {
			return nil, Ailment{Part: part, Why: why}
		}
		if item.Status, err = readPodStatus(ctx, s, n, part); err != nil {
			return nil, unheard(ctx, s, n, Ailment{Part: part, Why: unreported})
		}
		if a := item.ails(part, served); !a.Well() {
			return []podItem{item}, a
		}
		if part == k8s.APIServerID {
			served = item.Status.readySince()
		}
		out = append(out, item)
	}
	if len(out) == 0 {
		return nil, Ailment{Part: k8s.APIServerID, Why: "Talos has not started it yet"}
	}
	return out, Ailment{}
}

func recode(from map[string]any, into any) error {
	raw, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

// lags says that Talos has not created the pod with the newest settings, for example because it
// does not allow a flag.
func lags(ctx context.Context, s *reach.Session, part string, pod podItem) string {
	asked, err := componentConfig(ctx, s, part, part)
	if err != nil {
		return "its settings could not be read: " + err.Error()
	}
	used := asked
	final, err := componentConfig(ctx, s, part, k8s.FinalPrefix+part)
	switch {
	case err == nil: // Talos 1.14 makes the pod of a second one, which has all arguments
		used = final
	case !state.IsNotFoundError(err) && reach.Code(err) != codes.NotFound:
		return "its settings could not be read: " + err.Error()
	}
	if used.Metadata().Version().String() != pod.Metadata.Annotations[constants.AnnotationStaticPodConfigVersion] ||
		used != asked && !followed(asked, used) {
		return "Talos has not applied its new settings; if that does not change, read the node's log controller-runtime"
	}
	return ""
}

func componentConfig(ctx context.Context, s *reach.Session, part, id string) (resource.Resource, error) {
	return reach.Read(ctx, s, func(ctx context.Context) (resource.Resource, error) {
		return s.COSI.Get(ctx,
			resource.NewMetadata(k8s.ControlPlaneNamespaceName, componentConfigs[part], id, resource.VersionUndefined))
	})
}

// followed says whether a pod has the arguments that were asked for. Talos merges some values
// with its own.
func followed(asked, used resource.Resource) bool {
	image, extra, _ := settings(asked)
	final, _, args := settings(used)
	for flag, wanted := range extra {
		for _, value := range wanted.Values {
			if !slices.ContainsFunc(args,
				func(a string) bool { return strings.HasPrefix(a, "--"+flag+"=") && strings.Contains(a, value) }) {
				return false
			}
		}
	}
	return image == final
}

func settings(r resource.Resource) (image string, extra map[string]k8s.ArgValues, args []string) {
	switch c := r.(type) {
	case *k8s.APIServerConfig:
		return c.TypedSpec().Image, c.TypedSpec().ExtraArgs, c.TypedSpec().Args
	case *k8s.ControllerManagerConfig:
		return c.TypedSpec().Image, c.TypedSpec().ExtraArgs, c.TypedSpec().Args
	case *k8s.SchedulerConfig:
		return c.TypedSpec().Image, c.TypedSpec().ExtraArgs, c.TypedSpec().Args
	}
	return "", nil, nil
}

// isCurrent says whether the failing pod has the present settings: Talos asks the kubelet only
// every 15 seconds. Without an API server it is only likely.
func (c *Checker) isCurrent(ctx context.Context, n estate.Node, failing []podItem) (certain, likely bool) {
	mirrors, err := c.mirrors(ctx, n)
	if err != nil || len(failing) == 0 {
		return false, true
	}
	return failing[0].failsIn(mirrors, n), false
}

// failsIn says whether Kubernetes shows that this pod fails for good. Its annotations are not
// enough: they are new as soon as the kubelet has the new pod.
func (p podItem) failsIn(mirrors []podItem, n estate.Node) bool {
	for _, m := range mirrors {
		if m.Metadata.Name == p.Metadata.Name+"-"+n.Name {
			return sameMarks(p.Metadata.Annotations, m.Metadata.Annotations) && m.Status.ails(p.Metadata.Name).Final
		}
	}
	return false
}

// renewed compares the pods that run with the wanted ones, by Talos's annotations. A changed pod
// counts as ready until the kubelet looks at it again, and only its mirror in Kubernetes tells
// which one it is.
func (c *Checker) renewed(ctx context.Context, n estate.Node, wanted []podItem) Ailment {
	mirrors, err := c.mirrors(ctx, n)
	if err != nil {
		return Ailment{Why: err.Error()}
	}
	for _, want := range wanted {
		part := want.Metadata.Name
		a := Ailment{Part: part, Why: "Kubernetes does not show it yet"}
		for _, have := range mirrors {
			if have.Metadata.Name == part+"-"+n.Name {
				a = have.Status.ails(part)
				if !sameMarks(want.Metadata.Annotations, have.Metadata.Annotations) {
					a = Ailment{Part: part, Why: "it still runs with its old settings"}
				}
			}
		}
		if !a.Well() {
			return a
		}
	}
	return Ailment{}
}

func (c *Checker) mirrors(ctx context.Context, n estate.Node) ([]podItem, error) {
	k, err := c.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer k.Close()
	return k.ListAs[podItem](ctx, kube.Pods.In("kube-system"), kube.WithFields("spec.nodeName="+n.Name))
}

func sameMarks(want, have map[string]string) bool {
	for k, v := range want {
		if strings.HasPrefix(k, "talos.dev/") && have[k] != v {
			return false
		}
	}
	return true
}
