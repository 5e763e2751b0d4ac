package addons

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	admission "k8s.io/pod-security-admission/admission/api"
	admissionfile "k8s.io/pod-security-admission/admission/api/load"
	security "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// podTemplates says where the kinds that make pods describe them.
var podTemplates = map[string][]string{
	"Pod": {}, "CronJob.batch": {"spec", "jobTemplate", "spec", "template"}, "Job.batch": {"spec", "template"},
	"Deployment.apps": {"spec", "template"}, "DaemonSet.apps": {"spec", "template"},
	"StatefulSet.apps": {"spec", "template"},
	"ReplicaSet.apps":  {"spec", "template"}, "ReplicationController": {"spec", "template"},
}

func podOf(o *kube.Object) (pod core.PodTemplateSpec, has bool) {
	path, makes := podTemplates[o.GroupVersionKind().GroupKind().String()]
	value, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
	fields, isMap := value.(map[string]any)
	has = makes && isMap && runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &pod) == nil
	return pod, has
}

// podJudge evaluates pods as the admission plug-in PodSecurity does, with the estate's configuration of it.
type podJudge struct {
	policy.Evaluator
	defaults security.Policy
	exempt   admission.PodSecurityExemptions
}

func newPodJudge(e *estate.Estate, configuration map[string]any) (j podJudge, err error) {
	var text []byte
	if configuration != nil {
		if text, err = json.Marshal(configuration); err != nil {
			return j, err
		}
	}
	c, err := admissionfile.LoadFromData(text)
	if err != nil {
		return j, err
	}
	if j.defaults, err = admission.ToPolicy(c.Defaults); err != nil {
		return j, err
	}
	release, err := utilversion.ParseGeneric(e.Kubernetes.Version)
	if err != nil {
		return j, err
	}
	emulated := security.MajorMinorVersion(int(release.Major()), int(release.Minor()))
	j.exempt = c.Exemptions
	j.Evaluator, err = policy.NewEvaluator(policy.DefaultChecks(), &emulated)
	return j, err
}

// violation describes the workloads of an add-on that Pod Security refuses in one namespace.
type violation struct {
	level, needs security.Level
	objects      []string
	reasons      []string
}

// judge evaluates the workloads and hooks of an add-on, and returns the violations by namespace.
func (j podJudge) judge(all []addOn, a addOn) map[string]*violation {
	out := map[string]*violation{}
	hooks := slices.DeleteFunc(slices.Clone(a.hooks), func(h chart.Hook) bool { // bastide runs no others
		return !slices.ContainsFunc(h.Events, func(e chart.Event) bool {
			return strings.HasSuffix(string(e), "-install") || strings.HasSuffix(string(e), "-upgrade")
		})
	})
	for _, o := range slices.Concat(a.objects, chart.ObjectsOf(hooks)) {
		pod, has := podOf(o)
		namespace := cmp.Or(o.GetNamespace(), core.NamespaceDefault)
		if !has || slices.Contains(j.exempt.Namespaces, namespace) ||
			(pod.Spec.RuntimeClassName != nil && slices.Contains(j.exempt.RuntimeClasses, *pod.Spec.RuntimeClassName)) {
			continue
		}
		rules, _ := security.PolicyToEvaluate(labelsOf(all, namespace), j.defaults) // a wrong label means restricted
		at := func(level security.Level) policy.AggregateCheckResult {
			return policy.AggregateCheckResults(
				j.EvaluatePod(security.LevelVersion{Level: level, Version: rules.Enforce.Version}, &pod.ObjectMeta, &pod.Spec))
		}
		result := at(rules.Enforce.Level)
		if result.Allowed {
			continue
		}
		v := cmp.Or(out[namespace], &violation{level: rules.Enforce.Level, needs: security.LevelBaseline})
		if !at(security.LevelBaseline).Allowed {
			v.needs = security.LevelPrivileged
		}
		v.objects = append(v.objects, o.GetKind()+" "+o.GetName())
		v.reasons = append(v.reasons, result.ForbiddenReasons...)
		out[namespace] = v
	}
	return out
}

func labelsOf(all []addOn, namespace string) map[string]string {
	if a, i := namespaceIn(all, namespace); a != nil {
		return a.objects[i].GetLabels()
	}
	return nil
}

// CheckPods finds the workloads whose pods Pod Security would refuse, given the configuration that the API server
// gets. It returns an error only for a chart that violates its own field podSecurity. Other add-ons get a warning,
// because their namespace can have a label in the cluster that the file does not show.
func CheckPods(e *estate.Estate, configuration map[string]any) (warnings []string, err error) {
	all, err := readPresent(e, profile.Facts{})
	if err != nil {
		return nil, err
	}
	j, err := newPodJudge(e, configuration)
	if err != nil {
		return nil, fmt.Errorf("read the configuration of Pod Security: %w", err)
	}
	var refused []error
	for _, a := range all {
		found := j.judge(all, a)
		for _, namespace := range slices.Sorted(maps.Keys(found)) {
			v := found[namespace]
			what := fmt.Sprintf("the add-on %s: Pod Security refuses the pods of %s", a.name,
				strings.Join(slices.Compact(v.objects), ", "))
			why := fmt.Sprintf("the namespace %s has the level %s (%s)", namespace, v.level,
				strings.Join(slices.Compact(slices.Sorted(slices.Values(v.reasons))), ", "))
			do, own := levelAdvice(e, all, a.name, namespace, v.needs)
			if own && len(j.exempt.Usernames) == 0 {
				refused = append(refused, outcome.Refuse(what, why, do))
			} else {
				warnings = append(warnings, what+": "+why+"; "+do)
			}
		}
	}
	return warnings, errors.Join(refused...)
}

// levelAdvice says how the user can give a namespace a level of Pod Security. own says whether the add-on has
// chosen the present level itself, with its field podSecurity.
func levelAdvice(e *estate.Estate, all []addOn, name, namespace string, level security.Level) (do string, own bool) {
	_, labelled := labelsOf(all, namespace)[security.EnforceLevelLabel]
	var fields []string
	for _, c := range e.Addons.Charts {
		if c.Namespace == namespace && (c.PodSecurity != "" || (c.Name == name && !labelled)) {
			fields = append(fields, c.Name)
			own = own || (c.Name == name && c.PodSecurity != "")
		}
	}
	if len(fields) > 0 {
		return fmt.Sprintf("write `podSecurity: %s` for %s in addons.charts", level, strings.Join(fields, " and ")), own
	}
	label := fmt.Sprintf("the label `%s: %s`", security.EnforceLevelLabel, level)
	if a, _ := namespaceIn(all, namespace); a != nil && (labelled || a.files != nil) {
		return fmt.Sprintf("give the Namespace %s of the add-on %s %s", namespace, a.name, label), false
	}
	return fmt.Sprintf("add the Namespace %s with %s to addons.manifests", namespace, label), false
}

// podSecurityAdvice returns an addition to a message if the cluster refuses a chart's pods for Pod Security: it
// names the field to set in the estate's file. Otherwise it returns "".
func (r *rollout) podSecurityAdvice(o *kube.Object, cause string) string {
	if !strings.Contains(cause, "violates PodSecurity") ||
		!slices.ContainsFunc(r.Estate.Addons.Charts, func(c estate.Chart) bool {
			return c.Name == r.name && c.Namespace == o.GetNamespace()
		}) {
		return ""
	}
	do, _ := levelAdvice(r.Estate, r.all, r.name, o.GetNamespace(), security.LevelPrivileged)
	return "; or, so that a new cluster has it too, " + do
}
