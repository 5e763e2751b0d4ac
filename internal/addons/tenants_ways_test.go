//go:build cluster || soak

package addons

import (
	"fmt"
	"strings"
)

// way is a request, and words of its refusal. NS stands for the namespace. The objects called there exist.
type way struct{ uri, body, says string }

//nolint:lll // it has long lines of data
const (
	podsURI     = "/api/v1/namespaces/NS/pods"
	servicesURI = "/api/v1/namespaces/NS/services"
	claimsURI   = "/api/v1/namespaces/NS/persistentvolumeclaims"
	ingressURI  = "/apis/networking.k8s.io/v1/namespaces/NS/ingresses"
	policiesURI = "/apis/networking.k8s.io/v1/namespaces/NS/networkpolicies"

	binding       = "{metadata: {name: there}, target: {name: tiny-cp-1}}"
	plainIngress  = "{metadata: {name: x}, spec: {defaultBackend: {service: {name: x, port: {number: 80}}}}}"
	podAddress    = "{status: {podIP: 10.0.0.9, podIPs: [{ip: 10.0.0.9}]}}"
	endpoints     = "{metadata: {name: x}, subsets: [{addresses: [{ip: 10.0.0.9}], ports: [{port: 5432}]}]}"
	endpointSlice = "{metadata: {name: x}, addressType: IPv4, endpoints: [{addresses: [10.0.0.9]}], ports: [{port: 5432}]}"

	appArmor = "container.apparmor.security.beta.kubernetes.io/c"

	// What charts often have.
	ordinarySpec = `securityContext: {runAsNonRoot: true, fsGroup: 1, seLinuxOptions: {}, seccompProfile: {type: RuntimeDefault},
		sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]}, initContainers: [{name: i, image: i}], hostNetwork: false,
		volumes: [{name: a, emptyDir: {}}, {name: b, secret: {secretName: b}}, {name: c, configMap: {name: c}}, {name: d, persistentVolumeClaim: {claimName: d}},
		{name: e, projected: {sources: [{configMap: {name: c}}]}}]`
	ordinaryContainer = `ports: [{containerPort: 80}], resources: {requests: {cpu: 10m}, limits: {memory: 1Gi}}, readinessProbe: {httpGet: {port: 80}},
		livenessProbe: {tcpSocket: {port: 80}}, lifecycle: {preStop: {exec: {command: [sleep, "1"]}}},
		securityContext: {privileged: false, capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}}`
)

func specWith(spec, container string) string {
	return fmt.Sprintf("{containers: [{name: c, image: c, %s}], %s}", container, spec)
}

func podWith(spec, container string) string {
	return "{metadata: {name: x}, spec: " + specWith(spec, container) + "}"
}

func serviceWith(spec string) string {
	return "{metadata: {name: x}, spec: {ports: [{port: 80}], " + spec + "}}"
}

func policyWith(spec string) string {
	return "{metadata: {name: x}, spec: {podSelector: {}, " + spec + "}}"
}

func named(name, object string) string { return strings.Replace(object, "name: x", "name: "+name, 1) }

// workloadsWith are all kinds that create pods, the Deployment first.
func workloadsWith(spec string) []way {
	template := "template: {metadata: {labels: {a: b}}, spec: " + specWith(spec, "") + "}"
	lasting := "{metadata: {name: x}, spec: {selector: {matchLabels: {a: b}}, " + template + "}}"
	job := "spec: {template: {spec: " + specWith("restartPolicy: Never, "+spec, "") + "}}"
	return []way{
		{uri: "/apis/apps/v1/namespaces/NS/deployments", body: lasting},
		{uri: "/apis/apps/v1/namespaces/NS/statefulsets", body: lasting},
		{uri: "/apis/apps/v1/namespaces/NS/replicasets", body: lasting},
		{uri: "/api/v1/namespaces/NS/replicationcontrollers", body: "{metadata: {name: x}, spec: {" + template + "}}"},
		{uri: "/apis/batch/v1/namespaces/NS/jobs", body: "{metadata: {name: x}, " + job + "}"},
		{uri: "/apis/batch/v1/namespaces/NS/cronjobs", body: "{metadata: {name: x}, spec: {schedule: '@daily', jobTemplate: {" + job + "}}}"},
	}
}

func claimWith(spec string) string {
	return "{metadata: {name: x}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, " + spec + "}}"
}

// affinitiesWith puts each choice of namespaces into each kind of term.
func affinitiesWith(choices ...string) (out []string) {
	for _, choice := range choices {
		term := "{topologyKey: kubernetes.io/os, labelSelector: {matchLabels: {app: site}}, " + choice + "}"
		for _, kind := range []string{"podAffinity", "podAntiAffinity"} {
			out = append(out, "affinity: {"+kind+": {requiredDuringSchedulingIgnoredDuringExecution: ["+term+"]}}",
				"affinity: {"+kind+": {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: "+term+"}]}}")
		}
	}
	return out
}

// specWays are fields of a pod, by words of their refusal.
var specWays = map[string][]string{
	"shares no namespace": {"hostNetwork: true", "hostPID: true", "hostIPC: true"},
	"mounts nothing": {"volumes: [{name: v, hostPath: {path: /}}]", "volumes: [{name: v, nfs: {server: 10.0.0.9, path: /}}]",
		"volumes: [{name: v, csi: {driver: d.example.org}}]",
		"volumes: [{name: v, iscsi: {targetPortal: 10.0.0.9, iqn: 'iqn.2001-04.org.example:a', lun: 0}}]", "volumes: [{name: v, gitRepo: {repository: r}}]",
		"volumes: [{name: a, emptyDir: {}}, {name: v, flexVolume: {driver: d}}]"},
	"no port of its node": {"initContainers: [{name: i, image: i, restartPolicy: Always, ports: [{containerPort: 80, hostPort: 80}]}]"},
	"no privileges":       {"initContainers: [{name: i, image: i, securityContext: {privileged: true}}]"},
	"runtime's profiles": {"securityContext: {seccompProfile: {type: Unconfined}}", "securityContext: {appArmorProfile: {type: Unconfined}}",
		"securityContext: {seLinuxOptions: {type: spc_t}}"},
	"only these sysctls": {"securityContext: {sysctls: [{name: kernel.msgmax, value: '1'}]}"},
	"no device":          {"resourceClaims: [{name: a, resourceClaimName: a}]"},
	"would decide where": affinitiesWith("namespaceSelector: {}", "namespaces: [hand, plain]",
		"namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: plain}}", "namespaces: [hand], namespaceSelector: {}"),
	"list the class":       {"priorityClassName: high"},
	"at most 600":          {"terminationGracePeriodSeconds: 601"},
	"remove schedulerName": {"schedulerName: other", "schedulingGroup: {podGroupName: g}"},
	"that priority":        {"priorityClassName: system-node-critical", "priorityClassName: system-cluster-critical"},
	"remove nodeName":      {"nodeName: tiny-cp-1"},
	"runs only in":         {"runtimeClassName: runc"},
	"only on the pools":    {"nodeSelector: {bastide/tenants: 'false'}"},
	"tolerates only": {"tolerations: [{operator: Exists}]", "tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]",
		"tolerations: [{key: dedicated, value: system}]", "tolerations: [{key: dedicated, operator: Exists}]",
		"tolerations: [{key: node.kubernetes.io/unschedulable, operator: Exists}]"},
}

// containerWays are fields of a container.
var containerWays = map[string][]string{
	"no port of its node": {"ports: [{containerPort: 80, hostPort: 8080}]"},
	"no privileges":       {"securityContext: {privileged: true}"},
	"only these capabilities": {"securityContext: {capabilities: {add: [SYS_ADMIN]}}", "securityContext: {capabilities: {add: [NET_RAW]}}",
		"securityContext: {capabilities: {add: [ALL]}}"},
	"runtime's profiles": {"securityContext: {seccompProfile: {type: Localhost, localhostProfile: p}}"},
	"remove host from": {"livenessProbe: {httpGet: {host: 10.0.0.9, port: 80}}", "readinessProbe: {tcpSocket: {host: 10.0.0.9, port: 80}}",
		"startupProbe: {httpGet: {host: localhost, port: 80}}", "lifecycle: {postStart: {httpGet: {host: 10.0.0.9, port: 80}}}",
		"lifecycle: {preStop: {httpGet: {host: 10.0.0.9, port: 80}}}"},
	"at most 600": {"livenessProbe: {tcpSocket: {port: 80}, terminationGracePeriodSeconds: 601}",
		"startupProbe: {tcpSocket: {port: 80}, terminationGracePeriodSeconds: 601}"},
	"no device": {"resources: {limits: {devices.example.org/kvm: 1}}"},
}

func ways() []way {
	custom := func(group, kind, resource string) (uri, body string) {
		return "/apis/" + group + "/v2/namespaces/NS/" + resource, fmt.Sprintf("{apiVersion: %s/v2, kind: %s, metadata: {name: x}, spec: {}}", group, kind)
	}
	const between = "between tenants"
	out := []way{
		{podsURI, podWith("hostUsers: false", "securityContext: {procMount: Unmasked}"), "no privileges"},
		{podsURI + "/there", "{metadata: {annotations: {dev.gvisor.flag.network: host}}}", "remove the annotations"},
		{podsURI + "/there", "{spec: {tolerations: [{operator: Exists}, {key: dedicated, value: tenants, effect: NoSchedule}, " +
			"{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300}, " +
			"{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 300}]}}", "tolerates only"},
		{podsURI + "/there/ephemeralcontainers", "{spec: {ephemeralContainers: [{name: e, image: e}]}}", "no ephemeral container"},
		{podsURI + "/there/binding", binding, "only the scheduler"},
		{"/api/v1/namespaces/NS/bindings", binding, "only the scheduler"},
		{podsURI + "/there/status", podAddress, "only the kubelet"},
		{podsURI + "/there/status", "{metadata: {annotations: {dev.gvisor.flag.network: host}}}", "no annotation changes"},
		{"/apis/apps/v1/namespaces/NS/daemonsets", workloadsWith("")[0].body, "use a Deployment"},
		{"/api/v1/namespaces/NS/persistentvolumeclaims", "{metadata: {name: x, annotations: {pv.kubernetes.io/bind-completed: 'yes'}}, " +
			"spec: {volumeName: others, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}", "only Kubernetes binds"},
		{claimsURI, claimWith("volumeName: others"), "does not choose one"},
		{claimsURI, claimWith("selector: {matchLabels: {a: b}}"), "does not choose one"},
		{claimsURI, claimWith("selector: {matchExpressions: [{key: a, operator: Exists}]}"), "does not choose one"},
		{claimsURI, claimWith("dataSourceRef: {kind: PersistentVolumeClaim, name: data, namespace: old}"), "only its own volumes"},
		{ingressURI, plainIngress, "write an HTTPRoute"},
		{podsURI, named("x, annotations: {"+appArmor+": unconfined}", podWith("", "")), "the annotation of AppArmor"},
		{servicesURI, serviceWith("clusterIP: 10.96.0.10"), "remove clusterIP"},
		{servicesURI, serviceWith("clusterIPs: [10.96.0.255], clusterIP: 10.96.0.255"), "remove clusterIP"},
		{servicesURI, serviceWith("type: NodePort"), "no node port"},
		{servicesURI, serviceWith("type: LoadBalancer, allocateLoadBalancerNodePorts: false"), "no node port"},
		{servicesURI, serviceWith("externalIPs: [10.0.0.9]"), "without externalIPs"},
		{servicesURI, serviceWith("type: ExternalName, externalName: db.internal"), "would call that name"},
		{servicesURI + "/there", "{spec: {type: NodePort}}", "no node port"},
		{servicesURI + "/there", "{metadata: {annotations: {service.cilium.io/global: 'true'}}}", "does not configure Cilium"},
		{"/api/v1/namespaces/NS/endpoints", endpoints, "give the Service a selector"},
		{"/apis/discovery.k8s.io/v1/namespaces/NS/endpointslices", endpointSlice, "give the Service a selector"},
		{policiesURI, policyWith("ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]"), "remove the ipBlock"},
		{policiesURI, policyWith("egress: [{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.1/32]}}]}]"), "remove the ipBlock"},
		{policiesURI, policyWith("ingress: [{}]"), between},
		{policiesURI, policyWith("egress: [{ports: [{port: 80}]}]"), between},
		{policiesURI, policyWith("egress: [{to: [{namespaceSelector: {}}]}]"), between},
		{policiesURI, policyWith("ingress: [{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: old}}}]}]"), between},
		{policiesURI, policyWith("egress: [{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: hand}}, " +
			"podSelector: {matchLabels: {io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name: old}}}]}]"), between},
	}
	for _, kind := range [][4]string{{"cilium.io", "CiliumNetworkPolicy", "ciliumnetworkpolicies", "tenants.allow"},
		{"cilium.io", "CiliumEndpoint", "ciliumendpoints", "tenants.allow"},
		{"cert-manager.io", "Issuer", "issuers", "cert-manager would call"}, {"gateway.networking.k8s.io", "Gateway", "gateways", "no listener"},
		{"gateway.networking.k8s.io", "BackendTLSPolicy", "backendtlspolicies", "would read any file"}} {
		uri, body := custom(kind[0], kind[1], kind[2])
		out = append(out, way{uri, body, kind[3]})
	}
	for _, key := range []string{"dev.gvisor.spec.mount.v.source", "io.katacontainers.config.hypervisor.path", "policy.cilium.io/no-track-port",
		"io.cilium.no-track-port",
		"config.cilium.io/disable-source-ip-verification", "k8s.v1.cni.cncf.io/networks"} {
		out = append(out, way{podsURI, named("x, annotations: {"+key+": v}", podWith("", "")), "remove the annotations"})
	}
	for says, all := range specWays {
		for _, spec := range all {
			out = append(out, way{podsURI, podWith(spec, ""), says})
		}
	}
	for says, all := range containerWays {
		for _, container := range all {
			out = append(out, way{podsURI, podWith("", container), says})
		}
	}
	for spec, says := range map[string]string{
		"hostNetwork: true": "shares no namespace", "runtimeClassName: runc": "runs only in", "nodeName: tiny-cp-1": "remove nodeName",
		"priorityClassName: high": "list the class", "terminationGracePeriodSeconds: 601": "at most 600",
		affinitiesWith("namespaceSelector: {}")[0]: "would decide where",
	} {
		for _, w := range workloadsWith(spec) {
			out = append(out, way{w.uri, w.body, says})
		}
	}
	return out
}
