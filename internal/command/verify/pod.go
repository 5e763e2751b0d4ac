package verify

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/command/verify/policies"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll"
)

const (
	container    = "check"
	podLabel     = "bastide/verify-pod"
	controlPlane = "node-role.kubernetes.io/control-plane"
	nobody       = 65534
)

// errSilent is a pod that Kubernetes calls successful, although its script has not run.
var errSilent = errors.New("the pod ended without a result, so its node has not run the container")

// stuckError is a pod that the cluster has accepted, and did not run in time.
type stuckError struct{ why string }

func (e *stuckError) Error() string { return e.why }

// builder makes a pod that runs a script.
type builder func(name, script string, args ...string) *core.Pod

// pod makes an ordinary pod that passes the Pod Security level restricted.
func (r *run) pod(name, script string, args ...string) *core.Pod {
	p := r.plainPod(r.namespace(), name, script, args...)
	p.Spec.Tolerations = []core.Toleration{{Key: controlPlane, Operator: core.TolerationOpExists}}
	for _, pool := range r.Estate.Pools { // an estate may have no node without a taint
		for _, t := range pool.Taints {
			p.Spec.Tolerations = append(p.Spec.Tolerations, core.Toleration{Key: t.Key, Operator: core.TolerationOpExists})
		}
	}
	onWorker := core.PreferredSchedulingTerm{Weight: 100, Preference: core.NodeSelectorTerm{
		MatchExpressions: []core.NodeSelectorRequirement{{Key: controlPlane, Operator: core.NodeSelectorOpDoesNotExist}},
	}}
	p.Spec.Affinity = &core.Affinity{NodeAffinity: &core.NodeAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: []core.PreferredSchedulingTerm{onWorker},
	}}
	return p
}

// plainPod makes a pod without tolerations or affinity, so that the caller can decide where it runs.
func (r *run) plainPod(namespace, name, script string, args ...string) *core.Pod {
	user := new(int64(nobody))
	return &core.Pod{
		ObjectMeta: meta.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{runLabel: r.id, podLabel: name},
		},
		Spec: core.PodSpec{
			RestartPolicy: core.RestartPolicyNever, ActiveDeadlineSeconds: new(int64(r.podDeadline().Seconds())),
			TerminationGracePeriodSeconds: new(int64(1)),
			AutomountServiceAccountToken:  new(false), EnableServiceLinks: new(false),
			SecurityContext: &core.PodSecurityContext{RunAsNonRoot: new(true), RunAsUser: user, RunAsGroup: user, FSGroup: user,
				SeccompProfile: &core.SeccompProfile{Type: core.SeccompProfileTypeRuntimeDefault}},
			Volumes: []core.Volume{{Name: "work", VolumeSource: core.VolumeSource{EmptyDir: &core.EmptyDirVolumeSource{}}}},
			Containers: []core.Container{{
				Name: container, Image: r.Image, Command: append([]string{"sh", "-c", withDigest(script), name}, args...),
				TerminationMessagePath: resultFile,
				Env: []core.EnvVar{
					{Name: "NONCE", Value: rand.Text()}, {Name: "PAUSE", Value: fmt.Sprint(r.pace.retry.Seconds())},
				},
				VolumeMounts: []core.VolumeMount{{Name: "work", MountPath: "/scratch"}},
				Resources: core.ResourceRequirements{Requests: core.ResourceList{
					core.ResourceCPU: resource.MustParse("5m"), core.ResourceMemory: resource.MustParse("8Mi")}},
				SecurityContext: &core.SecurityContext{AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
					Capabilities: &core.Capabilities{Drop: []core.Capability{"ALL"}}},
			}},
		},
	}
}

// podDeadline is how long a pod may run. A server has to outlast several pods that connect to it one after the other.
func (r *run) podDeadline() time.Duration { return 5 * r.Wait }

// place keeps a pod on some nodes, or off them.
func place(p *core.Pod, how core.NodeSelectorOperator, nodes ...string) *core.Pod {
	var term core.NodeSelectorTerm
	for _, node := range nodes { // a field takes one value
		term.MatchFields = append(term.MatchFields,
			core.NodeSelectorRequirement{Key: "metadata.name", Operator: how, Values: []string{node}})
	}
	if len(nodes) > 0 {
		p.Spec.Affinity = cmp.Or(p.Spec.Affinity, &core.Affinity{NodeAffinity: &core.NodeAffinity{}})
		p.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = &core.NodeSelector{
			NodeSelectorTerms: []core.NodeSelectorTerm{term},
		}
	}
	return p
}

func ended(p *core.Pod) bool { return kube.Finished(*p) }

// start creates a pod, and waits until it has ended or is as wanted.
func (r *run) start(ctx context.Context, p *core.Pod, wanted func(*core.Pod) bool) (*core.Pod, error) {
	now := &core.Pod{}
	if err := r.api.Create(ctx, kube.Pods.In(p.Namespace).Path(), false, p, now); err != nil {
		if policies.StoppedByQuota(err) {
			return nil, policies.FullQuota(p.Namespace, err)
		}
		return nil, fmt.Errorf("the pod %s was not created: %s", p.Name, kube.Why(err))
	}
	var unread error
	done := r.poll(ctx, r.Wait, func() bool {
		read := &core.Pod{}
		if unread = r.api.Get(ctx, kube.Pods.In(p.Namespace).Named(p.Name), read); unread != nil {
			return apierrors.IsNotFound(unread)
		}
		now = read
		return ended(now) || wanted(now) || pullFailure(now) != ""
	})
	switch {
	case unread != nil:
		return nil, fmt.Errorf("the pod %s was not read: %s", p.Name, kube.Why(unread))
	case pullFailure(now) != "":
		return nil,
			fmt.Errorf("%s cannot pull %s; name a copy of it with --image: %s", now.Spec.NodeName, r.Image, pullFailure(now))
	case !done:
		why := cmp.Or(reason.OfPods(ctx, r.api, []core.Pod{*now}),
			"the pod "+p.Name+" is "+cmp.Or(string(now.Status.Phase), "Pending"))
		return nil, &stuckError{fmt.Sprintf("after %s, %s", r.Wait, why)}
	}
	return now, nil
}

// pullFailure returns why a node cannot pull a pod's image, or the empty string.
func pullFailure(p *core.Pod) string {
	for _, c := range p.Status.ContainerStatuses {
		if w := c.State.Waiting; w != nil && slices.Contains([]string{"ImagePullBackOff", "InvalidImageName"}, w.Reason) {
			return cmp.Or(w.Message, w.Reason)
		}
	}
	return ""
}

// poll asks until the answer is yes, at most for some time.
func (r *run) poll(ctx context.Context, limit time.Duration, ask func() bool) bool {
	end := time.Now().Add(limit)
	for pause := r.pace.poll / 8; !ask(); pause = min(2*pause, r.pace.poll) {
		if time.Now().After(end) {
			return false
		}
		if poll.Sleep(ctx, pause) != nil {
			return false
		}
	}
	return true
}

// report is a pod that has ended, with the keys and values that its script printed.
type report struct {
	*core.Pod
	values map[string]string
}

// runPod runs a pod to its end, and reads its report.
func (r *run) runPod(ctx context.Context, p *core.Pod) (report, error) {
	done, err := r.start(ctx, p, ended)
	if err != nil {
		return report{}, err
	}
	says, err := resultOf(done, p.Spec.Containers[0].Env[0].Value)
	return report{done, says}, err
}

// resultOf reads the termination message of a pod. The message has to begin and end with the digest of the pod's nonce,
// which proves that the script has run to its end.
func resultOf(p *core.Pod, nonce string) (map[string]string, error) {
	var end core.ContainerStateTerminated
	for _, c := range p.Status.ContainerStatuses {
		if c.Name == container && c.State.Terminated != nil {
			end = *c.State.Terminated
		}
	}
	says := map[string]string{}
	for line := range strings.Lines(end.Message) {
		key, value, _ := strings.Cut(line, " ")
		says[key] = strings.TrimSpace(value)
	}
	seal := fmt.Sprintf("%x  -", sha256.Sum256([]byte(nonce)))
	switch {
	case p.Status.Phase == core.PodSucceeded && end.Message == "":
		return nil, errSilent
	case says["lacks"] != "":
		return nil, &advisedError{"the image lacks " + says["lacks"], advice.Say("name one with BusyBox with --image")}
	case p.Status.Phase != core.PodSucceeded:
		why := cmp.Or(p.Status.Message, strings.TrimSpace(fmt.Sprintf("exit code %d %s", end.ExitCode, end.Reason)))
		if says["begin"] == "" && end.Message != "" { // the words of the runtime
			why += ": " + end.Message
		}
		return nil, fmt.Errorf("the pod %s failed: %s", p.Name, why)
	case says["begin"] != seal || says["end"] != seal:
		return nil, fmt.Errorf("the result of the pod %s is incomplete, or not of this run", p.Name)
	}
	return says, nil
}

// server is a pod that serves a random word over HTTP. A client that gets the word has reached this very pod.
type server struct {
	*core.Pod
	word    string
	address string // with its port
}

// serve starts a server.
func (r *run) serve(ctx context.Context, build builder) (server, error) {
	word := rand.Text()
	p, err := r.start(ctx, build("server", serveScript, word, fmt.Sprint(r.ports.server)), func(p *core.Pod) bool {
		return p.Status.Phase == core.PodRunning && p.Status.PodIP != ""
	})
	if err != nil {
		return server{}, err
	}
	if ended(p) {
		_, err := resultOf(p, "") // a server that has ended has no valid result, so this says why it ended
		return server{}, err
	}
	return server{p, word, fmt.Sprintf("%s:%d", p.Status.PodIP, r.ports.server)}, nil
}
