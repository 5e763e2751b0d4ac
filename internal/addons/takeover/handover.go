package takeover

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// beforeBlockAPI matches a storage driver whose volumes belong to Scaleway's Instance API. Only the chart of a later
// version moves them.
var beforeBlockAPI = regexp.MustCompile(`scaleway-csi:v?0\.[12]\.`)

// handOver says how to replace another program. What has to be done while it still runs comes first.
func (a AddOn) handOver(ctx context.Context, api *kube.Client, p program, others []workload) (advice.Advice, error) {
	first := others[0]
	switch a.Name {
	case estate.CiliumName:
		return advice.Say("bastide takes over only a Cilium in kube-system"), nil
	case estate.StorageName:
		if slices.ContainsFunc(first.Spec.Template.Spec.Containers, func(c core.Container) bool {
			return beforeBlockAPI.MatchString(c.Image)
		}) {
			return advice.Say("to replace it, first upgrade it to v0.3 with Scaleway's chart, which migrates its volumes"), nil
		}
	case estate.CloudControllerName:
		have, err := readPrefix(ctx, api, first)
		if api.Hidden(err) {
			return advice.Say("an admin's plan says how to replace it"), nil
		}
		if err != nil || have != a.Estate.Addons.CloudController.Prefix {
			return advice.Sayf("to replace it, first set %s.prefix to %s, which begins the names of its load balancers",
				p.field, strconv.Quote(have)), err
		}
	}

	remove := advice.Kubectl("delete", "--cascade=foreground", "--namespace", first.Namespace)
	for _, w := range others {
		if w.Namespace == first.Namespace {
			remove = remove.With(strings.ToLower(w.ref.Kind) + "/" + w.Name)
		}
	}
	return advice.Sayf("to replace it, stop whatever installs it, and run `%s` just before up; "+
		"volumes and load balancers stay", remove), nil
}

// prefixVariable has the prefix with which a cloud controller names its load balancers.
const prefixVariable = "SCW_CCM_PREFIX"

// readPrefix follows the order of the kubelet: a later source wins, and env wins over envFrom.
func readPrefix(ctx context.Context, api *kube.Client, w workload) (prefix string, _ error) {
	var sources []core.EnvVar
	for _, c := range w.Spec.Template.Spec.Containers {
		for _, from := range c.EnvFrom {
			key, fits := strings.CutPrefix(prefixVariable, from.Prefix)
			switch {
			case fits && from.SecretRef != nil:
				sources = append(sources, core.EnvVar{ValueFrom: &core.EnvVarSource{
					SecretKeyRef: &core.SecretKeySelector{LocalObjectReference: from.SecretRef.LocalObjectReference, Key: key}}})
			case fits && from.ConfigMapRef != nil:
				sources = append(sources, core.EnvVar{ValueFrom: &core.EnvVarSource{ConfigMapKeyRef: &core.ConfigMapKeySelector{
					LocalObjectReference: from.ConfigMapRef.LocalObjectReference, Key: key}}})
			}
		}
		sources = append(sources, slices.DeleteFunc(slices.Clone(c.Env), func(v core.EnvVar) bool {
			return v.Name != prefixVariable
		})...)
	}

	for _, v := range slices.Backward(sources) {
		value, set, err := readVariable(ctx, api, w.Namespace, v)
		if set || (err != nil && !apierrors.IsNotFound(err)) {
			return value, err
		}
	}
	return "", nil
}

func readVariable(ctx context.Context, api *kube.Client, namespace string, v core.EnvVar) (string, bool, error) {
	switch from := v.ValueFrom; {
	case from != nil && from.SecretKeyRef != nil:
		var secret core.Secret
		err := api.Get(ctx, kube.Secrets.In(namespace).Named(from.SecretKeyRef.Name), &secret)
		value, set := secret.Data[from.SecretKeyRef.Key]
		return string(value), set, err
	case from != nil && from.ConfigMapKeyRef != nil:
		var configMap core.ConfigMap
		err := api.Get(ctx, kube.ConfigMaps.In(namespace).Named(from.ConfigMapKeyRef.Name), &configMap)
		value, set := configMap.Data[from.ConfigMapKeyRef.Key]
		return value, set, err
	}
	return v.Value, true, nil
}
