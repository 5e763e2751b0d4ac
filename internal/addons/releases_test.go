//go:build cluster || soak

package addons

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// TestReleasesAsWithHelmAndKubectl plays generated releases in two namespaces. Helm or kubectl has the first. bastide
// has the second, from the start or after a takeover. After each step, both must have the same objects. The controllers
// are the real ones.
//
// These differences are intended:
//   - bastide keeps a claim that leaves the file, because deleting it deletes data.
//   - Of a repeated variable, bastide stores only the entry that counts, because server-side apply refuses the other.
//   - bastide replaces a Job that has changed. Helm and kubectl refuse, so the test deletes it for them.
//   - bastide deletes a hook that leaves the chart, and runs none if nothing changes.
//   - Each tool has its own annotations and labels, and each Service its own address.
func TestReleasesAsWithHelmAndKubectl(t *testing.T) {
	t.Parallel()
	s := startServer(t, "--enable-garbage-collector=true")
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(s.address))(t))
	proxy.Transport = s.transport
	door := httptest.NewServer(proxy)
	t.Cleanup(door.Close)
	startControllers(t, door.URL, strings.Fields("deployment replicaset statefulset job cronjob horizontalpodautoscaling garbagecollector"),
		"--kube-api-qps=400", "--kube-api-burst=600", "--horizontal-pod-autoscaler-sync-period=1s")
	pods := &podRunner{api: s.bench(t).api}
	go pods.run(t.Context())

	random := tier.Rand(t)
	for i := range tier.Pick(4, 4, 20) {
		withHelm, takenOver := i%2 == 0, i%4 < 2
		steps := rand.New(rand.NewPCG(random.Uint64(), 0))
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			r := releases{bench: s.bench(t), random: steps, door: door.URL, home: t.TempDir(), withHelm: withHelm,
				reference: fmt.Sprint("reference-", i), ours: fmt.Sprint("ours-", i), pods: pods}
			r.controlled = true
			r.play(takenOver)
		})
	}
}

// releases is one history of an application.
type releases struct {
	*bench
	pods            *podRunner
	random          *rand.Rand
	door, home      string
	withHelm        bool
	reference, ours string // namespaces

	history []edition
}

func (r *releases) play(takenOver bool) {
	first := edition{}
	for _, option := range releaseOptions {
		first[option] = r.random.IntN(4)
	}
	r.applyAs("user", "", namespace(r.reference), namespace(r.ours))
	if takenOver {
		r.releaseWithTool(r.ours, first)
	}
	r.release("install", first)

	for range tier.Pick(6, 6, 10) {
		now := r.history[len(r.history)-1]
		switch r.random.IntN(5) {
		case 0:
			r.release("revert", r.history[r.random.IntN(len(r.history))])
		case 1:
			r.afterHotfix(now)
		case 2:
			r.afterCancelledRun(now)
		default:
			r.release("change", now.changed(r.random))
		}
	}

	r.drop("shop")
	r.up()
	if left := r.objectsIn(r.ours); len(left) > 0 {
		r.t.Errorf("after the removal, the cluster has %v", slices.Sorted(maps.Keys(left)))
	}
}

// afterHotfix changes both applications by hand. The next release has the same value, the old one, or none.
func (r *releases) afterHotfix(now edition) {
	option := hotfixOptions[r.random.IntN(len(hotfixOptions))]
	value := 1 + r.random.IntN(3)
	r.t.Logf("hotfix %s=%d", option, value)
	for _, namespace := range []string{r.reference, r.ours} {
		r.run("kubectl", namespace, now.hotfix(option, value)...)
	}
	r.settle(r.ours, now)

	next := maps.Clone(now)
	next[option] = []int{value, value, now[option], 0}[r.random.IntN(4)]
	r.release("after the hotfix", next)
	if next[option] != 0 {
		without := maps.Clone(next)
		without[option] = 0
		r.release("withdrawal", without)
	}
}

// afterCancelledRun cancels a release while its Job or hook works. The next release must let that work end.
func (r *releases) afterCancelledRun(now edition) {
	job := "import"
	if r.withHelm && r.random.IntN(2) == 0 {
		job = "migrate"
	}
	cancelled := maps.Clone(now) // the reference never gets it, so it must leave no trace
	cancelled["generated"] = r.random.IntN(4)
	cancelled[job] = now[job]%3 + 1
	cancelled["setting"] = now["setting"]%3 + 1
	next := cancelled.changed(r.random)
	next[job] = r.random.IntN(4)
	r.t.Logf("cancelled during %s: %v", job, cancelled)

	ctx, cancel := context.WithCancel(r.t.Context())
	defer cancel()
	started := make(chan core.Pod, 1)
	r.pods.holdNext(r.ours, job, func(pod core.Pod) {
		started <- pod
		cancel()
	})
	r.writeFiles(cancelled)
	_, err := r.try(ctx)
	if ctx.Err() == nil && (err != nil || job == "migrate") { // like Helm, up waits for the end of a hook only
		r.t.Fatalf("up has not waited for %s: %v", job, err)
	}
	var pod core.Pod
	select {
	case pod = <-started:
	case <-time.After(forAnswer):
		r.t.Fatalf("%s has not started", job)
	}
	needs := r.needsOf(pod)

	ctx, cancel = context.WithCancel(r.t.Context())
	defer cancel()
	r.said = func(text string) {
		if strings.Contains(text, r.ours+"/"+job) {
			cancel()
		}
	}
	r.writeFiles(next)
	if _, err := r.try(ctx); err != nil && ctx.Err() == nil {
		r.t.Fatalf("up has failed while %s runs: %v", job, err)
	}
	r.said = func(string) {}
	for _, uri := range needs {
		if kube.Deleted(r.find(uri)) {
			r.t.Fatalf("%s is gone while %s works", uri, pod.Name)
		}
	}

	succeed(r.t, r.pods.endRun(r.t.Context(), pod))
	r.run("kubectl", r.ours, "wait", "--for=condition=Complete", "--timeout=2m", "job/"+job)
	r.release("after the cancelled run", next)
}

// needsOf returns the paths of a pod, its Job and its ConfigMap. A hook may run before that ConfigMap exists.
func (r *releases) needsOf(pod core.Pod) []string {
	needs := []string{podURI(pod), "/apis/batch/v1/namespaces/" + r.ours + "/jobs/" + pod.OwnerReferences[0].Name}
	for _, from := range pod.Spec.Containers[0].EnvFrom {
		if uri := "/api/v1/namespaces/" + r.ours + "/configmaps/" + from.ConfigMapRef.Name; r.find(uri) != nil {
			needs = append(needs, uri)
		}
	}
	return needs
}

// release applies a version in both namespaces, and compares them.
func (r *releases) release(step string, v edition) {
	r.t.Logf("%s: %v", step, v)
	r.history = append(r.history, v)
	r.releaseWithTool(r.reference, v)
	r.writeFiles(v)

	before := r.objectsIn(r.ours)
	planned := r.plan()
	r.after = func(change string) { r.checkKeepsPods(change, v, before["deployment/"+v.web()]) }
	must(r.try(r.t.Context()))(r.t)
	r.after = func(string) {}
	r.settle(r.ours, v) // the autoscaler may add pods after up has ended
	if left := r.plan(); left != "" {
		r.t.Fatalf("after up, the plan is\n%s", left)
	}
	after := r.objectsIn(r.ours)
	if diff := cmp.Diff(r.objectsIn(r.reference), after); diff != "" {
		r.t.Fatalf("the objects differ (-reference +bastide):\n%s\nthe plan was\n%s", diff, planned)
	}

	for name, o := range after {
		old, existed := before[name]
		replacesPods := existed && o.GetKind() != "Job" && podTemplateOf(old) != podTemplateOf(o)
		if replacesPods && !strings.Contains(planned, r.ours+"/"+o.GetName()+" spec.template.") {
			r.t.Errorf("the pods of %s are replaced, but the plan was\n%s", name, planned)
		}
	}
}

// checkKeepsPods fails if a Deployment has fewer pods than it had, and than its autoscaler wants.
func (r *releases) checkKeepsPods(change string, v edition, before *kube.Object) {
	if before == nil || change != "apply deployments/"+v.web() {
		return
	}
	now := r.find("/apis/apps/v1/namespaces/" + r.ours + "/deployments/" + v.web())
	if replicasIn(now) < min(replicasIn(before), int64(v["autoscaler"])) {
		r.t.Errorf("%s has dropped from %d pods to %d", v.web(), replicasIn(before), replicasIn(now))
	}
}

func replicasIn(o *kube.Object) int64 {
	n, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "replicas")
	count, _ := strconv.ParseInt(fmt.Sprint(n), 10, 64) // a list gives a float
	return count
}

func (r *releases) writeFiles(v edition) {
	if r.withHelm {
		r.chart("shop", r.ours, append(v.objects(), v.hooks()...)...)
		return
	}
	r.manifest("shop", v.objects()...)
	r.estate.Addons.Manifests[0].Namespace = r.ours
}

// settle waits for the autoscaler and the rollouts.
func (r *releases) settle(namespace string, v edition) {
	if v["autoscaler"] != 0 {
		r.run("kubectl", namespace, "wait", "--timeout=2m", "deployment/"+v.web(), v.when("autoscaler", "--for=jsonpath={.spec.replicas}=#"))
	}
	r.run("kubectl", namespace, "rollout", "status", "--timeout=2m", "deployments,statefulsets")
}

// releaseWithTool applies a version with Helm, as Helm 3 does, or with kubectl.
func (r *releases) releaseWithTool(namespace string, v edition) {
	r.run("kubectl", namespace, "delete", "--ignore-not-found", "job/import")
	if v["autoscaler"] == 0 { // the tools delete it last, so it might undo the file's replicas
		r.run("kubectl", namespace, "delete", "--ignore-not-found", "horizontalpodautoscaler/web")
	}
	if r.withHelm {
		r.writeFiles(v)
		r.run("helm", namespace, "upgrade", "--install", "--server-side=false", "shop", filepath.Join(r.estate.Dir, "shop"))
	} else {
		r.write("reference.yaml", "---\n"+strings.Join(v.objects(), "\n---\n"))
		r.run("kubectl", namespace, "apply", "-f", filepath.Join(r.estate.Dir, "reference.yaml"))
	}

	for name, o := range r.objectsIn(namespace) {
		inFile := slices.ContainsFunc(v.objects(), func(object string) bool {
			return strings.Contains(object, "kind: "+o.GetKind()+", metadata: {name: "+o.GetName()+",") ||
				strings.Contains(object, "kind: "+o.GetKind()+", metadata: {name: "+o.GetName()+"}")
		})
		if !r.withHelm && !inFile {
			r.run("kubectl", namespace, "delete", name)
		}
	}
	r.settle(namespace, v)
}

func (r *releases) run(tool, namespace string, args ...string) {
	r.t.Helper()
	server := map[string]string{"helm": "--kube-apiserver=", "kubectl": "--server="}[tool] + r.door
	cmd := exec.CommandContext(r.t.Context(), program.Need(r.t, tool), append(args, server, "--namespace", namespace)...)
	cmd.Env = []string{"HOME=" + r.home}
	if said, err := cmd.CombinedOutput(); err != nil {
		r.t.Fatalf("%s %q: %v: %s", tool, args, err, said)
	}
}

// objectsIn returns the objects of a namespace by kubectl's names, without the intended differences.
func (r *releases) objectsIn(namespace string) map[string]*kube.Object {
	all := map[string]*kube.Object{}
	for kind, apiVersion := range map[string]string{"Secret": "v1", "ConfigMap": "v1", "Service": "v1", "Deployment": "apps/v1",
		"StatefulSet": "apps/v1", "Job": "batch/v1", "CronJob": "batch/v1", "HorizontalPodAutoscaler": "autoscaling/v2"} {
		root := "/apis/" + apiVersion
		if apiVersion == "v1" {
			root = "/api/v1"
		}

		var list struct{ Items []map[string]any }
		succeed(r.t, r.api.Get(r.t.Context(), root+"/namespaces/"+namespace+"/"+strings.ToLower(kind)+"s", &list))
		for _, item := range list.Items {
			o := &kube.Object{Object: item}
			o.SetAPIVersion(apiVersion)
			o.SetKind(kind)
			if !strings.HasPrefix(o.GetName(), "sh.helm.release.") && o.GetName() != "migrate" {
				all[strings.ToLower(kind)+"/"+o.GetName()] = comparableContent(o)
			}
		}
	}
	return all
}

// comparableContent returns an object with the variables that its containers get, and without generated values.
func comparableContent(o *kube.Object) *kube.Object {
	name := o.GetName()
	labels := o.GetLabels()
	delete(labels, object.ManagedBy)
	for _, path := range [][]string{{"metadata"}, {"status"}, {"spec", "clusterIP"}, {"spec", "clusterIPs"}} {
		unstructured.RemoveNestedField(o.Object, path...)
	}
	if o.GetKind() == "Job" { // these have its UID
		labels = nil
		unstructured.RemoveNestedField(o.Object, "spec", "selector")
		unstructured.RemoveNestedField(o.Object, "spec", "template", "metadata")
	}
	o.SetName(name)
	if len(labels) > 0 {
		o.SetLabels(labels)
	}

	if pod, has := podOf(o); has && o.GetKind() != "CronJob" {
		for i, c := range pod.Spec.Containers {
			values := map[string]string{}
			for _, v := range c.Env {
				values[v.Name] = v.Value
			}
			pod.Spec.Containers[i].Env = []core.EnvVar{{Value: fmt.Sprint(values)}}
		}
		_ = unstructured.SetNestedField(o.Object, text(pod), "spec", "template") // it has a spec
	}
	return o
}

func podTemplateOf(o *kube.Object) string { return object.Text(o, "spec", "template") }
