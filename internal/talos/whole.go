package talos

import (
	"context"
	"errors"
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
	"bastide/internal/talos/config"
)

// ailment is why a node is not healthy. The zero value means that it is.
type ailment struct {
	part    string // the program that fails, such as kube-apiserver; empty when none is known to
	why     string
	final   bool   // waiting longer does not help
	likely  bool   // final, unless what was seen is of the time before the last change
	crashed bool   // the program ended; it may need others that still start
	log     string // the last lines that the program wrote
}

func (a ailment) well() bool { return a.why == "" }

// broken says that a program of the node does not start.
func (a ailment) broken() bool { return a.final || a.likely }

func (a ailment) String() string {
	text := a.why
	if a.part != "" {
		text = a.part + ": " + text
	}
	if a.log != "" && !strings.Contains(text, strconv.Quote(a.log)) { // Talos quotes the last line itself
		text += "; its last log lines: " + a.log
	}
	return text
}

// crashes is how often a program may end before nobody waits for it. A controller manager fails a
// few times while the first API server of a cluster starts.
const crashes = 5

// ails says what a node lacks: its services, its control plane pods with the present settings, an
// API server that accepts changes, and Kubernetes's word that it is Ready and takes pods. The
// stage says nothing: once booted, it stays "running".
func (c *Cluster) ails(ctx context.Context, n estate.Node) ailment {
	seen, s, err := c.visit(ctx, n)
	if seen.state != Ours {
		return ailment{why: strings.TrimSpace("its Talos API is " + string(seen.state) + " " + seen.why)}
	}
	if err != nil {
		return ailment{why: err.Error()}
	}
	defer s.close()
	a := c.examine(ctx, s, n)
	if a.part != "" && (a.broken() || a.crashed) && a.log == "" {
		a.log = s.lastWords(ctx, n, a.part)
	}
	if !a.well() && !a.broken() && !a.crashed {
		a.why = and(a.why, s.delays(ctx))
	}
	return a.byItsLog()
}

func (c *Cluster) examine(ctx context.Context, s *session, n estate.Node) ailment {
	if a := c.services(ctx, s, n); !a.well() {
		return a
	}
	var pods []podItem
	if n.Role == estate.RoleControlPlane {
		var a ailment
		if pods, a = s.podStates(ctx, n); !a.well() {
			if a.final {
				a.final, a.likely = c.isCurrent(ctx, n, pods)
			}
			return a
		}
		if a := c.takesWrites(ctx, n, pods); !a.well() { // a kubelet whose reports it refuses is not Ready either
			return a
		}
	}
	g, err := s.stage(ctx)
	switch {
	case err != nil:
		return ailment{why: err.Error()}
	case g.name != "running" || !g.ready:
		return ailment{why: g.String()}
	}
	if a := c.inKubernetes(ctx, s, n); !a.well() {
		return a
	}
	if len(pods) > 0 {
		return c.renewed(ctx, n, pods)
	}
	return ailment{}
}

// services finds a service that fails, or a kubelet that has not restarted with its new settings.
func (c *Cluster) services(ctx context.Context, s *session, n estate.Node) ailment {
	list, err := ask(ctx, s, s.machine.ServiceList)
	if err != nil {
		return ailment{why: "its services could not be read: " + err.Error()}
	}
	var told time.Time
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			events := v.GetEvents().GetEvents()
			if len(events) == 0 {
				continue
			}
			if failed, _ := failures(events, time.Time{}); failed > 0 || v.GetState() == "Failed" {
				return c.failing(ctx, s, n, v)
			}
			if v.GetId() == "kubelet" && v.GetState() == "Running" && v.GetHealth().GetHealthy() {
				told = events[len(events)-1].GetTs().AsTime()
			}
		}
	}
	spec, err := resourceOf[*k8s.KubeletSpec](ctx, s, k8s.KubeletID)
	switch {
	case err != nil:
		return ailment{why: "how its kubelet is started could not be read: " + err.Error()}
	case told.Before(spec.Metadata().Updated()):
		return ailment{part: "kubelet", why: "it does not use its new settings yet"}
	}
	return s.adopted(ctx, spec.TypedSpec().Config)
}

// inKubernetes says what Kubernetes reports against a node.
func (c *Cluster) inKubernetes(ctx context.Context, s *session, n estate.Node) ailment {
	nodes, err := c.KubernetesNodes(ctx)
	if err != nil {
		return s.unheard(ctx, n, ailment{why: err.Error()})
	}
	i := slices.IndexFunc(nodes, func(k kube.Node) bool { return k.Name == n.Name })
	if i < 0 {
		return ailment{why: "Kubernetes does not know it"}
	}
	spec, err := resourceOf[*k8s.KubeletSpec](ctx, s, k8s.KubeletID)
	if err != nil {
		return ailment{why: err.Error()}
	}
	_, tag, _ := strings.Cut(spec.TypedSpec().Image[strings.LastIndexByte(spec.TypedSpec().Image, '/')+1:], ":")
	switch k := nodes[i]; {
	case !k.Ready:
		return ailment{why: "Kubernetes: not Ready, " + k.Why}
	case !strings.HasPrefix(tag, k.KubeletVersion):
		return ailment{part: "kubelet", why: "Kubernetes still knows it as " + k.KubeletVersion}
	case !k.Schedulable && !k.CordonedHere() && n.Role == estate.RoleControlPlane:
		// a worker may stay cordoned while it is changed
		return ailment{why: fmt.Sprintf("it is cordoned; `%s` lets it take pods again",
			advice.Bastide("node", "uncordon", advice.Env, n.Name))}
	}
	return ailment{}
}

// lastWords is what a program's log says last, without secrets.
func (s *session) lastWords(ctx context.Context, n estate.Node, part string) string {
	in := &machine.LogsRequest{Namespace: constants.SystemContainerdNamespace, Id: part, TailLines: 300}
	if strings.HasPrefix(part, "kube-") {
		in.Namespace, in.Driver, in.Id = constants.K8sContainerdNamespace, common.ContainerDriver_CRI, fmt.Sprintf("kube-system/%s-%s:%s", part, n.Name, part)
	}
	text, err := textOf(ctx, s, func(ctx context.Context) (parts, error) {
		return s.machine.Logs(ctx, in)
	})
	if err != nil {
		return ""
	}
	return s.clean(errors.New(telling(text))).Error()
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

// telling picks the last line of a log that says why, or its last two lines.
func telling(log string) string {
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

// vigil watches nodes that are waited for.
type vigil struct {
	c      *Cluster
	looks  int
	doubts map[string]*doubt
}

// hopeless checks another one of the nodes at each look. It restarts a service that Talos gave up
// on, and ends the wait if that does not help.
func (v *vigil) hopeless(ctx context.Context, names []string) error {
	v.looks++
	n, ours := v.c.node(names[v.looks%len(names)])
	if due, _ := v.c.roll.state(); !ours || due[n.Name] { // its own change may be what helps it
		return nil
	}
	if v.doubts == nil {
		v.doubts = map[string]*doubt{}
	}
	if v.doubts[n.Name] == nil {
		v.doubts[n.Name] = &doubt{}
	}
	a := v.c.examined(ctx, n)
	if ctx.Err() != nil || !v.doubts[n.Name].over(a, v.c.limits) {
		return nil
	}
	return outcome.Fail(n.Name+" does not start", a.String(),
		advice.Sayf("correct the setting in the file, or what the message names, and run `%s` again", v.c.upOrUpgrade()))
}

func (c *Cluster) notBack(n estate.Node, how config.Mode, a ailment) error {
	do := advice.Sayf("no other node was changed; look at this one with `%s`, then run `%s` again",
		c.talosctl(n.Name, "dmesg"), c.upOrUpgrade())
	if a.part != "" {
		do = advice.Sayf("no other node was changed; correct the setting in the file, or take it back, and run "+
			"`%s` again: it begins with this node", c.upOrUpgrade())
	}
	return outcome.Fail(n.Name+" is not back after its configuration was changed "+string(how), a.String(), do)
}
