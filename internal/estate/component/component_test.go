package component

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// A fault names the field and does not repeat its value.
func TestFaults(t *testing.T) {
	policy := func(m map[string]any) *Fault { return AuditPolicy(with(m, "audit.k8s.io/v1", "Policy")) }
	pods := func(m map[string]any) *Fault {
		return Admission("PodSecurity", with(m, "pod-security.admission.config.k8s.io/v1", "PodSecurityConfiguration"))
	}
	for _, c := range []struct {
		judge      func(map[string]any) *Fault
		text, want string // empty if it is valid
	}{
		{Kubelet, "{maxPods: 110, evictionHard: {memory.available: 5%}, nodeStatusUpdateFrequency: 10s, featureGates: {A: true}}", ""},
		{Kubelet, "maxPods: SECRET", "maxPods has a value of the wrong kind: the kubelet's configuration takes a whole number there"},
		{Kubelet, "maxPdos: 110", "maxPdos is not a field of the kubelet's configuration"},
		{Kubelet, "serializeImagePulls: SECRET", "true or false"},
		{Kubelet, "nodeStatusUpdateFrequency: SECRET", "a duration such as 30s"},
		{Kubelet, "reservedMemory: [{numaNode: 0, limits: {memory: 1Gi}}, {numaNode: 1, limits: {memory: SECRET}}]", "reservedMemory[1].limits.memory has a value of the wrong kind: the kubelet's configuration takes a quantity"},
		{Kubelet, "evictionHard: [SECRET]", "a mapping"},
		{Kubelet, "evictionHard: {memory.available: 5}", "text (put it in quotes)"},
		{Kubelet, "logging: {verbose: 3}", "logging.verbose is not a field"},
		{Kubelet, "resolvConf: SECRET", "resolvConf cannot be set here"},
		{Credentials, "providers: [{names: a}]", "providers[0].names is not a field"},
		{policy, "rules: [{level: Metadata, resources: [{group: '', resources: [secrets]}]}]", ""},
		{policy, "rules: [{level: SECRET}]", `rules[0].level has a value that is not allowed (supported values: "None", "Metadata"`},
		{policy, "rules: [{verbs: [get]}]", "rules[0].level is missing"},
		{policy, "rules: [{level: None, verb: [get]}]", "rules[0].verb is not a field"},
		{policy, "rules: [{level: None}, {level: [SECRET]}]", "rules[1].level has a value of the wrong kind"},
		{policy, "{rules: [{level: None}], omitStages: [SECRET]}", "omitStages[0] has a value that is not allowed (allowed stages are"},
		{policy, "rules: []", "rules is missing or empty"},
		{AuditPolicy, "{apiVersion: v1, kind: Secret, data: {a: SECRET}}", "is not an audit policy"},
		{pods, "{defaults: {enforce: restricted, enforce-version: latest}, exemptions: {namespaces: [kube-system]}}", ""},
		{pods, "defaults: {enforce: SECRET}", "defaults.enforce has a value that is not allowed (must be one of privileged, baseline, restricted"},
		{pods, "defaults: {enforce-version: SECRET}", "defaults.enforce-version has a value that is not allowed"},
		{pods, "defaults: {enfore: baseline}", "defaults.enfore is not a field"},
		{pods, "exemptions: {namespaces: SECRET}", "exemptions.namespaces has a value of the wrong kind"},
		{Scheduler, "profiles: [{schedulerName: default-scheduler, pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated}}}]}]", ""},
		{Scheduler, "parallelism: SECRET", "parallelism has a value of the wrong kind"},
		{Scheduler, "profile: []", "profile is not a field of the scheduler's configuration"},
		{Authorizer, "{timeout: 3s, connectionInfo: {type: InClusterConfig}}", ""},
		{Authorizer, "timeout: SECRET", "timeout has a value of the wrong kind"},
	} {
		var object map[string]any
		if err := yaml.Unmarshal([]byte(c.text), &object); err != nil {
			t.Fatal(err)
		}
		have := ""
		if fault := c.judge(object); fault != nil {
			have = fault.Error()
		}
		if !strings.Contains(have, c.want) || (c.want == "") != (have == "") || strings.Contains(have, "SECRET") {
			t.Errorf("%s: %q, want %q", c.text, have, c.want)
		}
	}
}

func TestDropped(t *testing.T) {
	runs := map[string]any{"maxPods": 110, "shutdownGracePeriod": "30s"}
	for want, asked := range map[string]map[string]any{
		"":             {"maxPods": 110, "serializeImagePulls": false, "evictionHard": map[string]any{}, "podCIDR": nil},
		"maxPods":      {"maxPods": "many"},
		"podPidsLimit": {"maxPods": 110, "podPidsLimit": 100},
	} {
		if have := Dropped(asked, runs); have != want {
			t.Errorf("%v: %q, want %q", asked, have, want)
		}
	}
}

func with(m map[string]any, version, kind string) map[string]any {
	m["apiVersion"], m["kind"] = version, kind
	return m
}
