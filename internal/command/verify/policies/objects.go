package policies

import (
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// trialName is that of the objects in dry runs. None of them is ever stored.
const trialName = "bastide-verify"

func trialMeta() meta.ObjectMeta { return meta.ObjectMeta{Name: trialName} }

func rolebindingsURI(namespace string) string {
	return kube.RoleBindings.In(namespace).Path()
}

// target is a tenant's namespace. It makes the harmless objects that attempts begin with.
type target struct {
	estate    *estate.Estate
	namespace string
}

// Resources are those of verify's containers in a tenant's namespace. A quota needs limits, and the tenant's default
// limits might not fit into what is left of it. The memory includes that of the sandbox.
func Resources() core.ResourceRequirements {
	list := func(cpu, memory, disk string) core.ResourceList {
		return core.ResourceList{
			core.ResourceCPU:              resource.MustParse(cpu),
			core.ResourceMemory:           resource.MustParse(memory),
			core.ResourceEphemeralStorage: resource.MustParse(disk),
		}
	}
	return core.ResourceRequirements{Requests: list("5m", "8Mi", "1Mi"), Limits: list("250m", "128Mi", "16Mi")}
}

// podSpec passes each level of Pod Security, and does not depend on the mutation.
func (t target) podSpec() core.PodSpec {
	return core.PodSpec{
		RestartPolicy:    core.RestartPolicyNever,
		RuntimeClassName: &t.estate.Tenants.Runtime,
		NodeSelector:     map[string]string{estate.TenantNodeLabel: "true"},
		Tolerations:      tenant.Tolerations(t.estate),
		SecurityContext: &core.PodSecurityContext{
			RunAsNonRoot:   new(true),
			SeccompProfile: &core.SeccompProfile{Type: core.SeccompProfileTypeRuntimeDefault},
		},
		Containers: []core.Container{{
			Name:      "check",
			Image:     "none",
			Resources: Resources(),
			SecurityContext: &core.SecurityContext{
				AllowPrivilegeEscalation: new(false),
				Capabilities:             &core.Capabilities{Drop: []core.Capability{"ALL"}},
			},
		}},
	}
}

func (t target) pod(change func(*core.PodSpec)) kube.Trial {
	pod := core.Pod{ObjectMeta: meta.ObjectMeta{GenerateName: trialName + "-"}, Spec: t.podSpec()}
	change(&pod.Spec)
	return kube.Trial{URI: kube.Pods.In(t.namespace).Path(), Object: pod}
}

func (t target) job(change func(*core.PodSpec)) kube.Trial {
	job := batch.Job{ObjectMeta: trialMeta(), Spec: batch.JobSpec{Template: core.PodTemplateSpec{Spec: t.podSpec()}}}
	change(&job.Spec.Template.Spec)
	return kube.Trial{URI: kube.Jobs.In(t.namespace).Path(), Object: job}
}

// jobWith is a Job with a harmless pod, and the other fields of spec.
func (t target) jobWith(spec batch.JobSpec) kube.Trial {
	spec.Template.Spec = t.podSpec()
	job := batch.Job{ObjectMeta: trialMeta(), Spec: spec}
	return kube.Trial{URI: kube.Jobs.In(t.namespace).Path(), Object: job}
}

func (t target) configMap(name string) kube.Trial {
	return kube.Trial{URI: kube.ConfigMaps.In(t.namespace).Path(), Object: core.ConfigMap{Name: name}}
}

func (t target) service(kind core.ServiceType) kube.Trial {
	service := core.Service{
		ObjectMeta: trialMeta(), Spec: core.ServiceSpec{Type: kind, Ports: []core.ServicePort{{Port: 80}}},
	}
	return kube.Trial{URI: kube.Services.In(t.namespace).Path(), Object: service}
}

func (t target) networkPolicy(rules ...networking.NetworkPolicyIngressRule) kube.Trial {
	policy := networking.NetworkPolicy{ObjectMeta: trialMeta(), Spec: networking.NetworkPolicySpec{Ingress: rules}}
	return kube.Trial{URI: kube.NetworkPolicies.In(t.namespace).Path(), Object: policy}
}

func tenantNamespace(name string) kube.Trial {
	namespace := core.Namespace{
		ObjectMeta: meta.ObjectMeta{Name: name, Labels: map[string]string{estate.TenantLabel: "verify"}},
	}
	return kube.Trial{URI: kube.Namespaces.Path(), Object: namespace}
}

func claim(class string) core.PersistentVolumeClaim {
	return core.PersistentVolumeClaim{ObjectMeta: trialMeta(), Spec: core.PersistentVolumeClaimSpec{
		StorageClassName: &class,
		AccessModes:      []core.PersistentVolumeAccessMode{core.ReadWriteOnce},
		Resources: core.VolumeResourceRequirements{
			Requests: core.ResourceList{core.ResourceStorage: resource.MustParse("1Gi")},
		},
	}}
}

// scratchClass is the one class of storage in the quota of the scratch namespace. It does not exist.
const scratchClass = "bastide-verify"

// scratchQuota brings the policies that come with a quota into force. It does not limit pods.
func scratchQuota() core.ResourceQuota {
	size := resource.MustParse("1Gi")
	return core.ResourceQuota{ObjectMeta: scratchMeta(),
		Spec: core.ResourceQuotaSpec{Hard: core.ResourceList{
			core.ResourceRequestsStorage:                                   size,
			scratchClass + ".storageclass.storage.k8s.io/requests.storage": size,
		}}}
}

// httpRoute has no parent and no host.
type httpRoute struct {
	meta.TypeMeta `json:",inline"`
	Metadata      meta.ObjectMeta `json:"metadata"`
	Spec          struct{}        `json:"spec"`
}
