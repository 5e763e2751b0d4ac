//go:build soak

package chart

import (
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common/util"
	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"bastide/internal/tier"
)

// released loads a chart that its project has released.
func released(t *testing.T, name string) *helm.Chart {
	t.Helper()
	file, _ := tier.Chart(t, name)
	loaded, err := loader.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

// Charts that many use render without a warning.
func TestRealCharts(t *testing.T) {
	for name, c := range map[string]struct {
		values string
		least  int // objects
	}{
		"argo-cd":        {"redisSecretInit: {enabled: false}", 40},
		"cert-manager":   {"crds: {enabled: true}\nstartupapicheck: {enabled: false}", 40},
		"cilium":         {"hubble: {tls: {auto: {method: cronJob}}}", 20},
		"metrics-server": {"tls: {type: metrics-server}", 9},
		"traefik":        {"", 30},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := Render(released(t, name), withValues(t, c.values))
			if err != nil {
				t.Fatal(err)
			}
			if len(got.Objects) < c.least || len(got.Warnings) > 0 {
				t.Errorf("%d objects, want at least %d; warnings %q", len(got.Objects), c.least, got.Warnings)
			}
			t.Logf("%d objects, %d left out", len(got.Objects), len(got.LeftOut))
		})
	}
}

// misspell leaves the last letter of each value's name out. It returns how many it changed.
func misspell(values map[string]any) (out map[string]any, changed int) {
	out = map[string]any{}
	for name, value := range values {
		if below, is := value.(map[string]any); is {
			n := 0
			out[name], n = misspell(below)
			changed += n
		}
		wrong := name[:len(name)-1]
		if _, has := values[wrong]; !has && len(wrong) > 3 && !strings.ContainsAny(name, "./") {
			out[wrong] = true
			changed++
		}
	}
	return out, changed
}

// Values that a chart's documentation shows are no mistakes, even if its values.yaml does not have
// them. Nearly all others are found, at any depth.
func TestMisspeltValuesOfRealCharts(t *testing.T) {
	for name, documented := range map[string]string{
		"argo-cd": `
			configs: {cm: {application.instanceLabelKey: a, exec.enabled: true}, params: {server.insecure: true}, repositories: {mine: {url: a}}}
			server: {ingress: {enabled: true, hostname: a, extraTls: []}, extraArgs: [--insecure], volumeMounts: []}
			redis-ha: {enabled: true}`,
		"cert-manager": `
			resources: {requests: {cpu: 10m}, limits: {memory: 1Gi}}
			prometheus: {servicemonitor: {enabled: true, labels: {release: a}}}
			config: {apiVersion: controller.config.cert-manager.io/v1alpha1, kind: ControllerConfiguration, enableGatewayAPI: true}`,
		"cilium": `
			hubble: {metrics: {enabled: [dns, drop], dashboards: {enabled: true, labelValue: a}}, relay: {enabled: true, nodeSelector: {team: a}}}
			operator: {resources: {limits: {cpu: 1}}, podAnnotations: {team: a}}
			extraConfig: {enable-node-port: "true"}
			bpf: {lbAlgorithmAnnotation: true}
			k8s: {requireIPv4PodCIDR: true}`,
		"metrics-server": `
			args: [--kubelet-insecure-tls]
			podLabels: {team: a}
			tls: {type: existingSecret, existingSecret: {name: a}}
			resources: {limits: {memory: 1Gi}}`,
		"traefik": `
			ports: {web: {port: 8000, exposedPort: 80, redirections: {entryPoint: {to: websecure}}}, mine: {port: 3000, protocol: UDP}, websecure2: {port: 8444}}
			certificatesResolvers: {letsencrypt: {acme: {email: a, storage: /data/acme.json}}}
			service: {spec: {externalTrafficPolicy: Local}, annotations: {team: a}}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := released(t, name)
			if got := misspelt(c, withValues(t, strings.ReplaceAll(documented, "\n\t\t\t", "\n")).Values); len(got) > 0 {
				t.Errorf("false alarms: %q", got)
			}
			defaults, err := util.MergeValues(c, nil)
			if err != nil {
				t.Fatal(err)
			}
			wrong, changed := misspell(defaults)
			if found := len(misspelt(c, wrong)); found < changed*95/100 {
				t.Errorf("%d of %d mistakes are found", found, changed)
			} else {
				t.Logf("%d of %d mistakes are found", found, changed)
			}
		})
	}
}
