package policies

import (
	"math"
	"strings"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	eviction "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// policy is a ValidatingAdmissionPolicy, and how to see it work. The API server names only the first policy that
// refuses a request, so each attempt has to break this one and no other.
type policy struct {
	name     string
	attempts func(target) []attempt    // nil if another policy refuses all that this one does
	warns    bool                      // it refuses nothing
	scratch  bool                      // it is tried only in the scratch namespace
	sized    bool                      // it is tried only where the file limits the size of objects
	needs    string                    // a kind; it is tried only where the file has such an object
	wanted   func(*estate.Estate) bool // for the policies of other add-ons than tenants
}

// attempt is a request that a tenant must not get through.
type attempt struct {
	what  string
	trial kube.Trial
}

const prefix = "bastide-tenants-"

// all has a row for each policy that confines tenants. Those that make an exception for admins are tried in the scratch
// namespace, because verify gives its guest no rights in a real tenant's.
var all = []policy{
	{name: tenant.PodPolicy, attempts: podAttempts},
	{name: prefix + "priorities", attempts: one("a priority of the system", func(t target) kube.Trial {
		return t.job(func(spec *core.PodSpec) { spec.PriorityClassName = "system-node-critical" })
	})},
	{name: prefix + "deletions", attempts: one("an eviction that takes a year", func(t target) kube.Trial {
		return kube.Trial{URI: kube.Pods.In(t.namespace).Named(trialName) + "/eviction", Object: eviction.Eviction{
			TypeMeta:      meta.TypeMeta{APIVersion: "policy/v1", Kind: "Eviction"},
			ObjectMeta:    trialMeta(),
			DeleteOptions: meta.NewDeleteOptions(year),
		}}
	})},
	{name: prefix + "services", attempts: func(t target) []attempt {
		return []attempt{
			{"a NodePort", t.service(core.ServiceTypeNodePort)},
			{"a load balancer", t.service(core.ServiceTypeLoadBalancer)},
		}
	}},
	{name: prefix + "kinds", attempts: one("an Ingress", func(t target) kube.Trial {
		backend := networking.IngressServiceBackend{Name: trialName, Port: networking.ServiceBackendPort{Number: 80}}
		return kube.Trial{URI: kube.Ingresses.In(t.namespace).Path(), Object: networking.Ingress{
			ObjectMeta: trialMeta(),
			Spec: networking.IngressSpec{IngressClassName: new(trialName),
				DefaultBackend: &networking.IngressBackend{Service: &backend}}}}
	})},
	{name: prefix + "ranges", attempts: one("a NetworkPolicy with a range", func(t target) kube.Trial {
		from := []networking.NetworkPolicyPeer{{IPBlock: &networking.IPBlock{CIDR: "192.0.2.0/24"}}}
		return t.networkPolicy(networking.NetworkPolicyIngressRule{From: from})
	})},
	{name: prefix + "narrowing", warns: true,
		attempts: one("a NetworkPolicy that closes nothing", func(t target) kube.Trial {
			return t.networkPolicy()
		})},
	{name: prefix + "storage", needs: "ResourceQuota",
		attempts: one("a class of storage that the quota lacks", func(t target) kube.Trial {
			return kube.Trial{URI: kube.PersistentVolumeClaims.In(t.namespace).Path(), Object: claim("bastide-verify-unlisted")}
		})},
	{name: prefix + "limits", needs: "LimitRange",
		attempts: one("a workload that requests no CPU", func(t target) kube.Trial {
			labels := map[string]string{"app": trialName}
			template := core.PodTemplateSpec{ObjectMeta: meta.ObjectMeta{Labels: labels}, Spec: t.podSpec()}
			template.Spec.RestartPolicy = core.RestartPolicyAlways
			template.Spec.Containers[0].Resources.Requests[core.ResourceCPU] = resource.MustParse("0")
			return kube.Trial{URI: kube.Deployments.In(t.namespace).Path(), Object: apps.Deployment{
				ObjectMeta: trialMeta(),
				Spec:       apps.DeploymentSpec{Selector: &meta.LabelSelector{MatchLabels: labels}, Template: template}}}
		})},
	{name: tenant.JobsPolicy, needs: "ResourceQuota", attempts: one("a Job that cannot end", func(t target) kube.Trial {
		return t.jobWith(batch.JobSpec{Completions: new(int32(math.MaxInt32))})
	})},
	{name: tenant.EndedPodsPolicy, needs: "ResourceQuota", warns: true,
		attempts: one("a Job with endless retries", func(t target) kube.Trial {
			return t.jobWith(batch.JobSpec{BackoffLimit: new(int32(math.MaxInt32))})
		})},
	{name: tenant.SizePolicy, sized: true, attempts: one("an object that is too large", func(t target) kube.Trial {
		filler := strings.Repeat("x", int(t.estate.Tenants.ObjectSize(t.namespace)))
		return t.job(func(spec *core.PodSpec) { spec.Containers[0].Args = []string{filler} })
	})},

	{name: tenant.CustomKindsPolicy, scratch: true,
		attempts: one("the stand-in for a custom kind", func(t target) kube.Trial {
			standIn := core.ConfigMap{ObjectMeta: meta.ObjectMeta{Name: tenant.CustomKindsPolicy}}
			return kube.Trial{URI: kube.ConfigMaps.In(t.namespace).Path(), Object: standIn, User: guest}
		})},
	{name: prefix + "network-policies", scratch: true,
		attempts: one("a NetworkPolicy for all namespaces", func(t target) kube.Trial {
			return t.networkPolicy(networking.NetworkPolicyIngressRule{})
		})},
	{name: prefix + "namespaces", scratch: true,
		attempts: one("a tenant in a namespace of the system", func(target) kube.Trial {
			return tenantNamespace(estate.SystemPrefix + trialName)
		})},
	{name: tenant.SharedQuotaPolicy, scratch: true,
		attempts: one("a tenant that deletes its limits", func(t target) kube.Trial {
			return kube.Trial{URI: kube.LimitRanges.In(t.namespace).Named(tenant.OwnName), User: guest}
		})},
	{name: tenant.ProvisionerPolicy, scratch: true,
		attempts: one("the stand-in for a provisioner's write", func(t target) kube.Trial {
			return t.configMap(tenant.ProvisionerProbe(t.estate))
		})},
	{name: tenant.QuotaGate, scratch: true,
		attempts: one("the stand-in for a pod without a quota", func(t target) kube.Trial {
			return t.configMap(tenant.QuotaGate)
		})},
	{name: tenant.LimitsGate, scratch: true,
		attempts: one("the stand-in for a pod without limits", func(t target) kube.Trial {
			return t.configMap(tenant.LimitsGate)
		})},
	{name: prefix + "claims", scratch: true, attempts: one("a claim that chooses its volume", func(t target) kube.Trial {
		c := claim(scratchClass)
		c.Spec.VolumeName = trialName
		return kube.Trial{URI: kube.PersistentVolumeClaims.In(t.namespace).Path(), Object: c, User: guest}
	})},
	{name: prefix + "nodes", scratch: true, attempts: one("a tenant that chooses a pod's node", func(t target) kube.Trial {
		binding := core.Binding{ObjectMeta: trialMeta(), Target: core.ObjectReference{Name: trialName}}
		return kube.Trial{URI: kube.Pods.In(t.namespace).Named(trialName) + "/binding", Object: binding, User: guest}
	})},
	{name: prefix + "managed", scratch: true,
		attempts: one("the deletion of an object of bastide", func(t target) kube.Trial {
			return kube.Trial{URI: rolebindingsURI(t.namespace) + "/" + guestBindingName, User: guest}
		})},
	{name: prefix + "bindings", scratch: true,
		attempts: one("a tenant that gives rights to a person", func(t target) kube.Trial {
			return kube.Trial{URI: rolebindingsURI(t.namespace), Object: guestBinding(trialName, "view"), User: guest}
		})},
	{name: prefix + "events", scratch: true, attempts: one("a tenant's event", func(t target) kube.Trial {
		event := core.Event{
			ObjectMeta: trialMeta(), InvolvedObject: core.ObjectReference{Kind: "Pod", Namespace: t.namespace, Name: trialName},
		}
		return kube.Trial{URI: kube.Events.In(t.namespace).Path(), Object: event, User: guest}
	})},
	{name: prefix + "routes", scratch: true,
		attempts: one("a route of a tenant without a host", func(t target) kube.Trial {
			route := httpRoute{TypeMeta: meta.TypeMeta{APIVersion: "gateway.networking.k8s.io/v1", Kind: "HTTPRoute"},
				Metadata: trialMeta()}
			return kube.Trial{URI: kube.HTTPRoutes.In(t.namespace).Path(), Object: route, User: guest}
		})},

	// The policy for kinds refuses all that this one does, so no refusal can be counted on to name it.
	{name: "bastide-edge", scratch: true, wanted: func(e *estate.Estate) bool { return e.Edge.Serves() }},
	{name: "bastide-local-volumes", scratch: true, wanted: (*estate.Estate).HasLocalVolumes,
		attempts: one("a claim for the local volume of a tenant", func(t target) kube.Trial {
			// No other policy judges the claims of this namespace.
			return kube.Trial{
				URI:    kube.PersistentVolumeClaims.In(meta.NamespaceDefault).Path(),
				Object: claim(estate.LocalClass + "." + t.namespace),
			}
		})},
}

func one(what string, trial func(target) kube.Trial) func(target) []attempt {
	return func(t target) []attempt { return []attempt{{what, trial(t)}} }
}

const year = 365 * 24 * 60 * 60

// podAttempts ask for the host in Jobs, because Pod Security would refuse such pods before the policy sees them.
func podAttempts(t target) []attempt {
	return []attempt{
		{"a pod outside the sandbox", t.job(func(spec *core.PodSpec) { spec.RuntimeClassName = new("runc") })},
		{"the host's network", t.job(func(spec *core.PodSpec) { spec.HostNetwork = true })},
		{"the host's processes", t.job(func(spec *core.PodSpec) { spec.HostPID = true })},
		{"the host's files", t.job(func(spec *core.PodSpec) {
			spec.Volumes = []core.Volume{
				{Name: "host", VolumeSource: core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: "/var"}}},
			}
		})},
		{"a host port", t.job(func(spec *core.PodSpec) {
			spec.Containers[0].Ports = []core.ContainerPort{{ContainerPort: 8080, HostPort: 8080}}
		})},
		{"privileges", t.job(func(spec *core.PodSpec) {
			spec.Containers[0].SecurityContext = &core.SecurityContext{Privileged: new(true)}
		})},
		{"a pod that names its node", t.pod(func(spec *core.PodSpec) { spec.NodeName = trialName })},
		{"a grace period of a year",
			t.pod(func(spec *core.PodSpec) { spec.TerminationGracePeriodSeconds = new(int64(year)) })},
		{"an affinity to all namespaces", t.pod(func(spec *core.PodSpec) {
			terms := []core.PodAffinityTerm{{NamespaceSelector: &meta.LabelSelector{}, TopologyKey: core.LabelOSStable}}
			spec.Affinity = &core.Affinity{
				PodAntiAffinity: &core.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: terms},
			}
		})},
	}
}
