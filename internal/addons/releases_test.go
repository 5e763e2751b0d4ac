//go:build cluster || soak

package addons

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// TestReleasesAsWithHelmAndKubectl plays generated releases in two namespaces. Helm or kubectl has the first. bastide
// has the second, from the start or after a takeover. After each step, both must have the same objects.
//
// These differences are intended:
//   - bastide keeps a claim that leaves the file, because deleting it deletes data.
//   - Of a repeated variable, bastide stores only the entry that counts, because server-side apply refuses the other.
//   - Each tool has its own annotations and labels, and each Service its own address.
func TestReleasesAsWithHelmAndKubectl(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(s.address))(t))
	proxy.Transport = s.transport
	door := httptest.NewServer(proxy)
	defer door.Close()

	random := tier.Rand(t)
	for i := range tier.Pick(4, 4, 20) {
		withHelm, takenOver := i%2 == 0, i%4 < 2
		steps := rand.New(rand.NewPCG(random.Uint64(), 0))
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			r := releases{bench: s.bench(t), random: steps, door: door.URL, home: t.TempDir(), withHelm: withHelm,
				reference: fmt.Sprint("reference-", i), ours: fmt.Sprint("ours-", i)}
			r.play(takenOver)
		})
	}
}

// releases is one history of an application.
type releases struct {
	*bench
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
		switch r.random.IntN(4) {
		case 0:
			r.release("revert", r.history[r.random.IntN(len(r.history))])
		case 1:
			r.afterHotfix(now)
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
	r.finish("/apis/apps/v1/namespaces/" + r.ours + "/deployments/" + now.web())

	next := maps.Clone(now)
	next[option] = []int{value, value, now[option], 0}[r.random.IntN(4)]
	r.release("after the hotfix", next)
	if next[option] != 0 {
		without := maps.Clone(next)
		without[option] = 0
		r.release("withdrawal", without)
	}
}

// release applies a version in both namespaces, and compares them.
func (r *releases) release(step string, v edition) {
	r.t.Logf("%s: %v", step, v)
	r.history = append(r.history, v)
	r.releaseWithTool(r.reference, v)
	if !r.withHelm {
		r.manifest("shop", v.objects()...)
		r.estate.Addons.Manifests[0].Namespace = r.ours
	}

	before := r.objectsIn(r.ours)
	planned := r.plan()
	r.up()
	after := r.objectsIn(r.ours)
	if diff := cmp.Diff(r.objectsIn(r.reference), after); diff != "" {
		r.t.Fatalf("the objects differ (-reference +bastide):\n%s\nthe plan was\n%s", diff, planned)
	}

	for name, o := range after {
		old, existed := before[name]
		replacesPods := existed && podTemplateOf(old) != podTemplateOf(o)
		if replacesPods && !strings.Contains(planned, r.ours+"/"+o.GetName()+" spec.template.") {
			r.t.Errorf("the pods of %s are replaced, but the plan was\n%s", name, planned)
		}
	}
}

// releaseWithTool applies a version with Helm, as Helm 3 does, or with kubectl.
func (r *releases) releaseWithTool(namespace string, v edition) {
	if r.withHelm {
		r.chart("shop", r.ours, v.objects()...)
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
		if namespace == r.ours && o.GetAPIVersion() == "apps/v1" {
			r.finish("/apis/apps/v1/namespaces/" + namespace + "/" + strings.ToLower(o.GetKind()) + "s/" + o.GetName())
		}
	}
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
	for _, kind := range []string{"Secret", "ConfigMap", "Service", "Deployment", "StatefulSet"} {
		root, apiVersion := "/api/v1", "v1"
		if slices.Contains(workloads, kind) {
			root, apiVersion = "/apis/apps/v1", "apps/v1"
		}

		var list struct{ Items []map[string]any }
		succeed(r.t, r.api.Get(r.t.Context(), root+"/namespaces/"+namespace+"/"+strings.ToLower(kind)+"s", &list))
		for _, item := range list.Items {
			o := &kube.Object{Object: item}
			o.SetAPIVersion(apiVersion)
			o.SetKind(kind)
			if !strings.HasPrefix(o.GetName(), "sh.helm.release.") {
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
	delete(labels, managedBy)
	for _, path := range [][]string{{"metadata"}, {"status"}, {"spec", "clusterIP"}, {"spec", "clusterIPs"}} {
		unstructured.RemoveNestedField(o.Object, path...)
	}
	o.SetName(name)
	if len(labels) > 0 {
		o.SetLabels(labels)
	}

	if pod, has := podOf(o); has {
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

func podTemplateOf(o *kube.Object) string { return textAt(o, "spec", "template") }
