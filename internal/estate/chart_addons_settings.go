package estate

import utilversion "k8s.io/apimachinery/pkg/util/version"

// This file has the functions that the rows of ChartAddons name.

func metricsServerSettings(e *Estate) []Setting {
	settings := []Setting{leavingDeadNode("tolerations")}
	if e.Addons.KubeletCertificates.On() {
		return settings
	}
	return append(settings, Set("args", []any{"--kubelet-insecure-tls"},
		"kubelets sign their own certificates; with addons.kubeletCertificates it checks them"))
}

// LeavesDeadNode returns the toleration with which a pod is replaced 30 seconds after its node has become unreachable.
// It leaves the five minutes of a node that reports NotReady alone, because a booting node does that too.
func LeavesDeadNode() map[string]any {
	return map[string]any{
		"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 30,
	}
}

func leavingDeadNode(key string) Setting {
	return Set(key, []any{LeavesDeadNode()}, "the pod leaves a dead node after 30 seconds instead of five minutes")
}

// CertManagerSettings returns the values that bastide gives to the chart of cert-manager.
func CertManagerSettings(e *Estate) []Setting {
	settings := []Setting{
		Set("crds.enabled", true, "the chart leaves its CustomResourceDefinitions out by default"),
		Set("startupapicheck.enabled", false, "it is a Job that only checks the installation, as up does"),
		leavingDeadNode("tolerations"), leavingDeadNode("webhook.tolerations"), leavingDeadNode("cainjector.tolerations"),
	}
	if !e.Edge.Serves() {
		return settings
	}
	return append(settings,
		Set("config.apiVersion", "controller.config.cert-manager.io/v1alpha1",
			"older charts want it with any other key of config"),
		Set("config.kind", "ControllerConfiguration", "for the same reason"),
		Set(CertManagerGatewayKey(e), true, "the challenges of edge.hosts are answered through the Gateway"),
	)
}

// CertManagerGatewayKey is the key of the value that lets cert-manager answer challenges through a Gateway. Version
// 1.21 of the chart renamed it.
func CertManagerGatewayKey(e *Estate) string {
	chart, err := utilversion.ParseGeneric(e.Addons.CertManager.Version)
	if err == nil && chart.Major() == 1 && chart.Minor() < 21 {
		return "config.enableGatewayAPI"
	}
	return "config.gatewayAPI.enabled"
}

// certManagerNeeds names the Gateway API if the edge has hosts, because cert-manager then does not start without it.
func certManagerNeeds(e *Estate) string {
	if e.Edge.Serves() {
		return GatewayName
	}
	return ""
}
