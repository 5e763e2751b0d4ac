package health

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/reach"
)

// Ailment is why a node is not healthy. The zero value means that it is.
type Ailment struct {
	Part    string // the program that fails, such as kube-apiserver; empty when none is known to
	Why     string // empty if the node is healthy
	Final   bool   // waiting longer does not help
	likely  bool   // final, unless what was seen is of the time before the last change
	crashed bool   // the program ended; it may need others that still start
	Log     string // the last lines that the program wrote

	// Recovering says that the program ended for lack of an API server or etcd, and waits for the kubelet's back-off.
	Recovering bool

	Unread error // why the program's state could not be read, if that is the only reason for Why
}

// Well says that the node lacks nothing.
func (a Ailment) Well() bool { return a.Why == "" }

// Broken says that a program of the node does not start.
func (a Ailment) Broken() bool { return a.Final || a.likely }

func (a Ailment) String() string {
	text := a.Why
	if a.Part != "" {
		text = a.Part + ": " + text
	}
	if a.Log != "" && !strings.Contains(text, strconv.Quote(a.Log)) { // Talos quotes the last line itself
		text += "; its last log lines: " + a.Log
	}
	return text
}

// crashes is how often a program may end before nobody waits for it. A controller manager fails a
// few times while the first API server of a cluster starts.
const crashes = 5

// Ails says what a node lacks: its services, its control plane pods with the present settings, an
// API server that accepts changes, and Kubernetes's word that it is Ready and takes pods. The
// stage says nothing: once booted, it stays "running".
func (c *Checker) Ails(ctx context.Context, n estate.Node) Ailment {
	seen, s, err := c.Reach.Visit(ctx, n)
	if seen.State != reach.Ours {
		return Ailment{Why: seen.Describe()}
	}
	if err != nil {
		return Ailment{Why: err.Error()}
	}
	defer s.Close()
	a := c.examine(ctx, s, n)
	if a.Part != "" && (a.Broken() || a.crashed) && a.Log == "" {
		a.Log = LastWords(ctx, s, n, a.Part)
	}
	if !a.Well() && !a.Broken() && !a.crashed {
		a.Why = outcome.And(a.Why, Delays(ctx, s))
	}
	return a.byItsLog()
}

func (c *Checker) examine(ctx context.Context, s *reach.Session, n estate.Node) Ailment {
	if a := c.services(ctx, s, n); !a.Well() {
		return a
	}
	var pods []podItem
	if n.Role == estate.RoleControlPlane {
		var a Ailment
		if pods, a = PodStates(ctx, s, n); !a.Well() {
			if a.Final {
				a.Final, a.likely = c.isCurrent(ctx, n, pods)
			}
			return a
		}
		if a := c.takesWrites(ctx, n, pods); !a.Well() { // a kubelet whose reports it refuses is not Ready either
			return a
		}
	}
	g, err := ReadStage(ctx, s)
	switch {
	case err != nil:
		return Ailment{Why: err.Error()}
	case g.Name != "running" || !g.Ready:
		return Ailment{Why: g.String()}
	}
	if a := c.inKubernetes(ctx, s, n); !a.Well() {
		return a
	}
	if len(pods) > 0 {
		return c.renewed(ctx, n, pods)
	}
	return Ailment{}
}

// services finds a service that fails, or a kubelet that has not restarted with its new settings.
func (c *Checker) services(ctx context.Context, s *reach.Session, n estate.Node) Ailment {
	list, err := reach.Ask(ctx, s, s.Machine.ServiceList)
	if err != nil {
		return Ailment{Why: "its services could not be read: " + err.Error()}
	}
	var told time.Time
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			events := v.GetEvents().GetEvents()
			if len(events) == 0 {
				continue
			}
			if failed, _ := Failures(events, time.Time{}); failed > 0 || v.GetState() == "Failed" {
				return c.failing(ctx, s, n, v)
			}
			if v.GetId() == "kubelet" && v.GetState() == "Running" && v.GetHealth().GetHealthy() {
				told = events[len(events)-1].GetTs().AsTime()
			}
		}
	}
	spec, err := reach.ResourceOf[*k8s.KubeletSpec](ctx, s, k8s.KubeletID)
	switch {
	case err != nil:
		return Ailment{Why: "how its kubelet is started could not be read: " + err.Error()}
	case told.Before(spec.Metadata().Updated()):
		return Ailment{Part: "kubelet", Why: "it does not use its new settings yet"}
	}
	return adopted(ctx, s, spec.TypedSpec().Config)
}

// inKubernetes says what Kubernetes reports against a node.
func (c *Checker) inKubernetes(ctx context.Context, s *reach.Session, n estate.Node) Ailment {
	nodes, err := c.Reach.KubernetesNodes(ctx)
	if err != nil {
		return unheard(ctx, s, n, Ailment{Why: err.Error()})
	}
	i := slices.IndexFunc(nodes, func(k kube.Node) bool { return k.Name == n.Name })
	if i < 0 {
		return Ailment{Why: "Kubernetes does not know it"}
	}
	spec, err := reach.ResourceOf[*k8s.KubeletSpec](ctx, s, k8s.KubeletID)
	if err != nil {
		return Ailment{Why: err.Error()}
	}
	_, tag, _ := strings.Cut(spec.TypedSpec().Image[strings.LastIndexByte(spec.TypedSpec().Image, '/')+1:], ":")
	switch k := nodes[i]; {
	case !k.Ready:
		return Ailment{Why: "Kubernetes: not Ready, " + k.Why}
	case !strings.HasPrefix(tag, k.KubeletVersion):
		return Ailment{Part: "kubelet", Why: "Kubernetes still knows it as " + k.KubeletVersion}
	case !k.Schedulable && !k.CordonedHere() && n.Role == estate.RoleControlPlane:
		// a worker may stay cordoned while it is changed
		return Ailment{Why: fmt.Sprintf("it is cordoned; `%s` lets it take pods again",
			advice.Bastide("node", "uncordon", advice.Env, n.Name))}
	}
	return Ailment{}
}

// LastWords is what a program's log says last, without secrets.
func LastWords(ctx context.Context, s *reach.Session, n estate.Node, part string) string {
	in := &machine.LogsRequest{Namespace: constants.SystemContainerdNamespace, Id: part, TailLines: 300}
	if strings.HasPrefix(part, "kube-") {
		in.Namespace = constants.K8sContainerdNamespace
		in.Driver = common.ContainerDriver_CRI
		in.Id = fmt.Sprintf("kube-system/%s-%s:%s", part, n.Name, part)
	}
	text, err := reach.TextOf(ctx, s, func(ctx context.Context) (reach.Parts, error) {
		return s.Machine.Logs(ctx, in)
	})
	if err != nil {
		return ""
	}
	return s.CleanLog(ctx, n.Name, Telling(text))
}

// complaints match lines that say why a program ends, the surest first. Some programs print their
// usage after that line, and unrelated errors before it.
var complaints = []*regexp.Regexp{
	regexp.MustCompile(`^Error: |invalid |unknown flag|flag provided but not defined|"command failed"|"level":"fatal"|panic:`),
	lostLease,
	regexp.MustCompile(`err=|"error":`),
}

// stamp is what containerd puts before each line.
var stamp = regexp.MustCompile(`(?m)^\S+ std(out|err) [FP] `)

// Telling picks the last line of a log that says why, or its last two lines.
func Telling(log string) string {
	lines := slices.Compact(strings.Split(strings.TrimSpace(stamp.ReplaceAllString(log, "")), "\n"))
	for _, complaint := range complaints {
		for _, line := range slices.Backward(lines) {
			if complaint.MatchString(line) {
				return line
			}
		}
	}
	return strings.Join(lines[max(0, len(lines)-2):], " / ")
}
