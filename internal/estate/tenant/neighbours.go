package tenant

import (
	"fmt"
	"slices"

	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
)

// MaxGraceSeconds is the longest time that a tenant's pod gets to end. Drains wait for it, and so does a pod with a
// higher priority that needs its place.
const MaxGraceSeconds = 600

// neighbourChecks refuse the fields with which a pod acts on the pods of other namespaces, or on the upkeep of its
// node.
var neighbourChecks = []check{
	// The scheduler applies a running pod's terms to each new pod that they select, on all nodes of the topology.
	{fmt.Sprintf(`[variables.spec.?affinity.?podAffinity, variables.spec.?affinity.?podAntiAffinity].all(rules,
		(rules.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]) +
			rules.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(weighted, weighted.podAffinityTerm)).all(term,
		term.?namespaces.orValue([]).all(name, name == request.namespace) &&
		(!has(term.namespaceSelector) || term.namespaceSelector.?matchLabels[?%q].orValue('') == request.namespace)))`,
		nameLabel),
		"this affinity would decide where the pods of other namespaces run; " +
			"remove namespaces and namespaceSelector from its terms, which then apply to your own namespace"},
	// Kubernetes itself refuses a sleep in a hook that is longer than the pod's grace period.
	{fmt.Sprintf(`variables.spec.?terminationGracePeriodSeconds.orValue(0) <= %d && variables.containers.all(c,
		[c.?livenessProbe, c.?startupProbe].all(probe, probe.?terminationGracePeriodSeconds.orValue(0) <= %[1]d))`,
		MaxGraceSeconds),
		fmt.Sprintf("the upkeep of its node waits for a pod to end; "+
			"set terminationGracePeriodSeconds to at most %d, in the pod and in its probes", MaxGraceSeconds)},
	{fmt.Sprintf(`variables.spec.?schedulerName.orValue('') in ['', %q] &&
		!has(variables.spec.schedulingGroup) && !has(variables.spec.workloadRef)`, core.DefaultSchedulerName),
		"another scheduler, or a group of pods, has its own rules for evicting other pods; " +
			"remove schedulerName, schedulingGroup and workloadRef"},
	{`!has(variables.spec.evictionResponders)`,
		"a responder could hold back the eviction of the pod; remove evictionResponders"},
}

// priorityGuard refuses the PriorityClasses that the file does not list, because a pod evicts those with lower ones.
// Kubernetes writes the cluster's default class into each pod that names none, so that class has to pass. Only the
// class itself says that it is the default, which is why this policy runs once for each class.
func priorityGuard(e *estate.Estate) guard {
	return guard{
		name:      prefix + "-priorities",
		resources: podWrites(),
		forEach:   &admission.ParamKind{APIVersion: "scheduling.k8s.io/v1", Kind: "PriorityClass"},
		variables: podVariables(),
		checks: []check{{
			`variables.spec.?priorityClassName.orValue('') != params.metadata.name || params.?globalDefault.orValue(false) ||
			params.metadata.name in ` + list(e.Tenants.PriorityClasses...) + ` || variables.same`,
			"with that priority a tenant's pod could evict others; " +
				"remove priorityClassName, or list the class in tenants.priorityClasses of the estate's file"}},
	}
}

// deletionGuard limits the grace period of a deletion or an eviction, which overrides that of the pod. If a request
// names none, Kubernetes fills in the pod's own before admission. That value always passes, so that a pod from
// before the limit can be deleted.
func deletionGuard() guard {
	deletes := writes("", "pods")
	deletes.Operations = []admission.OperationType{admission.Delete}
	return guard{
		name:      prefix + "-deletions",
		resources: []admission.NamedRuleWithOperations{deletes, writes("", "pods/eviction")},
		variables: []admission.Variable{variable("grace", `request.operation == 'DELETE' ?
			request.?options.?gracePeriodSeconds.orValue(0) : dyn(object).?deleteOptions.?gracePeriodSeconds.orValue(0)`)},
		checks: []check{{
			fmt.Sprintf(`variables.grace <= %d ||
				oldObject != null && variables.grace == dyn(oldObject).spec.?terminationGracePeriodSeconds.orValue(0)`,
				MaxGraceSeconds),
			fmt.Sprintf("the upkeep of its node waits for a pod to end; give a grace period of at most %d seconds",
				MaxGraceSeconds)}},
	}
}

// Harm is a setting with which a tenant's pod affects other pods or the upkeep of its node.
type Harm struct {
	Why    string
	Change string // to its manifest, after which admission accepts it
}

// Harms lists what admission would refuse in a pod for the sake of others. defaultClass is the cluster's default
// PriorityClass, if it has one.
func Harms(e *estate.Estate, pod core.Pod, defaultClass string) []Harm {
	var out []Harm
	spec := pod.Spec
	if slices.ContainsFunc(affinityTerms(spec.Affinity), func(t core.PodAffinityTerm) bool {
		return selectsOutside(t, pod.Namespace)
	}) {
		out = append(out, Harm{"its affinity decides where the pods of other namespaces run",
			"remove namespaces and namespaceSelector from its affinity"})
	}
	class := spec.PriorityClassName
	if class != "" && class != defaultClass && !slices.Contains(e.Tenants.PriorityClasses, class) {
		out = append(out, Harm{"tenants.priorityClasses does not list its priority " + class, "remove priorityClassName"})
	}
	if longest := longestGrace(spec); longest > MaxGraceSeconds {
		out = append(out, Harm{fmt.Sprintf("it may take %d seconds to end", longest),
			fmt.Sprintf("set terminationGracePeriodSeconds to at most %d", MaxGraceSeconds)})
	}
	if (spec.SchedulerName != "" && spec.SchedulerName != core.DefaultSchedulerName) || spec.SchedulingGroup != nil {
		out = append(out, Harm{"it has its own rules for scheduling", "remove schedulerName and schedulingGroup"})
	}
	if len(spec.EvictionResponders) > 0 {
		out = append(out, Harm{"it can hold back its eviction", "remove evictionResponders"})
	}
	return out
}

// affinityTerms are all terms about other pods, required and preferred.
func affinityTerms(a *core.Affinity) []core.PodAffinityTerm {
	if a == nil {
		return nil
	}
	var terms []core.PodAffinityTerm
	for _, rules := range []*core.PodAffinity{a.PodAffinity, (*core.PodAffinity)(a.PodAntiAffinity)} {
		if rules == nil {
			continue
		}
		terms = append(terms, rules.RequiredDuringSchedulingIgnoredDuringExecution...)
		for _, weighted := range rules.PreferredDuringSchedulingIgnoredDuringExecution {
			terms = append(terms, weighted.PodAffinityTerm)
		}
	}
	return terms
}

// selectsOutside says whether a term can select pods outside a namespace.
func selectsOutside(term core.PodAffinityTerm, namespace string) bool {
	if slices.ContainsFunc(term.Namespaces, func(name string) bool { return name != namespace }) {
		return true
	}
	return term.NamespaceSelector != nil && term.NamespaceSelector.MatchLabels[nameLabel] != namespace
}

func longestGrace(spec core.PodSpec) int64 {
	var longest int64
	count := func(seconds *int64) {
		if seconds != nil {
			longest = max(longest, *seconds)
		}
	}
	count(spec.TerminationGracePeriodSeconds)
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, probe := range []*core.Probe{c.LivenessProbe, c.StartupProbe} {
			if probe != nil {
				count(probe.TerminationGracePeriodSeconds)
			}
		}
	}
	return longest
}
