package tenant

import (
	"fmt"
	"slices"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"bastide/internal/estate"
)

// PodPolicy is the name of the policies that judge and change pods.
const PodPolicy = prefix + "-pods"

// Mutates says whether the estate's version of Kubernetes has MutatingAdmissionPolicy as v1. If so, admission puts
// a tenant's pods into the sandbox, and they need not ask for it.
func Mutates(e *estate.Estate) bool {
	v, err := version.ParseGeneric(e.Kubernetes.Version)
	return err == nil && v.AtLeast(version.MajorMinor(1, 36))
}

// Tolerations returns the tolerations that a pod needs for the taints of the tenants' pools.
func Tolerations(e *estate.Estate) []core.Toleration {
	var out []core.Toleration
	for _, p := range e.Pools {
		for _, taint := range p.Taints {
			t := core.Toleration{Key: taint.Key, Value: taint.Value, Effect: core.TaintEffect(taint.Effect)}
			if slices.Contains(e.Tenants.Pools, p.Name) && !slices.Contains(out, t) {
				out = append(out, t)
			}
		}
	}
	return out
}

// Placement returns, as YAML, the fields that put a pod into the sandbox and onto the tenants' pools. The pod's
// spec needs them unless admission adds them (see Mutates).
func Placement(e *estate.Estate) string {
	text := fmt.Sprintf(`runtimeClassName: %s, nodeSelector: {%s: "true"}`, e.Tenants.Runtime, estate.TenantNodeLabel)
	var all []string
	for _, t := range Tolerations(e) {
		all = append(all, fmt.Sprintf("{key: %q, value: %q, effect: %s}", t.Key, t.Value, t.Effect))
	}
	if len(all) > 0 {
		text += ", tolerations: [" + strings.Join(all, ", ") + "]"
	}
	return "{" + text + "}"
}

// Outside says why a tenant's pod is not confined. It is empty for one that is.
func Outside(pod core.Pod) string {
	switch s := pod.Spec; {
	case s.HostNetwork || s.HostPID || s.HostIPC:
		return "it shares a namespace of its node"
	case s.RuntimeClassName == nil || (*s.RuntimeClassName != estate.RuntimeGVisor &&
		*s.RuntimeClassName != estate.RuntimeKata):
		return "it runs on its node's own kernel"
	case slices.ContainsFunc(s.Volumes, func(v core.Volume) bool { return v.HostPath != nil }):
		return "it mounts a path of its node"
	case slices.ContainsFunc(slices.Concat(s.InitContainers, s.Containers), asksForHost):
		return "it is privileged, or has a host port"
	case s.NodeSelector[estate.TenantNodeLabel] != "true":
		return "it is not bound to the pools of tenants"
	}
	return ""
}

func asksForHost(c core.Container) bool {
	return (c.SecurityContext != nil && c.SecurityContext.Privileged != nil && *c.SecurityContext.Privileged) ||
		slices.ContainsFunc(c.Ports, func(p core.ContainerPort) bool { return p.HostPort != 0 })
}

// These lists are what the level baseline of Pod Security allows. podGuard enforces them itself, because a tenant
// may be able to change the namespace's label for Pod Security.
var (
	capabilities = []string{"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD",
		"NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP",
		"SETUID", "SYS_CHROOT"}
	sysctls = []string{"kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.ip_local_reserved_ports",
		"net.ipv4.ip_unprivileged_port_start",
		"net.ipv4.ping_group_range", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
		"net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_keepalive_time",
		"net.ipv4.tcp_syncookies"}
	volumeKinds = []string{"configMap", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim",
		"projected", "secret"}
)

// runtimeAnnotations configure the sandbox, containerd or the network.
const runtimeAnnotations = `^dev[.]gvisor[.]|^io[.](katacontainers|containerd|kubernetes[.]cri)|^k8s[.]v1[.]cni[.]cncf[.]io/|` + ciliumAnnotations

// hostChecks refuse the fields with which a pod gets access to its node, or chooses its node.
var hostChecks = []check{
	{`!variables.spec.?hostNetwork.orValue(false) && !variables.spec.?hostPID.orValue(false) && !variables.spec.?hostIPC.orValue(false)`,
		"a tenant's pod shares no namespace with its node; remove hostNetwork, hostPID and hostIPC"},
	{`variables.spec.?volumes.orValue([]).all(v, has(v.` + strings.Join(volumeKinds, ") || has(v.") + `))`,
		"a tenant's pod mounts nothing of its node or network; use only these volumes: " + strings.Join(volumeKinds, ", ")},
	{`variables.containers.all(c, c.?ports.orValue([]).all(p, p.?hostPort.orValue(0) == 0))`,
		"a tenant's pod gets no port of its node; remove hostPort, and use a Service"},
	{`variables.contexts.all(s, !s.?privileged.orValue(false) && !s.?windowsOptions.?hostProcess.orValue(false) && s.?procMount.orValue('Default') == 'Default')`,
		"a tenant's pod has no privileges; remove privileged, hostProcess and procMount"},
	{`variables.contexts.all(s, s.?capabilities.?add.orValue([]).all(name, name in ` + list(capabilities...) + `))`,
		"a tenant's pod adds only these capabilities: " + strings.Join(capabilities, ", ")},
	{`variables.contexts.all(s, !s.?seLinuxOptions.?type.hasValue() && !s.?seLinuxOptions.?user.hasValue() && !s.?seLinuxOptions.?role.hasValue() &&
		[s.?seccompProfile, s.?appArmorProfile].all(profile, profile.?type.orValue('RuntimeDefault') == 'RuntimeDefault'))`,
		"a tenant's pod keeps the runtime's profiles; remove seccompProfile, appArmorProfile and seLinuxOptions, " +
			"or write type: RuntimeDefault"},
	{`variables.spec.?securityContext.?sysctls.orValue([]).all(s, s.name in ` + list(sysctls...) + `)`,
		"a tenant's pod sets only these sysctls: " + strings.Join(sysctls, ", ")},
	{`variables.containers.all(c, [c.?livenessProbe, c.?readinessProbe, c.?startupProbe, c.?lifecycle.?postStart, c.?lifecycle.?preStop].all(call,
		call.?httpGet.?host.orValue('') == '' && call.?tcpSocket.?host.orValue('') == ''))`,
		"the node would call that host for the pod; remove host from probes and hooks"},
	{`!has(variables.spec.resourceClaims) && variables.containers.all(c, c.?resources.?limits.orValue({}).all(name, !name.contains('/')) &&
		c.?resources.?requests.orValue({}).all(name, !name.contains('/')))`,
		"a tenant's pod gets no device of its node; remove resourceClaims, and resources with a domain in their names"},
	{`!has(variables.spec.nodeName) || oldObject != null && request.kind.kind == 'Pod'`,
		"only the scheduler chooses the node of a tenant's pod; remove nodeName"},
}

// placeChecks keeps a tenant's pods in the sandbox and on the tenants' pools. If admission adds these fields to
// pods (see Mutates), the template of a workload may leave them out.
func placeChecks(e *estate.Estate) []check {
	orLater := func(missing string) string {
		if !Mutates(e) {
			return ""
		}
		return " || request.kind.kind != 'Pod' && " + missing
	}
	pool := fmt.Sprintf("variables.spec.?nodeSelector[?%q]", estate.TenantNodeLabel)
	write := "; write this into the pod's spec: " + Placement(e)
	var own []string
	for _, t := range Tolerations(e) {
		own = append(own, t.Key+"="+t.Value)
	}
	return []check{
		{`variables.spec.?runtimeClassName.orValue('') in ` + list(e.TenantRuntimes()...) +
			orLater("!has(variables.spec.runtimeClassName)"),
			"a tenant's pod runs only in " + strings.Join(e.TenantRuntimes(), " or ") + write},
		{pool + `.orValue('') == 'true'` + orLater("!"+pool+".hasValue()"),
			"a tenant's pod runs only on the pools of tenants" + write},
		{`variables.spec.?tolerations.orValue([]).all(t, t.?key.orValue('') in ` + list(core.TaintNodeNotReady,
			core.TaintNodeUnreachable) + ` ||
			t.?operator.orValue('Equal') == 'Equal' && t.?key.orValue('') + '=' + t.?value.orValue('') in ` + list(own...) + `)`,
			"a tenant's pod tolerates only the taints of its pools, by key and value; remove the other tolerations"},
	}
}

// podWrites matches writes to pods and to the workloads that create them. Workloads are included so that the user
// sees the refusal, and not only the controller that creates the pods.
func podWrites() []admission.NamedRuleWithOperations {
	return []admission.NamedRuleWithOperations{writes("", "pods", "replicationcontrollers"),
		writes("apps", "deployments", "replicasets", "statefulsets"), writes("batch", "cronjobs", "jobs")}
}

// podVariables returns the CEL variables by which a policy that matches podWrites reads a pod and the pod template
// of a workload alike.
func podVariables() []admission.Variable {
	template := func(object string) string {
		return strings.ReplaceAll(`request.kind.kind == 'Pod' ? X :
			request.kind.kind == 'CronJob' ? X.spec.jobTemplate.spec.template : X.spec.template`, "X", "dyn("+object+")")
	}
	return []admission.Variable{
		variable("pod", template("object")),
		variable("old", template("oldObject")),
		variable("spec", "variables.pod.spec"),
		variable("same", "oldObject != null && variables.spec == variables.old.spec"),
	}
}

// podGuard checks a tenant's pods and workloads. An object that is older than the namespace's tenant label, or than
// a rule, can still be scaled and deleted, but a change of its pod spec has to pass all checks.
func podGuard(e *estate.Estate) guard {
	g := guard{
		name:      PodPolicy,
		resources: podWrites(),
		variables: append(podVariables(),
			variable("containers", "variables.spec.containers + variables.spec.?initContainers.orValue([])"),
			variable("contexts",
				"(variables.containers + [variables.spec]).filter(c, has(c.securityContext)).map(c, c.securityContext)"),
			variable("annotations", "variables.pod.?metadata.?annotations.orValue({})"),
		),
		checks: []check{
			{noAnnotation("variables.pod", "variables.old", runtimeAnnotations),
				"a tenant does not configure its sandbox or network; remove the annotations of gVisor, Kata, containerd, " +
					"Cilium and CNI"},
			{`variables.annotations.all(key, !key.startsWith('container.apparmor.') || variables.annotations[key] == 'runtime/default' ||
				oldObject != null && variables.old.?metadata.?annotations[?key] == variables.annotations[?key])`,
				"a tenant's pod keeps the runtime's profiles; remove the annotation of AppArmor, " +
					"or give it the value runtime/default"},
		},
	}
	for _, c := range slices.Concat(hostChecks, placeChecks(e), neighbourChecks) {
		g.checks = append(g.checks, check{"variables.same || (" + c.holds + ")", c.message})
	}
	return g
}

// mutation adds to new pods what they leave out of Placement. Kubernetes then adds what the RuntimeClass says.
func mutation(e *estate.Estate) admission.MutatingAdmissionPolicy {
	add := func(path, value string) string {
		return fmt.Sprintf("[JSONPatch{op: 'add', path: %q, value: %s}]", path, value)
	}
	patches := []string{
		"has(object.spec.runtimeClassName) ? [] : " + add("/spec/runtimeClassName", fmt.Sprintf("%q", e.Tenants.Runtime)),
		fmt.Sprintf("!has(object.spec.nodeSelector) ? %s : %q in object.spec.nodeSelector ? [] : %s",
			add("/spec/nodeSelector", fmt.Sprintf("{%q: 'true'}", estate.TenantNodeLabel)), estate.TenantNodeLabel,
			add("/spec/nodeSelector/"+strings.ReplaceAll(estate.TenantNodeLabel, "/", "~1"), "'true'")),
	}
	for _, t := range Tolerations(e) {
		value := fmt.Sprintf("{'key': %q, 'value': %q, 'effect': %q}", t.Key, t.Value, t.Effect)
		patches = append(patches, fmt.Sprintf(`!has(object.spec.tolerations) ? %s :
			object.spec.tolerations.exists(t, t.?key.orValue('') == %q && t.?value.orValue('') == %q && t.?effect.orValue('') == %q) ? [] : %s`,
			add("/spec/tolerations", "["+value+"]"), t.Key, t.Value, t.Effect, add("/spec/tolerations/-", value)))
	}
	newPods := writes("", "pods")
	newPods.Operations, newPods.APIVersions = []admission.OperationType{admission.Create}, []string{"v1"}
	spec := admission.MutatingAdmissionPolicySpec{FailurePolicy: new(admission.Fail),
		ReinvocationPolicy: admission.IfNeededReinvocationPolicy,
		MatchConstraints: &admission.MatchResources{ResourceRules: []admission.NamedRuleWithOperations{newPods},
			NamespaceSelector: hasTenantLabel()}}
	for _, p := range patches {
		spec.Mutations = append(spec.Mutations,
			admission.Mutation{PatchType: admission.PatchTypeJSONPatch, JSONPatch: &admission.JSONPatch{Expression: oneLine(p)}})
	}
	return admission.MutatingAdmissionPolicy{TypeMeta: kindOf("MutatingAdmissionPolicy"),
		ObjectMeta: metav1.ObjectMeta{Name: PodPolicy}, Spec: spec}
}

func mutationBinding(policy string) admission.MutatingAdmissionPolicyBinding {
	return admission.MutatingAdmissionPolicyBinding{TypeMeta: kindOf("MutatingAdmissionPolicyBinding"),
		ObjectMeta: metav1.ObjectMeta{Name: policy},
		Spec:       admission.MutatingAdmissionPolicyBindingSpec{PolicyName: policy}}
}
