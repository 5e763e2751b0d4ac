//go:build soak

package addons

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/sim/program"
)

// advised is a refusal of a chart, and the values with which a user follows its advice.
type advised struct{ refusal, values string }

// applicationCharts are public charts, each with the refusals that it meets one after the other.
var applicationCharts = []struct {
	name  string
	steps []advised
}{
	{"alertmanager", nil},
	{"memcached", nil},
	{"nats", nil},
	{"nginx", []advised{{"write type: ClusterIP", "service.type=ClusterIP"}}},
	{"podinfo", nil},
	{"postgresql", nil},
	{"prometheus", []advised{{`"clusterroles"`, "rbac.create=false,kube-state-metrics.enabled=false"},
		{"a tenant does not choose nodes", "prometheus-node-exporter.enabled=false"}}},
	{"rabbitmq", nil},
	{"redis", []advised{{"lower their size or the replicas", "replica.replicaCount=1"}}},
	{"vaultwarden", nil},
	{"wordpress", []advised{{"write type: ClusterIP", "service.type=ClusterIP"}}},
}

// Each chart is installed by Helm, as a member of a tenant that has the quota of init, until all its pods exist.
// BASTIDE_TEST_TENANT_CHARTS names a folder with these charts, unpacked and with their dependencies.
func TestPublicChartsAsATenant(t *testing.T) {
	folder := os.Getenv("BASTIDE_TEST_TENANT_CHARTS")
	if folder == "" {
		t.Skip("it needs a folder of charts in BASTIDE_TEST_TENANT_CHARTS")
	}
	c := startQuotaCluster(t, "deployment", "replicaset", "statefulset")
	const group = "installers"
	for _, chart := range applicationCharts {
		c.estate.Tenants.Namespaces = append(c.estate.Tenants.Namespaces, estate.Tenant{Name: chart.name, Groups: []string{group}})
	}
	c.upTenants()
	c.settle()
	member := c.serve(c.transportOf(group))
	for _, chart := range applicationCharts {
		t.Run(chart.name, func(t *testing.T) {
			c.t = t
			c.until(func() bool { return c.reads(group, chart.name) })
			args := []string{"upgrade", "--install", chart.name, filepath.Join(folder, chart.name), "--namespace", chart.name, "--kube-apiserver", member}
			for _, step := range chart.steps {
				refusal := c.install(chart.name, args)
				t.Log(refusal)
				c.says(refusal, step.refusal)
				args = append(args, "--set", step.values)
			}
			if refusal := c.install(chart.name, args); refusal != "" {
				t.Error(refusal)
			}
		})
	}
}

// install runs Helm, and waits for the pods. It returns why Helm failed, or why a controller could not create a pod or a claim.
func (c quotaCluster) install(namespace string, args []string) (refusal string) {
	ctx := c.t.Context()
	helm := exec.CommandContext(ctx, program.Need(c.t, "helm"), args...)
	helm.Env = []string{"HOME=" + c.t.TempDir()}
	if out, err := helm.CombinedOutput(); err != nil {
		return fmt.Sprintf("%v: %s", err, out)
	}
	c.until(func() bool {
		failed := must(c.api.List[core.Event](ctx, kube.In(namespace), kube.WithFields("reason=FailedCreate")))(c.t)
		if i := slices.IndexFunc(failed, func(e core.Event) bool { return strings.Contains(e.Message, "is forbidden") }); i >= 0 {
			refusal = failed[i].Message
			return true
		}
		return c.allPodsExist(namespace)
	})
	return refusal
}

// allPodsExist also plays the kubelet, because a StatefulSet creates each pod only when the one before it is ready.
func (c quotaCluster) allPodsExist(namespace string) bool {
	ctx := c.t.Context()
	pods := "/api/v1/namespaces/" + namespace + "/pods"
	for _, p := range must(c.api.List[core.Pod](ctx, kube.In(namespace)))(c.t) {
		if p.Status.Phase == core.PodPending {
			c.send("", http.MethodPatch, pods+"/"+p.Name+"/status", "{status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}}")
		}
	}
	var wanted, ready int32
	for _, d := range must(c.api.List[apps.Deployment](ctx, kube.In(namespace)))(c.t) {
		wanted += *d.Spec.Replicas
		ready += min(*d.Spec.Replicas, d.Status.ReadyReplicas)
	}
	for _, s := range must(c.api.List[apps.StatefulSet](ctx, kube.In(namespace)))(c.t) {
		wanted += *s.Spec.Replicas
		ready += min(*s.Spec.Replicas, s.Status.ReadyReplicas)
	}
	if wanted == 0 {
		c.t.Fatal("the chart has no pods")
	}
	return ready == wanted
}
