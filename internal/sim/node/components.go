package node

import (
	"encoding/json"
	"fmt"
	"hash/fnv"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
)

// publishComponents publishes how the control plane's pods are to start. Each change gives
// the resource a new version, which the pod has as an annotation.
func (n *node) publishComponents() {
	cfg := n.config()
	pods, services := texts(n.ranges().PodCIDRs()), texts(n.ranges().ServiceCIDRs())
	endpoint := cfg.K8sClusterConfig().ClusterEndpoint().String()
	api := k8sres.NewAPIServerConfig(k8sres.APIServerConfigID)
	s := api.TypedSpec()
	s.Image, s.ControlPlaneEndpoint, s.LocalPort, s.ServiceCIDRs = cfg.K8sAPIServerConfig().Image(), endpoint, n.apiPort(), services
	s.ExtraArgs, s.EnvironmentVariables = argValues(cfg.K8sAPIServerConfig().ExtraArgs()), cfg.K8sAPIServerConfig().Env()
	for _, v := range cfg.K8sAPIServerConfig().ExtraVolumes() {
		s.ExtraVolumes = append(s.ExtraVolumes,
			k8sres.ExtraVolume{Name: v.Name(), HostPath: v.HostPath(), MountPath: v.MountPath(), ReadOnly: v.ReadOnly()})
	}
	n.put(api)
	manager := k8sres.NewControllerManagerConfig(k8sres.ControllerManagerConfigID)
	m := manager.TypedSpec()
	m.Enabled, m.Image, m.PodCIDRs, m.ServiceCIDRs = true, cfg.K8sControllerManagerConfig().Image(), pods, services
	m.ExtraArgs, m.EnvironmentVariables = argValues(cfg.K8sControllerManagerConfig().ExtraArgs()), cfg.K8sControllerManagerConfig().Env()
	n.put(manager)
	scheduler := k8sres.NewSchedulerConfig(k8sres.SchedulerConfigID)
	d := scheduler.TypedSpec()
	d.Enabled, d.Image, d.Config = true, cfg.K8sSchedulerConfig().Image(), cfg.K8sSchedulerConfig().Config()
	d.ExtraArgs, d.EnvironmentVariables = argValues(cfg.K8sSchedulerConfig().ExtraArgs()), cfg.K8sSchedulerConfig().Env()
	n.put(scheduler)

	files := k8sres.NewConfigStatus(k8sres.ControlPlaneNamespaceName, k8sres.ConfigStatusStaticPodID)
	files.TypedSpec().Ready, files.TypedSpec().Version = true, digest(cfg.K8sAuditPolicyConfig().Configuration(), admission(cfg), authorizers(cfg), authentication(cfg))
	n.put(files)
	secrets := k8sres.NewSecretsStatus(k8sres.ControlPlaneNamespaceName, k8sres.StaticPodSecretsStaticPodID)
	secrets.TypedSpec().Ready = true
	secrets.TypedSpec().Version = digest(cfg.K8sAPIServerConfig().CertSANs(), cfg.K8sAPIServerCAConfig().AcceptedCAs(),
		endpoint, encryption(cfg),
		cfg.K8sAggregatorCAConfig().AcceptedCAs(), cfg.K8sServiceAccountConfig().AcceptedKeys(), cfg.Cluster().Token().ID())
	n.put(secrets)
	if n.etcdHealthy() { // Talos starts and changes the pods only while etcd is well
		n.wantPods(files.TypedSpec().Version, secrets.TypedSpec().Version)
	}
}

func argValues(args map[string][]string) map[string]k8sres.ArgValues {
	out := map[string]k8sres.ArgValues{}
	for k, v := range args {
		out[k] = k8sres.ArgValues{Values: v}
	}
	return out
}

// digest stands for the version that Talos gives to rendered files.
func digest(parts ...any) string {
	raw, _ := json.Marshal(parts)
	h := fnv.New32a()
	_, _ = h.Write(raw)
	return fmt.Sprint(h.Sum32())
}

// wantPods writes the static pods for the kubelet. If the configuration sets a flag that
// Talos forbids, the pod stays unchanged.
func (n *node) wantPods(files, secrets string) {
	cfg := n.config()
	for _, p := range []struct {
		config resource.Resource
		image  string
		args   func() ([]string, error)
	}{
		{k8sres.NewAPIServerConfig(k8sres.APIServerConfigID), cfg.K8sAPIServerConfig().Image(), n.apiserver.flags},
		{k8sres.NewControllerManagerConfig(k8sres.ControllerManagerConfigID), cfg.K8sControllerManagerConfig().Image(), n.managerFlags},
		{k8sres.NewSchedulerConfig(k8sres.SchedulerConfigID), cfg.K8sSchedulerConfig().Image(), n.schedulerFlags},
	} {
		name := p.config.Metadata().ID()
		args, err := p.args()
		if err != nil {
			n.logOf("controller-runtime").add(fmt.Sprintf(`controller failed {"controller": "k8s.ControlPlaneStaticPodController", "error": "error updating static pod for %q: %v"}`, name, err))
			continue
		}
		if n.documents() {
			p.config = final(p.config, p.image, args)
			n.put(p.config)
		}
		marks := map[string]any{constants.AnnotationStaticPodSecretsVersion: secrets, constants.AnnotationStaticPodConfigVersion: n.versionOf(p.config)}
		if name == k8sres.APIServerID {
			marks[constants.AnnotationStaticPodConfigFileVersion] = files
		}
		command := []any{"/usr/local/bin/" + name}
		for _, a := range args {
			command = append(command, a)
		}
		r := k8sres.NewStaticPod(k8sres.NamespaceName, name)
		r.TypedSpec().Pod = map[string]any{
			"apiVersion": "v1", "kind": "Pod", "metadata": map[string]any{"name": name, "namespace": "kube-system", "annotations": marks},
			"spec": map[string]any{"containers": []any{map[string]any{"name": name, "image": p.image, "command": command}}},
		}
		n.put(r)
	}
}

// final is the second resource of a component in Talos 1.14, with all its arguments. The
// pod has the version of this one.
func final(first resource.Resource, image string, args []string) resource.Resource {
	switch first.(type) {
	case *k8sres.APIServerConfig:
		r := k8sres.NewAPIServerConfig(k8sres.FinalAPIServerConfigID)
		r.TypedSpec().Image, r.TypedSpec().Args = image, args
		return r
	case *k8sres.ControllerManagerConfig:
		r := k8sres.NewControllerManagerConfig(k8sres.FinalControllerManagerConfigID)
		r.TypedSpec().Enabled, r.TypedSpec().Image, r.TypedSpec().Args = true, image, args
		return r
	}
	r := k8sres.NewSchedulerConfig(k8sres.FinalSchedulerConfigID)
	r.TypedSpec().Enabled, r.TypedSpec().Image, r.TypedSpec().Args = true, image, args
	return r
}
