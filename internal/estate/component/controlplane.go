package component

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiserver "k8s.io/apiserver/pkg/apis/apiserver/v1"
	auditapi "k8s.io/apiserver/pkg/apis/audit"
	audit "k8s.io/apiserver/pkg/apis/audit/v1"
	auditvalidation "k8s.io/apiserver/pkg/apis/audit/validation"
	scheduler "k8s.io/kube-scheduler/config/v1"
	"k8s.io/pod-security-admission/admission/api/load"
	podsvalidation "k8s.io/pod-security-admission/admission/api/validation"
)

const noStart = "the API server would not start"

// AuditPolicy validates the API server's audit policy.
func AuditPolicy(policy map[string]any) *Fault {
	if policy["apiVersion"] != "audit.k8s.io/v1" || policy["kind"] != "Policy" {
		return &Fault{
			What: "is not an audit policy", Why: "the API server reads a Policy of audit.k8s.io/v1, and would not start",
		}
	}
	read, fault := decode[audit.Policy](policy, "an audit policy", noStart)
	if fault != nil {
		return fault
	}
	var internal auditapi.Policy
	if err := audit.Convert_v1_Policy_To_audit_Policy(read, &internal, nil); err != nil {
		return &Fault{What: "cannot be read", Why: noStart}
	}
	if len(internal.Rules) == 0 {
		return &Fault{Path: "rules", What: "is missing or empty", Why: noStart}
	}
	return validationFault(auditvalidation.ValidatePolicy(&internal), noStart)
}

// Admission validates the configuration of an admission plug-in. Only PodSecurity publishes its
// types.
func Admission(plugin string, config map[string]any) *Fault {
	if plugin != "PodSecurity" {
		return nil
	}
	version, _ := config["apiVersion"].(string)
	if config["kind"] != "PodSecurityConfiguration" || !strings.HasPrefix(version, "pod-security.admission.config.k8s.io/") {
		return &Fault{What: "is not a configuration of PodSecurity",
			Why: "the API server reads a PodSecurityConfiguration of pod-security.admission.config.k8s.io/v1, " +
				"and would not start"}
	}
	read := func(value any) error {
		object := maps.Clone(value.(map[string]any))
		object["apiVersion"], object["kind"] = version, config["kind"]
		raw, err := json.Marshal(object)
		if err != nil {
			return fmt.Errorf("unsupported: %w", err)
		}
		_, err = load.LoadFromData(raw)
		return err
	}
	if path, err := locate(config, read); err != nil {
		return decodeFault(path, err, "a PodSecurityConfiguration", noStart)
	}
	raw, err := json.Marshal(config)
	if err != nil {
		return &Fault{What: "cannot be read", Why: noStart}
	}
	internal, err := load.LoadFromData(raw)
	if err != nil {
		return &Fault{What: "cannot be read", Why: noStart}
	}
	return validationFault(podsvalidation.ValidatePodSecurityConfiguration(internal), noStart)
}

// Authorizer validates the webhook of an authorizer.
func Authorizer(webhook map[string]any) *Fault {
	_, fault := decode[apiserver.WebhookConfiguration](webhook, "an authorizer's webhook", noStart)
	return fault
}

// Scheduler validates the scheduler's configuration.
func Scheduler(config map[string]any) *Fault {
	_, fault := decode[scheduler.KubeSchedulerConfiguration](config, "the scheduler's configuration", "the scheduler would not start")
	return fault
}

// AdmissionPlugins are the plug-ins of kube-apiserver 1.36, from its
// pkg/kubeapiserver/options/plugins.go. The API server ignores a configuration for any other name.
var AdmissionPlugins = strings.Fields(`AlwaysAdmit NamespaceAutoProvision NamespaceLifecycle NamespaceExists LimitPodHardAntiAffinityTopology LimitRanger
	ServiceAccount NodeRestriction TaintNodesByCondition AlwaysPullImages ImagePolicyWebhook PodSecurity PodNodeSelector Priority
	DefaultTolerationSeconds PodTolerationRestriction EventRateLimit ExtendedResourceToleration DefaultStorageClass StorageObjectInUseProtection
	PodGroupProtection OwnerReferencesPermissionEnforcement PersistentVolumeClaimResize RuntimeClass CertificateApproval CertificateSigning
	ClusterTrustBundleAttest CertificateSubjectRestriction DefaultIngressClass DenyServiceExternalIPs PodTopologyLabels PodGroupWorkloadExists
	NodeDeclaredFeatureValidator JobValidation PodResizeValidator MutatingAdmissionPolicy MutatingAdmissionWebhook ValidatingAdmissionPolicy
	ValidatingAdmissionWebhook ResourceQuota AlwaysDeny`)

func IsAdmissionPlugin(name string) bool { return slices.Contains(AdmissionPlugins, name) }
