//go:build cluster || soak

package node_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"bastide/internal/sim/container"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/nodetest"
)

// A Deployment, a StatefulSet and a Job live as on a real cluster, and die with their owner
// or their namespace. A claim without a storage driver waits, and so does its pod.
func TestWorkloads(t *testing.T) {
	t.Parallel()
	podDir := t.TempDir()
	r := newRegion(t, func(o *node.Options) {
		withPodScript(o, podDir)
		o.Kubernetes = nodetest.Kubernetes(t)
		o.Programs = map[string]container.Program{"example.org/locked": func(ctx context.Context, p container.Process) error {
			if p.Env["KEY"] != "right" {
				return errors.New("the key is wrong")
			}
			<-ctx.Done()
			return nil
		}}
	})
	r.balance("172.16.0.11")
	r.raise([]hardware.Machine{hardwareOf("cp-1", "172.16.0.11")}, func(hardware.Machine) []byte {
		return r.machineConfig(machinetype.TypeControlPlane, func(c *v1alpha1.Config) { c.ClusterConfig.AllowSchedulingOnControlPlanes = new(true) })
	})
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	r.until("kubernetes", func(ctx context.Context) error { _, err := r.tryKube(ctx, c); return err })
	k := r.kube(c)
	r.createWorkloads(k)

	r.until("a Deployment and a StatefulSet that are ready", func(ctx context.Context) error {
		d, err := k.AppsV1().Deployments("work").Get(ctx, "web", metav1.GetOptions{})
		s, err2 := k.AppsV1().StatefulSets("work").Get(ctx, "store", metav1.GetOptions{})
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		if d.Status.AvailableReplicas != 2 || s.Status.AvailableReplicas != 2 {
			return fmt.Errorf("%d and %d replicas are available", d.Status.AvailableReplicas, s.Status.AvailableReplicas)
		}
		return nil
	})
	r.until("a Job that is complete", func(ctx context.Context) error {
		j, err := k.BatchV1().Jobs("work").Get(ctx, "once", metav1.GetOptions{})
		if err == nil && (j.Status.Succeeded != 1 || j.Status.CompletionTime == nil) {
			err = fmt.Errorf("%+v", j.Status)
		}
		return err
	})
	r.crash(k)
	r.assumptions(k)
	applier{r, k}.sandboxes()
	first, err := k.CoreV1().Pods("work").Get(t.Context(), "store-0", metav1.GetOptions{})
	second, err2 := k.CoreV1().Pods("work").Get(t.Context(), "store-1", metav1.GetOptions{})
	if err := errors.Join(err, err2); err != nil || second.CreationTimestamp.Before(&first.CreationTimestamp) {
		t.Errorf("the StatefulSet's second pod was there first: %v", err)
	}
	i := slices.IndexFunc(first.Status.Conditions, func(c core.PodCondition) bool { return c.Type == core.PodReady })
	first.Status.Conditions[i].Status = core.ConditionFalse // as after a silence of the node
	if _, err := k.CoreV1().Pods("work").UpdateStatus(t.Context(), first, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	r.until("a pod that is ready again", func(ctx context.Context) error {
		p, err := k.CoreV1().Pods("work").Get(ctx, first.Name, metav1.GetOptions{})
		if err == nil && p.Status.Conditions[i].Status != core.ConditionTrue {
			err = fmt.Errorf("%+v", p.Status.Conditions)
		}
		return err
	})
	r.until("a pod that waits for its claim", func(ctx context.Context) error {
		p, err := k.CoreV1().Pods("work").Get(ctx, "claimant", metav1.GetOptions{})
		if err == nil && (len(p.Status.Conditions) != 1 || p.Status.Conditions[0].Reason != core.PodReasonUnschedulable) {
			err = fmt.Errorf("%+v", p.Status)
		}
		return err
	})
	if claim, err := k.CoreV1().PersistentVolumeClaims("work").Get(t.Context(), "data", metav1.GetOptions{}); err != nil || claim.Status.Phase != core.ClaimPending {
		t.Errorf("the claim: %+v, %v", claim, err)
	}

	if err := k.AppsV1().Deployments("work").Delete(t.Context(), "web", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	r.until("the end of the Deployment's pods", func(ctx context.Context) error {
		pods, err := k.CoreV1().Pods("work").List(ctx, metav1.ListOptions{LabelSelector: "app=web"})
		if err == nil && len(pods.Items) > 0 {
			err = fmt.Errorf("%d are left", len(pods.Items))
		}
		return err
	})
	if err := k.CoreV1().Namespaces().Delete(t.Context(), "work", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	r.until("the namespace's end", func(ctx context.Context) error {
		ns, err := k.CoreV1().Namespaces().Get(ctx, "work", metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		return fmt.Errorf("%+v, %w", ns.Status, err)
	})
	r.podProcess(k, podDir)
}

// crash starts a pod with a wrong Secret. It says why it ends, and runs as soon as the Secret is right.
func (r *region) crash(k *kubernetes.Clientset) {
	r.t.Helper()
	key := &core.Secret{ObjectMeta: metav1.ObjectMeta{Name: "key", Namespace: "work"}, StringData: map[string]string{"KEY": "wrong"}}
	pod := &core.Pod{ObjectMeta: metav1.ObjectMeta{Name: "locked", Namespace: "work"}, Spec: core.PodSpec{TerminationGracePeriodSeconds: new(int64(1)),
		Containers: []core.Container{{Name: "locked", Image: "example.org/locked:1", TerminationMessagePolicy: core.TerminationMessageFallbackToLogsOnError,
			EnvFrom: []core.EnvFromSource{{SecretRef: &core.SecretEnvSource{LocalObjectReference: core.LocalObjectReference{Name: "key"}}}}}}}}
	_, err := k.CoreV1().Secrets("work").Create(r.t.Context(), key, metav1.CreateOptions{})
	_, err2 := k.CoreV1().Pods("work").Create(r.t.Context(), pod, metav1.CreateOptions{})
	if err := errors.Join(err, err2); err != nil {
		r.t.Fatal(err)
	}
	until := func(what string, is func(core.ContainerStatus) bool) {
		r.until(what, func(ctx context.Context) error {
			p, err := k.CoreV1().Pods("work").Get(ctx, "locked", metav1.GetOptions{})
			if err == nil && (len(p.Status.ContainerStatuses) == 0 || !is(p.Status.ContainerStatuses[0])) {
				err = fmt.Errorf("%+v", p.Status.ContainerStatuses)
			}
			return err
		})
	}
	until("a container that crashes", func(s core.ContainerStatus) bool {
		last := s.LastTerminationState.Terminated
		return s.RestartCount > 0 && last != nil && last.ExitCode == 1 && last.Message == "the key is wrong"
	})
	key.StringData["KEY"] = "right"
	if _, err := k.CoreV1().Secrets("work").Update(r.t.Context(), key, metav1.UpdateOptions{}); err != nil {
		r.t.Fatal(err)
	}
	until("a container that has read the new Secret", func(s core.ContainerStatus) bool { return s.Ready })
}

// createWorkloads creates one of each kind in the namespace work.
func (r *region) createWorkloads(k *kubernetes.Clientset) {
	r.t.Helper()
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Name: name, Namespace: "work", Labels: map[string]string{"app": name}}
	}
	pod := func(app string, restart core.RestartPolicy) core.PodTemplateSpec {
		return core.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": app}}, Spec: core.PodSpec{
			TerminationGracePeriodSeconds: new(int64(1)), // the namespace controller waits for half of it
			RestartPolicy:                 restart, Containers: []core.Container{{Name: app, Image: "example.org/" + app + ":1"}},
		}}
	}
	two, selects := int32(2), func(app string) *metav1.LabelSelector {
		return &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}
	}
	claimant := pod("claimant", core.RestartPolicyAlways)
	claimant.Spec.Volumes = []core.Volume{{Name: "data", VolumeSource: core.VolumeSource{PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
	ctx := r.t.Context()
	_, err := k.CoreV1().Namespaces().Create(ctx, &core.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "work"}}, metav1.CreateOptions{})
	if err != nil {
		r.t.Fatal(err)
	}
	r.until("the namespace's service account", func(ctx context.Context) error {
		_, err := k.CoreV1().ServiceAccounts("work").Get(ctx, "default", metav1.GetOptions{})
		return err
	})
	_, err1 := k.AppsV1().Deployments("work").Create(ctx, &apps.Deployment{ObjectMeta: meta("web"),
		Spec: apps.DeploymentSpec{Replicas: &two, Selector: selects("web"), Template: pod("web", core.RestartPolicyAlways)}}, metav1.CreateOptions{})
	_, err2 := k.AppsV1().StatefulSets("work").Create(ctx, &apps.StatefulSet{ObjectMeta: meta("store"),
		Spec: apps.StatefulSetSpec{Replicas: &two, Selector: selects("store"), Template: pod("store", core.RestartPolicyAlways)}}, metav1.CreateOptions{})
	_, err3 := k.BatchV1().Jobs("work").Create(ctx, &batch.Job{ObjectMeta: meta("once"), Spec: batch.JobSpec{Template: pod("once", core.RestartPolicyNever)}}, metav1.CreateOptions{})
	_, err4 := k.CoreV1().PersistentVolumeClaims("work").Create(ctx, &core.PersistentVolumeClaim{ObjectMeta: meta("data"), Spec: core.PersistentVolumeClaimSpec{
		AccessModes: []core.PersistentVolumeAccessMode{core.ReadWriteOnce},
		Resources:   core.VolumeResourceRequirements{Requests: core.ResourceList{core.ResourceStorage: resource.MustParse("5Gi")}},
	}}, metav1.CreateOptions{})
	_, err5 := k.CoreV1().Pods("work").Create(ctx, &core.Pod{ObjectMeta: meta("claimant"), Spec: claimant.Spec}, metav1.CreateOptions{})
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		r.t.Fatal(err)
	}
}
