//go:build linux && soak

package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// scrapeJobs are the jobs of testdata/prometheus.yaml, each with a metric that identifies its program.
var scrapeJobs = []struct {
	name, metric string
	needsPatch   bool
}{
	{"apiserver", "apiserver_request_total", false},
	{"kubelet", "kubelet_running_pods", false},
	{"etcd", "etcd_server_has_leader", true},
	{"scheduler", `leader_election_master_status{name="kube-scheduler"}`, true},
	{"controller-manager", `leader_election_master_status{name="kube-controller-manager"}`, true},
}

// A Prometheus on a worker scrapes etcd, the scheduler and the controller manager only with the manual's patch.
func TestMonitoringOnRealNodes(t *testing.T) {
	needRealNodes(t)
	program.Need(t, "coredns")
	image := prometheusImage(t)
	patch := fileOfPage(t, "docs/monitoring.md", "staging/metrics.yaml")

	env := changed(t, "testdata/life", func(text []byte) []byte {
		return bytes.Replace(text, []byte("count: 3"), []byte("count: 1"), 1)
	})
	p, _ := performWith(t, env, "real")
	r := &real{p, t, 2}
	succeeds(t, metal.OfferImage(p.Stage.Region, "prometheus", image))
	r.bastide(0, "up", p.Stage.Env, "--yes")

	objects, err := os.ReadFile("testdata/prometheus.yaml")
	succeeds(t, err)
	r.apply(os.Expand(string(objects), r.addressOfComponent))
	r.kubectl("rollout", "status", "statefulset/prometheus")
	for _, job := range scrapeJobs {
		if scraped := r.scrapes(job.name, 2); scraped == job.needsPatch {
			t.Errorf("without the patch, Prometheus scrapes the job %s: %v", job.name, scraped)
		}
	}

	succeeds(t, os.WriteFile(filepath.Join(p.Stage.Env, "metrics.yaml"), []byte(patch), 0o600))
	r.change("talos: {", "talos: {patches: {controlPlane: [metrics.yaml]}, ", []string{"life-cp-1"})
	for _, job := range scrapeJobs {
		if !r.scrapes(job.name, 30) {
			t.Fatalf("with the patch, Prometheus does not scrape the job %s", job.name)
		}
		r.awaitSeries("count(" + job.metric + ` and on (job) up{job="` + job.name + `"})`)
	}
	r.bastide(0, "plan", p.Stage.Env, "--exit-code")
}

// prometheusImage returns an image with this machine's Prometheus, or skips the test.
func prometheusImage(t *testing.T) metal.Image {
	image := metal.Image{Entry: []string{"/bin/prometheus"}, Files: map[string]string{}}
	for _, name := range []string{"prometheus", "promtool"} {
		file, err := exec.LookPath(name)
		if err != nil {
			t.Skipf("it needs Debian's package prometheus: %v", err)
		}
		image.Files["/bin/"+name] = file
	}
	return image
}

// fileOfPage returns what a page of the manual tells its reader to write into a file.
func fileOfPage(t *testing.T, page, file string) string {
	text, err := os.ReadFile(filepath.Join(repository, page))
	succeeds(t, err)
	for _, b := range blocksOf(string(text)) {
		if b.options == "> "+file {
			return b.body
		}
	}

	t.Fatalf("%s has no block for %s", page, file)
	return ""
}

// addressOfComponent returns the address that a Service would find by selecting a component of the control plane.
func (r *real) addressOfComponent(name string) string {
	selector := "--selector=component=" + name
	r.kubectl("wait", "pods", "--namespace=kube-system", selector, "--for=condition=Ready", "--timeout=-1s")
	return r.field("pods", "{.items[0].status.podIP}", "--namespace=kube-system", selector)
}

// scrapes reports whether one of the next scrapes of a job succeeds.
func (r *real) scrapes(job string, attempts int) bool {
	up := `up{job="` + job + `"}`
	for range attempts {
		now := strconv.FormatInt(time.Now().Unix(), 10)
		if strings.Contains(r.awaitSeries(up+" and timestamp("+up+") > "+now), " => 1 ") {
			return true
		}
	}
	return false
}

// awaitSeries repeats a query until Prometheus has a result for it, and returns that.
func (r *real) awaitSeries(query string) string {
	result := r.await(query, func(result string) bool { return strings.Contains(result, " => ") },
		"exec", "prometheus-0", "--", "/bin/promtool", "query", "instant", "http://127.0.0.1:9090", query)
	r.t.Log(result)
	return result
}
