package cnpg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/poll"
)

// noDatabase is the answer for a standby that was never cloned to its end.
const noDatabase = "no database"

const readerScript = `exec >/dev/termination-log 2>&1
said=$(LC_ALL=C pg_controldata /volume/pgdata 2>&1)
case $said in *'pg_control"'*'No such file'*) said='` + noDatabase + `' ;; esac
echo "$said"`

// forReader includes the six minutes for which a volume stays attached to a dead node.
const forReader = 10 * time.Minute

// readControlFile runs pg_controldata in a pod that mounts a claim, and deletes that pod.
func (s Sequence) readControlFile(ctx context.Context, claim string) (string, error) {
	wanted, err := readerPod(s.Object, claim)
	if err != nil {
		return "", err
	}

	// The pod of an interrupted run gives the same answer.
	if err := s.api.Post(ctx, kube.Pods.In(s.GetNamespace()).Path(), wanted); err != nil &&
		!apierrors.IsAlreadyExists(err) {
		return "", err
	}

	uri := kube.Pods.In(s.GetNamespace()).Named(wanted.Name)
	text, err := s.awaitAnswer(ctx, uri)
	return text, errors.Join(err, s.api.Delete(context.WithoutCancel(ctx), uri))
}

func (s Sequence) awaitAnswer(ctx context.Context, uri string) (string, error) {
	var pod core.Pod
	pauses := poll.Pauses{Min: 200 * time.Millisecond, Max: 2 * time.Second}
	err := pauses.Until(ctx, forReader, func(ctx context.Context) (bool, error) {
		pod = core.Pod{}
		if err := s.api.Get(ctx, uri, &pod); err != nil || !kube.Finished(pod) {
			return false, err
		}
		return true, nil
	}, func(after time.Duration) error {
		return fmt.Errorf("the pod %s is still %s after %s", pod.Name, pod.Status.Phase, after)
	})
	if err != nil {
		return "", err
	}

	for _, c := range pod.Status.ContainerStatuses {
		if c.State.Terminated != nil {
			return strings.TrimSpace(c.State.Terminated.Message), nil
		}
	}
	return "", fmt.Errorf("the pod %s has failed: %s", pod.Name, pod.Status.Message)
}

// cluster has the fields of a database that say where and how its image runs.
type cluster struct {
	Spec struct {
		ImageName string                    `json:"imageName"`
		Account   string                    `json:"serviceAccountName"`
		User      int64                     `json:"postgresUID"`
		Group     int64                     `json:"postgresGID"`
		Resources core.ResourceRequirements `json:"resources"`
		Affinity  struct {
			NodeSelector map[string]string  `json:"nodeSelector"`
			NodeAffinity *core.NodeAffinity `json:"nodeAffinity"`
			Tolerations  []core.Toleration  `json:"tolerations"`
		} `json:"affinity"`
	} `json:"spec"`
	Status struct {
		Image string `json:"image"`
	} `json:"status"`
}

// readerPod returns a pod that meets the Pod Security level restricted, and cannot write to the claim.
func readerPod(database *kube.Object, claim string) (*core.Pod, error) {
	const postgres = 26

	var c cluster
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(database.Object, &c); err != nil {
		return nil, err
	}

	container := core.Container{
		Name:         "reader",
		Image:        cmp.Or(c.Status.Image, c.Spec.ImageName),
		Command:      []string{"sh", "-c", readerScript},
		Resources:    c.Spec.Resources,
		VolumeMounts: []core.VolumeMount{{Name: "volume", MountPath: "/volume", ReadOnly: true}},
		SecurityContext: &core.SecurityContext{
			RunAsUser:                new(cmp.Or(c.Spec.User, postgres)),
			RunAsGroup:               new(cmp.Or(c.Spec.Group, postgres)),
			RunAsNonRoot:             new(true),
			AllowPrivilegeEscalation: new(false),
			Capabilities:             &core.Capabilities{Drop: []core.Capability{"ALL"}},
			SeccompProfile:           &core.SeccompProfile{Type: core.SeccompProfileTypeRuntimeDefault},
		},
	}
	volume := core.VolumeSource{PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: claim}}

	return &core.Pod{Name: "bastide-reads-" + claim, Spec: core.PodSpec{
		Containers:                   []core.Container{container},
		Volumes:                      []core.Volume{{Name: "volume", VolumeSource: volume}},
		RestartPolicy:                core.RestartPolicyNever,
		AutomountServiceAccountToken: new(false),
		ServiceAccountName:           cmp.Or(c.Spec.Account, database.GetName()), // it has the pull secrets
		NodeSelector:                 c.Spec.Affinity.NodeSelector,
		Affinity:                     &core.Affinity{NodeAffinity: c.Spec.Affinity.NodeAffinity},
		Tolerations:                  c.Spec.Affinity.Tolerations,
	}}, nil
}
