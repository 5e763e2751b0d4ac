package component

import (
	"maps"
	"reflect"
	"slices"

	talos "github.com/siderolabs/talos/pkg/machinery/kubelet"
	credentials "k8s.io/kubelet/config/v1"
	kubelet "k8s.io/kubelet/config/v1beta1"
)

const notTaken = "Talos would keep the kubelet's old configuration and only log the reason"

// KubeletOwned are the fields that Talos sets itself. It rejects other values, except for the last
// two, which it overwrites.
var KubeletOwned = append(slices.Clone(talos.ProtectedConfigurationFields), "containerRuntimeEndpoint", "staticPodURL")

// KubeletDenied are the kubelet flags that Talos does not let users set.
var KubeletDenied = []string{"bootstrap-kubeconfig", "kubeconfig", "container-runtime", "container-runtime-endpoint", "config", "cert-dir"}

// Dropped returns a field that was set for the kubelet and is missing in the configuration that it
// runs with. It returns "" if there is none.
func Dropped(asked, runs map[string]any) string {
	for _, key := range slices.Sorted(maps.Keys(asked)) {
		value := reflect.ValueOf(asked[key])
		empty := !value.IsValid() || value.IsZero() || (value.Kind() == reflect.Map || value.Kind() == reflect.Slice) && value.Len() == 0
		if _, there := runs[key]; !there && !empty { // a field without a value may be omitted
			return key
		}
	}
	if fault := Kubelet(asked); fault != nil {
		return fault.Path
	}
	return ""
}

// Kubelet validates what Talos merges into the KubeletConfiguration.
func Kubelet(config map[string]any) *Fault {
	for _, key := range slices.Sorted(maps.Keys(config)) {
		if slices.Contains(KubeletOwned, key) {
			return &Fault{Path: key, What: "cannot be set here", Why: "Talos decides it and refuses or ignores another value"}
		}
	}
	_, fault := decode[kubelet.KubeletConfiguration](config, "the kubelet's configuration", notTaken)
	return fault
}

// Credentials validates the configuration of the kubelet's credential providers.
func Credentials(config map[string]any) *Fault {
	_, fault := decode[credentials.CredentialProviderConfig](config, "a CredentialProviderConfig", "the kubelet would not start")
	return fault
}
