package config

import (
	"slices"

	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
	"github.com/siderolabs/talos/pkg/machinery/config/types/runtime"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/estate"
)

// newHabits are documents that Talos 1.14 gives to new clusters only. Without them, upgraded
// nodes behave the same.
var newHabits = []string{"FilesystemTrimConfig", "SecurityProfileConfig", "VolumeConfig"}

// shapeDocuments is shapeMachine and shapeCluster for the documents of Talos 1.14.
func (r *Renderer) shapeDocuments(docs []documents.Document, n estate.Node) []documents.Document {
	docs = slices.DeleteFunc(docs, func(d documents.Document) bool {
		return slices.Contains(newHabits, d.Kind()) || r.estate.Addons.Cilium.On() && d.Kind() == k8s.KubeFlannelCNIConfig
	})
	k := r.estate.Kubernetes
	for _, d := range docs {
		switch doc := d.(type) {
		case *v1alpha1.Config:
			doc.MachineConfig.MachineInstall = r.install(n)
			r.shapeEtcd(doc.ClusterConfig.EtcdConfig)
			r.shapeCloud(doc.ClusterConfig)
		case *k8s.KubeNodeConfigV1Alpha1:
			r.shapeNode(doc, n)
		case *k8s.KubeletConfigV1Alpha1:
			doc.KubeletArgs = r.kubeletArgs()
			doc.KubeletConfig = r.kubeletConfig(n)
		case *k8s.KubeAPIServerConfigV1Alpha1:
			doc.PodArgs = args(k.APIServer.ExtraArgs)
		case *k8s.KubeAuthenticationConfigV1Alpha1:
			if k.OIDC != nil {
				doc.AuthConfig.Object["jwt"] = []any{oidcUsers(oidcFlags(k.OIDC))}
			}
		case *k8s.KubeProxyConfigV1Alpha1:
			if r.replacesProxy() {
				off := false
				doc.ProxyEnabled, doc.ProxyImage = &off, ""
			}
		case *k8s.KubeAuditPolicyConfigV1Alpha1:
			if len(r.files.auditPolicy) > 0 {
				doc.AuditConfig = meta.Unstructured{Object: r.files.auditPolicy}
			}
		case *k8s.KubeEtcdEncryptionConfigV1Alpha1:
			doc.Config = meta.Unstructured{Object: r.encryption()}
		}
	}
	if r.estate.Isolates(n) {
		profile := runtime.NewSecurityProfileConfigV1Alpha1()
		profile.WorkloadIsolationEnabled = new(true)
		docs = append(docs, profile)
	}
	if r.runsGVisor(n) {
		settings := runtime.NewSysctlConfigV1Alpha1()
		settings.Params = gvisorNeeds
		docs = append(docs, settings)
	}
	if n.Role != estate.RoleControlPlane {
		return docs
	}
	if roles := podRoles(r.estate); roles != nil {
		access := k8s.NewKubeTalosAPIAccessConfigV1Alpha1()
		access.AccessAllowedRoles = roles
		access.AccessAllowedKubernetesNamespaces = backupNamespaces
		docs = append(docs, access)
	}
	for _, plugin := range r.files.admission {
		docs = setAdmissionDocument(docs, plugin)
	}
	return docs
}

// install names the image for upgrades. The new document for it is only for machines without
// Talos. Without this key, an upgrade by Talos 1.14.0 can lose the image's kernel arguments.
func (r *Renderer) install(n estate.Node) *v1alpha1.InstallConfig {
	no, yes := false, true
	return &v1alpha1.InstallConfig{InstallImage: Installer(r.estate.Talos.Of(n)), InstallWipe: &no,
		InstallGrubUseUKICmdline: &yes}
}

func (r *Renderer) shapeNode(doc *k8s.KubeNodeConfigV1Alpha1, n estate.Node) {
	doc.NodeIPConfig.NodeIPValidSubnets = []string{r.estate.NodeRange().String()}
	r.mark(n, &doc.LabelsConfig, &doc.TaintsConfig)
}

func setAdmissionDocument(docs []documents.Document, plugin admissionPlugin) []documents.Document {
	for _, d := range docs {
		if doc, ok := d.(*k8s.KubeAdmissionControlConfigV1Alpha1); ok && doc.Name() == plugin.name {
			doc.PluginConfig = meta.Unstructured{Object: plugin.configuration}
			return docs
		}
	}
	doc := k8s.NewKubeAdmissionControlConfigV1Alpha1()
	doc.MetaName = plugin.name
	doc.PluginConfig = meta.Unstructured{Object: plugin.configuration}
	return append(docs, doc)
}
