//go:build cluster || soak

package addons

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

const pause = `{"spec":{"syncPolicy":{"automated":{"enabled":false}}}}`

// gitBench plays Argo CD with one automated Application. That, the add-on and its namespace have the same name.
type gitBench struct {
	*bench

	name string
}

func (b *bench) withApplication(name string) gitBench {
	kind := strings.NewReplacer("example.org", "argoproj.io", "name: v1,", "name: v1alpha1,").Replace(definition("Application", "Namespaced"))
	b.applyAs("test", "", kind)
	for b.api.Get(b.t.Context(), "/apis/argoproj.io/v1alpha1/applications", &struct{}{}) != nil { // also while its cache starts
		time.Sleep(20 * time.Millisecond)
	}
	succeed(b.t, b.api.Post(b.t.Context(), "/apis/argoproj.io/v1alpha1/namespaces/default/applications", json.RawMessage(
		`{"apiVersion":"argoproj.io/v1alpha1","kind":"Application","metadata":{"name":"`+name+`"},"spec":{"syncPolicy":{"automated":{}}}}`)))
	return gitBench{b, name}
}

func (g gitBench) patch(change string) {
	g.edit("test", "/apis/argoproj.io/v1alpha1/namespaces/default/applications/"+g.name, change)
}

func (g gitBench) file(objects ...string) { g.chart(g.name, g.name, objects...) }

func (g gitBench) sync(objects ...string) {
	var resources []argocd.Resource
	for _, o := range must(kube.Decode([]byte("---\n" + strings.Join(objects, "\n---\n"))))(g.t) {
		r := argocd.Resource{Group: o.GroupVersionKind().Group, Kind: o.GetKind(), Namespace: g.name, Name: o.GetName()}
		o.SetNamespace(g.name)
		o.SetAnnotations(map[string]string{argocd.TrackingID: fmt.Sprintf("%s:%s/%s:%[1]s/%[4]s", g.name, r.Group, r.Kind, r.Name)})
		must(g.api.Apply(g.t.Context(), o, kube.Applying{As: argo.Manager, Force: true}))(g.t)
		resources = append(resources, r)
	}
	g.patch(`{"status":{"resources":` + text(resources) + `}}`)
}

func (g gitBench) web() string { return "/apis/apps/v1/namespaces/" + g.name + "/deployments/web" }

func (g gitBench) settings(name string) string {
	return "/api/v1/namespaces/" + g.name + "/configmaps/" + name
}

// told is what a plan says besides its steps.
func (g gitBench) told() string {
	_, _, live := g.survey(g.t.Context())
	return fmt.Sprint(live.Pending, live.Warnings)
}

func (g gitBench) gift(back bool) (*Gift, error) {
	l, _, live := g.survey(g.t.Context())
	return l.Gift(g.t.Context(), live, g.name, back)
}

// handOver returns what it has shown.
func (g gitBench) handOver() string {
	g.t.Helper()
	gift := must(g.gift(false))(g.t)
	if len(gift.Missing) > 0 {
		g.t.Fatalf("the hand-over lacks %q", gift.Missing)
	}
	succeed(g.t, gift.HandOver(g.t.Context()))
	if again := must(g.gift(false))(g.t); !again.Done || len(again.Missing) > 0 {
		g.t.Errorf("a second hand-over has work, and lacks %q", again.Missing)
	}
	return g.shown(gift)
}

// takeBack returns what it has shown, or its refusal.
func (g gitBench) takeBack() string {
	g.t.Helper()
	gift, err := g.gift(true)
	if refusal := (*outcome.Error)(nil); errors.As(err, &refusal) {
		return refusal.Why + "; " + refusal.Do.Text
	}
	succeed(g.t, err)
	succeed(g.t, gift.TakeBack(g.t.Context()))
	return g.shown(gift)
}

func (b *bench) shown(g *Gift) string {
	p := g.Plan(must(blueprint.Build(b.whole(), nil, nil))(b.t))
	return strings.Join(append(addOnsIn(p)[g.Name].Detail.Texts(), p.Notes...), "\n")
}

// webWith is a Deployment with an image, which further fields of its container can follow.
func webWith(image string) string {
	return strings.Replace(deployment("web"), "image: c", "image: "+image, 1)
}

func secretWith(value string) string {
	return "{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {a: " + value + "}}"
}

func gitOnNewCluster(b *bench) {
	g := b.withApplication("anew")
	old := []string{webWith("one, workingDir: /old"), configMap("old", "kept"), hook(job("migrate"), "pre-upgrade", 0, "")}
	g.file(append(old, secretWith("first"))...)
	b.up()
	g.sync(webWith("two"), configMap("new", "1"))
	b.did(b.up(), "")
	b.says(g.told(), "Application default/anew", "Deployment anew/web", "gitops handover")
	if got := b.asReader()["anew"]; got.Op != plan.Keep {
		b.t.Errorf("a reader sees %s %q", got.Op, got.Detail)
	}
	g.patch(pause)
	g.file(append(old, secretWith("second"))...)
	b.did(b.up(), "", "apply secrets/login")

	g.patch(`{"operation":{}}`)
	b.says(fmt.Sprint(must(g.gift(false))(b.t).Missing), "has not finished its sync")
	g.patch(`{"operation":null}`)
	b.says(g.handOver(), "workingDir", "ConfigMap anew/old is not in git", "!image", "!annotations")
	b.says(text(b.find(g.web()).Object["spec"]), `"two"`, "!workingDir")
	b.says(text(b.find(g.settings("old")).Object["data"]), "kept")
	b.says(g.told(), "!Application")
	b.did(b.up(), "")
}

func gitAndFileAgree(b *bench) {
	g := b.withApplication("both")
	web := webWith(`one, resources: {limits: {cpu: "0.5"}}`)
	g.file(web, configMap("settings", "1"))
	b.up()
	g.sync(web, configMap("settings", "1"))
	b.finish(g.web())
	b.did(b.up(), "")
	b.says(g.told(), "!Application")

	g.file(web, configMap("settings", "2"))
	b.did(b.up(), "")
	g.patch(pause)
	g.patch(`{"metadata":{"annotations":{"bastide/paused":"yes"}}}`)
	b.did(b.up(), "")
	b.says(g.takeBack(), "a restore has paused", "bastide/paused-")
	g.patch(`{"metadata":{"annotations":null}}`)
	b.did(b.up(), "settings", "apply configmaps/settings")

	g.sync(web)
	succeed(b.t, b.api.Delete(b.t.Context(), g.settings("settings")))
	b.did(b.up(), "")
	b.drop("both")
	b.says(b.plan(), "Deployment both/web: stays, because the Application default/both has it")
	b.did(b.up(), "delete")
}

func gitHasOneObject(b *bench) {
	g := b.withApplication("part")
	g.file(webWith("one"), configMap("settings", "1"), configMap("other", "1"))
	b.up()
	g.sync(configMap("settings", "2"))
	g.file(webWith("two"), configMap("settings", "1"), configMap("other", "1"))
	b.did(b.up(), "settings|web", "apply deployments/web")
	b.says(g.told(), "ConfigMap part/settings", "gitops takeback", "!handover")
	b.says(fmt.Sprint(must(g.gift(false))(b.t).Missing), "Deployment part/web")
	g.patch(pause)
	b.says(g.takeBack(), "ConfigMap part/settings data.value")
	b.says(g.told(), "!Application")
}

func gitHasNeededAddOn(b *bench) {
	g := b.withApplication("rights")
	ada := estate.Person{Name: "ada", Role: "reader"}
	b.estate.People = []estate.Person{ada, {Name: "leaver", Role: "reader"}}
	b.up()
	people := must(profile.Objects(b.estate, estate.PeopleName, profile.Facts{}))(b.t)
	for _, o := range people {
		tracked := o.DeepCopy()
		tracked.SetAnnotations(map[string]string{argocd.TrackingID: "rights:"})
		must(b.api.Apply(b.t.Context(), tracked, kube.Applying{As: argo.Manager, Force: true}))(b.t)
	}
	const bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
	b.says(text(b.find(bindings).Object), "leaver")
	b.estate.People = []estate.Person{ada}
	b.says(g.told(), "Application default/rights", "up applies them anyway")
	b.up()
	b.says(text(b.find(bindings).Object), "!leaver")
	b.estate.People = nil
	b.says(b.plan(), "is deleted", "!Application")
	b.up()
}

func takeBackFromGit(b *bench) {
	g := b.withApplication("back")
	g.file(webWith("one"), secretWith("first"))
	b.up()
	g.sync(webWith("one"))
	b.says(g.handOver(), "!git")
	g.sync(webWith("two, workingDir: /new, env: [{name: PASSWORD, value: hunter2}]"), configMap("added", "1"))
	g.file(webWith("one"), secretWith("second"))
	b.says(g.takeBack(), "syncs by itself", pause)
	g.patch(pause)
	g.patch(`{"operation":{}}`)
	b.says(g.takeBack(), "is in a sync")
	g.patch(`{"operation":null}`)
	b.says(g.takeBack(), `image: "two" -> "one"`, "workingDir", "ConfigMap back/added", "(another secret)", "!hunter2", "!annotations")
	b.says(text(b.find(g.web()).Object), `"one"`, "!workingDir", "!argocd")
	g.file(webWith("three"))
	b.did(b.up(), "web", "apply deployments/web")
}

func healthByApplication(b *bench) {
	g := b.withApplication("health")
	ctx := b.t.Context()
	g.file(webWith("one"), configMap("old", "1"))
	b.up()
	g.sync(webWith("one"), configMap("old", "1"))
	g.handOver()
	g.sync(webWith("two"), configMap("new", "1")) // its rollout never ends
	succeed(b.t, b.api.Delete(ctx, g.settings("old")))
	b.did(b.up(), "")
	g.sync(deployment("renamed"), configMap("new", "1"))
	succeed(b.t, b.api.Delete(ctx, g.web()))
	g.patch(`{"status":{"health":{"status":"Degraded"}}}`)
	b.did(b.up(), "")
	_, _, live := b.survey(ctx)
	b.says(live.Steps["add-on/health"].Status, "default/health is degraded")

	g.patch(`{"status":null}`)
	b.says(b.plan(), "no Application has it")
	b.says(g.told(), "gitops takeback")
	b.says(g.takeBack(), "Deployment health/web: does not exist")
	b.did(b.up(), "")
}
