package config

import (
	"fmt"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/estate"
	"bastide/internal/estate/component"
)

// programs checks the settings that Talos passes on to Kubernetes's programs as they are.
func (r rules) programs(c *v1alpha1.Config) *breach {
	kubelet := c.MachineConfig.MachineKubelet
	for _, flag := range component.KubeletDenied {
		if _, set := kubelet.KubeletExtraArgs.ToMap()[flag]; set {
			return newBreach("machine.kubelet.extraArgs."+flag, "is set",
				"Talos decides it, and would keep the kubelet's old flags", "remove it")
		}
	}
	checks := []setting{
		{"machine.kubelet.extraConfig", kubelet.KubeletExtraConfig, component.Kubelet},
		{"machine.kubelet.credentialProviderConfig", kubelet.KubeletCredentialProviderConfig, component.Credentials},
	}
	if r.node.Role == estate.RoleControlPlane {
		api := c.ClusterConfig.APIServerConfig
		checks = append(checks, setting{"cluster.apiServer.auditPolicy", api.AuditPolicyConfig, component.AuditPolicy})
		for i, p := range api.AdmissionControlConfig {
			path := fmt.Sprintf("cluster.apiServer.admissionControl[%d]", i)
			if p == nil {
				return newBreach(path, "is empty", "it names no admission plug-in", "remove it")
			}
			if !component.IsAdmissionPlugin(p.PluginName) {
				return newBreach(path+".name", "is not an admission plug-in", "the API server would ignore its configuration",
					"write the name as Kubernetes documents it")
			}
			checks = append(checks, setting{path + ".configuration", p.PluginConfiguration,
				func(o map[string]any) *component.Fault { return component.Admission(p.PluginName, o) }})
		}
		for i, a := range api.AuthorizationConfigConfig {
			if a == nil {
				return newBreach(fmt.Sprintf("cluster.apiServer.authorizationConfig[%d]", i), "is empty",
					"it names no authorizer", "remove it")
			}
			checks = append(checks, setting{fmt.Sprintf("cluster.apiServer.authorizationConfig[%d].webhook", i), a.AuthorizerWebhook,
				component.Authorizer})
		}
		if s := c.ClusterConfig.SchedulerConfig; s != nil {
			checks = append(checks, setting{"cluster.scheduler.config", s.SchedulerConfig, component.Scheduler})
		}
	}
	for _, s := range checks {
		if len(s.value.Object) == 0 {
			continue
		}
		if fault := s.judge(s.value.Object); fault != nil {
			b := newBreach(strings.TrimSuffix(s.path+"."+fault.Path, "."), fault.What, fault.Why, "correct it")
			if fault.Unknown {
				b.kind = unknownField
			}
			return b
		}
	}
	return nil
}

type setting struct {
	path  string
	value meta.Unstructured
	judge func(map[string]any) *component.Fault
}
