package addons

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// harmless are the fields of Kubernetes objects whose values are shown. Annotations are not: they
// can repeat a Secret, and charts put a digest of their Secrets there.
//
//nolint:lll // it has long lines of data
var harmless = mask.Allow(map[string]string{
	"*":                                    "apiVersion kind",
	"*.metadata":                           "name namespace finalizers",
	"*.**.labels|matchLabels|nodeSelector": "*",
	"Secret":                               "type",

	"Pod|Deployment|DaemonSet|StatefulSet|ReplicaSet|Job|CronJob|PersistentVolumeClaim.spec.**": mask.PodFields,
	"Deployment|DaemonSet|StatefulSet|Pod|Job|CronJob.**.tolerations":                           "value",

	"Service|NetworkPolicy|PodDisruptionBudget|HorizontalPodAutoscaler|ResourceQuota|LimitRange|CSIDriver|IngressClass|Namespace.spec.**": "*",
	"CiliumNetworkPolicy|CiliumClusterwideNetworkPolicy|CustomResourceDefinition.spec|specs.**":                                           "*",

	"Role|ClusterRole|RoleBinding|ClusterRoleBinding.rules|roleRef|subjects|aggregationRule.**": "*",
	"ServiceAccount.secrets|imagePullSecrets":                                                   "name",
	"StorageClass|RuntimeClass|PriorityClass":                                                   "provisioner reclaimPolicy volumeBindingMode handler value",
	"StorageClass.parameters":                                                                   "iops type encrypted",

	"Ingress|Gateway|GatewayClass|HTTPRoute|GRPCRoute|TLSRoute|APIService.spec.**": `# name namespace kind group version host hosts hostname
		hostnames path pathType protocol type mode from sectionName secretName ingressClassName gatewayClassName controllerName`,
	"ValidatingWebhookConfiguration|MutatingWebhookConfiguration.webhooks.**": `# name namespace path failurePolicy matchPolicy sideEffects
		admissionReviewVersions apiGroups apiVersions operations resources scope key operator values`,
	"ValidatingAdmissionPolicy|ValidatingAdmissionPolicyBinding|MutatingAdmissionPolicy|MutatingAdmissionPolicyBinding.spec.**": `# name
		policyName validationActions failurePolicy matchPolicy apiGroups apiVersions operations resources scope key operator values`,
	"Application.spec.**": "repoURL path targetRevision chart project server namespace",

	// Cilium's flags. Its chart keeps keys in Secrets.
	ciliumSettings + ".data": "*",
})

const ciliumSettings = "cilium-config"

// rootOf returns the first part of the paths by which the rules in harmless name the fields of an object.
func rootOf(o *kube.Object) []string {
	if o.GetKind() == "ConfigMap" && o.GetName() == ciliumSettings {
		return []string{ciliumSettings}
	}
	return []string{o.GetKind()}
}

// onlyHarmless returns a copy of an object with only its harmless values. It adds the hidden values to found.
func onlyHarmless(o *kube.Object, found *mask.Secrets) *kube.Object {
	fields, _ := rulesOf(o).Value(rootOf(o), o.Object, found).(map[string]any) // a map gives a map
	return &kube.Object{Object: fields}
}

// hasUserValues reports whether the objects of an add-on can contain values that the user wrote.
func hasUserValues(e *estate.Estate, name string) bool {
	return len(e.OwnValues(name)) > 0 || isUsersAddOn(e, name)
}

// secretsOf returns the hidden values of objects, some of which may be nil.
func secretsOf(objects ...*kube.Object) mask.Secrets {
	var found mask.Secrets
	for _, o := range objects {
		if o != nil {
			o = &kube.Object{Object: maps.Clone(o.Object)}
			delete(o.Object, "status") // the cluster wrote it, with names that messages need
			onlyHarmless(o, &found)
			found.Exempt(namesOf(o)...)
		}
	}
	return found
}

// withoutSecrets removes the hidden values of objects from an error of the API server, which quotes what it refuses.
// It changes the error in place.
func withoutSecrets(err error, objects ...*kube.Object) error {
	if told, ok := errors.AsType[*apierrors.StatusError](err); ok {
		found := secretsOf(objects...)
		told.ErrStatus.Message = found.From(told.ErrStatus.Message)
		if details := told.ErrStatus.Details; details != nil {
			for i, cause := range details.Causes {
				details.Causes[i].Message = found.From(cause.Message)
			}
		}
	}
	return err
}

// withoutValues removes a chart's values from the reason of an error. Schemas and templates quote them.
func withoutValues(err error, values map[string]any) error {
	if told, ok := errors.AsType[*outcome.Error](err); ok {
		var found mask.Secrets
		mask.Rules{}.Value([]string{"values"}, values, &found)
		told.Why = found.From(mask.Decoding(told.Why))
	}
	return err
}

// Secrets returns the hidden values in the user's values and in the Secrets of the user's manifests,
// as far as the files can be read. It renders no chart.
func Secrets(e *estate.Estate) mask.Secrets {
	var found mask.Secrets
	for _, values := range e.FileValues {
		mask.Rules{}.Value([]string{"values"}, values, &found)
	}
	for _, c := range e.Addons.Charts {
		for _, file := range c.ValuesFiles {
			text, _ := input.ReadFile(e.Path(file), largestValues)
			if text, err := (input.Options{RepeatedKeys: true, Kubernetes: true}).Plain(input.Whole(text)); err == nil {
				values, _ := loader.LoadValues(bytes.NewReader(text))
				mask.Rules{}.Value([]string{"values"}, values, &found)
			}
		}
	}
	for _, m := range e.Addons.Manifests {
		for _, file := range m.Files {
			text, _ := os.ReadFile(e.Path(file))
			objects, _ := kube.Decode(text)
			found.Join(secretsOf(slices.DeleteFunc(objects, func(o *kube.Object) bool { return o.GetKind() != "Secret" })...))
		}
	}
	return found
}
