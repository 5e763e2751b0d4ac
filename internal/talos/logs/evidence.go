package logs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"google.golang.org/protobuf/encoding/prototext"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/mask"
	"bastide/internal/talos/reach"
)

// Evidence is one thing that a node or Kubernetes says about a node, or why it could not be read.
type Evidence struct {
	Name string // a relative path, such as staging-cp-1/logs/kubelet.log
	Text string // what arrived before Err
	Err  error
}

const (
	logLines = 2000 // of each log
	// Talos sends past events at once, and then keeps the stream open for new ones.
	forEvents = 2 * time.Second
)

// Evidence reads the logs and events of nodes. It changes nothing. The texts lack the hidden values of
// the patches and of the configuration that each node runs. It also returns the latter, for texts that quote logs.
func (c *Collector) Evidence(ctx context.Context, names []string) (_ []Evidence, hidden mask.Secrets) {
	nodes := slices.DeleteFunc(slices.Clone(c.Reach.Nodes), func(n estate.Node) bool {
		return !slices.Contains(names, n.Name)
	})
	all := make([][]Evidence, len(nodes))
	onNodes := make([]mask.Secrets, len(nodes))
	reach.Each(len(nodes), reach.AtOnce, func(i int) {
		found, secrets := c.askNode(ctx, nodes[i])
		onNodes[i] = secrets
		events, err := c.kubernetesEvents(ctx, nodes[i])
		for _, e := range append(found, Evidence{"kubernetes-events.txt", events, err}) {
			all[i] = append(all[i],
				Evidence{nodes[i].Name + "/" + e.Name, secrets.From(c.Reach.Renderer.Discreet(e.Text)), c.Reach.Clean(e.Err)})
		}
	})

	for _, secrets := range onNodes {
		hidden.Join(secrets)
	}
	return slices.Concat(all...), hidden
}

func (c *Collector) askNode(ctx context.Context, n estate.Node) (out []Evidence, secrets mask.Secrets) {
	seen, s, err := c.Reach.Greet(ctx, n)
	if s == nil {
		if err == nil {
			err = errors.New(strings.TrimSuffix(fmt.Sprintf("the node is %s: %s", seen.State, seen.Why), ": "))
		}
		return []Evidence{{Name: "logs", Err: err}}, secrets
	}
	defer s.Close()
	secrets = s.Secrets(ctx, n.Name)
	add := func(name string, request func(context.Context) (reach.Parts, error)) {
		text, err := reach.TextOf(ctx, s, request)
		out = append(out, Evidence{name, text, err})
	}
	add("dmesg.log", func(ctx context.Context) (reach.Parts, error) {
		return s.Machine.Dmesg(ctx, &machine.DmesgRequest{})
	})
	services, text, err := serviceStates(ctx, s)
	out = append(out, Evidence{"services.txt", text, err})
	text, err = events(ctx, s)
	out = append(out, Evidence{"events.txt", text, err})
	for _, id := range append(services, "controller-runtime") {
		add("logs/"+url.PathEscape(id)+".log", func(ctx context.Context) (reach.Parts, error) {
			return s.Machine.Logs(ctx,
				&machine.LogsRequest{Namespace: constants.SystemContainerdNamespace, Id: id, TailLines: logLines})
		})
	}
	if n.Role == estate.RoleControlPlane {
		for _, part := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
			add("logs/"+part+".log", func(ctx context.Context) (reach.Parts, error) {
				return s.Machine.Logs(ctx,
					&machine.LogsRequest{Namespace: constants.K8sContainerdNamespace, Driver: common.ContainerDriver_CRI,
						Id: fmt.Sprintf("kube-system/%s-%s:%s", part, n.Name, part), TailLines: logLines})
			})
		}
	}
	return out, secrets
}

// serviceStates returns the IDs of the services, and their states with what led to them.
func serviceStates(ctx context.Context, s *reach.Session) (ids []string, text string, err error) {
	list, err := reach.Ask(ctx, s, s.Machine.ServiceList)
	var b strings.Builder
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			ids = append(ids, v.GetId())
			fmt.Fprintf(&b, "%s: %s, healthy: %t %s\n", v.GetId(), v.GetState(), v.GetHealth().GetHealthy(),
				v.GetHealth().GetLastMessage())
			for _, e := range v.GetEvents().GetEvents() {
				fmt.Fprintf(&b, "  %s %s: %s\n", e.GetTs().AsTime().Format(time.RFC3339), e.GetState(), e.GetMsg())
			}
		}
	}
	return ids, b.String(), err
}

// events are Talos's events since the node's boot.
func events(ctx context.Context, s *reach.Session) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(s.Limits.Call, cancel)
	defer silence.Stop()
	stream, err := s.Machine.Events(ctx, &machine.EventsRequest{TailEvents: -1})
	var b strings.Builder
	for first := true; err == nil; first = false {
		var e *machine.Event
		if e, err = stream.Recv(); err != nil {
			break
		}
		if first {
			silence.Reset(forEvents)
		}
		if event, unknown := e.GetData().UnmarshalNew(); unknown == nil {
			fmt.Fprintf(&b, "%s %s %s\n", e.GetId(), event.ProtoReflect().Descriptor().Name(),
				prototext.MarshalOptions{}.Format(event))
		}
	}
	if ctx.Err() != nil && b.Len() > 0 {
		err = nil
	}
	return b.String(), err
}

// kubernetesEvents are the events of a node, and the warnings that its kubelet gives about pods.
func (c *Collector) kubernetesEvents(ctx context.Context, n estate.Node) (string, error) {
	k, err := c.Reach.Kubernetes()
	if err != nil {
		return "", err
	}
	defer k.Close()
	var lines []string
	for _, selector := range []string{"involvedObject.kind=Node,involvedObject.name=" + n.Name,
		"involvedObject.kind=Pod,type=Warning"} {
		var events []core.Event
		events, err = k.List[core.Event](ctx, kube.WithFields(selector))
		if err != nil {
			break
		}
		for _, e := range events {
			if o := e.InvolvedObject; o.Kind == "Node" || cmp.Or(e.Source.Host, e.ReportingInstance) == n.Name {
				lines = append(lines, fmt.Sprintf("%s %s %s %s/%s (%d times): %s\n",
					cmp.Or(e.LastTimestamp.Time, e.EventTime.Time).UTC().Format(time.RFC3339),
					e.Type, e.Reason, cmp.Or(o.Namespace, "node"), o.Name, max(e.Count, 1), e.Message))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, ""), err
}
