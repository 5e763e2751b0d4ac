//go:build cluster || soak

package addons

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/profile"
	"bastide/internal/addons/restored"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// hold does to the cluster what a restore does to its snapshot.
func (b *bench) hold(names ...string) {
	var holds []restored.Hold
	for _, name := range names {
		holds = append(holds, restored.Hold{AddOn: name, Backup: "monday"})
	}

	o := &kube.Object{Object: must(runtime.DefaultUnstructuredConverter.ToUnstructured(new(restored.HoldsConfigMap(holds))))(b.t)}
	o.SetAPIVersion("v1")
	o.SetKind("ConfigMap")
	must(b.api.Apply(b.t.Context(), o, kube.Applying{Force: true}))(b.t)
}

// differences compares the file with the cluster's present objects, as if those were in a snapshot.
func (b *bench) differences() string {
	l, _, _ := b.survey(b.t.Context())
	c := must(l.CompareWithBackup(func(chosen func(string) bool) (all []*kube.Object, _ error) {
		for _, list := range []kube.Resource{kube.ConfigMaps, kube.Secrets, kube.Namespaces, kube.Jobs} {
			kind := path.Base(list.Path())
			type named struct {
				Metadata struct{ Namespace, Name string }
			}
			for _, o := range must(b.api.ListAs[named](b.t.Context(), list))(b.t) {
				uri := list.In(o.Metadata.Namespace).Named(o.Metadata.Name)
				if chosen(path.Join(kind, o.Metadata.Namespace, o.Metadata.Name)) {
					all = append(all, b.find(uri))
				}
			}
		}
		return all, nil
	}))(b.t)
	return fmt.Sprint(c.Differing)
}

func (b *bench) heldInPlan() string {
	_, _, live := b.survey(b.t.Context())
	return fmt.Sprint(restored.HoldsIn(live)) + strings.Join(live.HeldBack, "\n")
}

// applyUnplanned applies each add-on as a restore does, whose plan is older than the cluster.
func (b *bench) applyUnplanned() []string {
	b.changes = nil
	l, _, live := b.survey(b.t.Context())
	for _, a := range l.Wanted.all {
		var action plan.Action
		action.Step.Name = a.name
		must(l.Apply(b.t.Context(), action, live))(b.t)
	}
	return b.changes
}

func holdEndsWithARevert(b *bench) {
	b.estate.Secrets.Values = map[string]estate.SecretValue{"PIN": {}}
	release := func(version, password string) {
		b.estate.Secrets.Read = func(string) (string, bool) { return password + "-pin", true }
		b.chart("shop", "held", shop(version)...)
		b.manifest("site", strings.Replace(job("held-job"), "image: c", "image: c"+version, 1),
			"{apiVersion: v1, kind: Secret, metadata: {name: held-login}, stringData: {password: '${PIN}'}}",
			"{apiVersion: v1, kind: Secret, metadata: {name: held-key}, stringData: {key"+version+": '${PIN}'}}")
	}
	release("1", "old")
	b.up()
	b.says(b.differences(), "[]", "!shop", "!site")

	release("2", "new")
	b.says(b.differences(), "shop differs from the backup [the hook Job held/migrate the hook Job held/flush]",
		"site differs from the backup [the Job held-job]")

	b.hold("shop", "site")
	b.says(b.heldInPlan(), "Secret held-key", "!held-login", "!new-pin")
	b.did(b.up(), "", "apply secrets/held-login")
	release("2", "newer")
	b.did(b.applyUnplanned(), "", "apply secrets/held-login")
	b.says(b.heldInPlan(), "shop is held", "site is held", "first revert", "held/migrate", "held back in site: Job held-job")

	release("1", "new")
	b.says(b.differences(), "!shop", "!site")
	b.says(b.plan(), "its hold ends")
	b.did(b.up(), "create|delete")

	release("3", "new")
	b.did(b.up(), "create jobs/held-job", "create jobs/held-job")
}

func holdOfANewAddOn(b *bench) {
	b.chart("shop", "newer", shop("1")...)
	b.manifest("site", job("newer-job"))
	b.says(b.differences(), "shop is newer than the backup [the hook Job newer/migrate the hook Job newer/a-seed", "site is newer")

	b.hold("shop", "site")
	b.did(b.applyUnplanned(), "")
	b.did(b.up(), "")
	b.says(b.heldInPlan(), "held back in site: Job newer-job: does not exist")

	// One leaves the file, and a person ends the hold of the other.
	b.drop("shop")
	b.edit("kubectl-annotate", "/api/v1/namespaces/kube-system/configmaps/"+restored.HoldsName, `{"metadata":{"annotations":{"held.bastide/site":null}}}`)
	b.did(b.up(), "jobs", "create jobs/newer-job")
	b.says(fmt.Sprint(must(readInventories(b.t.Context(), b.api))(b.t).holds()), "[]")
}

func restoreAwaitsAHeldAddOn(b *bench) {
	const web = "/apis/apps/v1/namespaces/awaited/deployments/web"
	b.chart("shop", "awaited", deployment("web"), configMap("release", "1"))
	b.up()
	b.chart("shop", "awaited", deployment("newer"), configMap("release", "2")) // the release renames it
	b.hold("shop")
	b.edit(horizontalScaler, web+"/status", `{"status":{"readyReplicas":0,"availableReplicas":0}}`)
	b.did(b.applyUnplanned(), "") // up does not wait

	b.facts = func(context.Context, plan.Known) (profile.Facts, error) { return profile.Facts{}, nil }
	apply := func(ctx context.Context) error {
		l, _, live := b.survey(b.t.Context())
		l.Partial = &Partial{}
		_, err := l.Apply(ctx, plan.Action{Step: blueprint.Step{Name: "shop"}}, live)
		return err
	}

	statusInRestore := func() string {
		l, _, live := b.survey(b.t.Context())
		l.Partial = &Partial{}
		l.observeHeldWorkloads(b.t.Context(), b.api, must(readInventories(b.t.Context(), b.api))(b.t), &live)
		return live.Steps[blueprint.ID(blueprint.KindAddOn, "shop")].Status
	}

	// The time of the step runs out.
	late := &expiring{Context: b.t.Context(), done: make(chan struct{})}
	b.said = func(string) { late.expire() }
	why, do := outcome.Explain(apply(late))
	b.says(why+do.Text, "is held as it is in the backup", "Deployment awaited/web is not ready", "held.bastide/shop-")
	b.says(do.Command.String(), "restore", "--continue")
	b.says(statusInRestore(), "not ready: Deployment awaited/web")

	var waited string
	b.said = func(text string) {
		waited += text
		b.finish(web)
	}
	succeed(b.t, apply(b.t.Context()))
	b.says(waited, "Deployment awaited/web is not ready yet", "!newer")
	b.says(statusInRestore(), "applied")
	b.says(b.heldInPlan(), "shop is held")

	b.chart("shop", "awaited", deployment("web"), configMap("release", "1"))
	b.up()
	b.says(b.heldInPlan(), "!is held")
}

func restoreAwaitsARemovedAddOn(b *bench) {
	const web = "/apis/apps/v1/namespaces/removed/deployments/web"
	b.chart("shop", "removed", deployment("web"))
	b.up()
	b.drop("shop")
	b.hold("shop")
	b.edit(horizontalScaler, web+"/status", `{"status":{"readyReplicas":0,"availableReplicas":0}}`)

	await := func(ctx context.Context) error {
		l, _, _ := b.survey(b.t.Context())
		l.Partial = &Partial{}
		b.failFirstReading(l)
		b.says(fmt.Sprint(must(l.RemovedHolds(b.t.Context()))(b.t)), "shop is held")
		return l.AwaitRemoved(ctx, "shop")
	}

	late := &expiring{Context: b.t.Context(), done: make(chan struct{})}
	b.said = func(string) { late.expire() }
	why, do := outcome.Explain(await(late))
	b.says(why+do.Text, "Deployment removed/web is not ready", "held.bastide/shop-")

	b.said = func(string) { b.finish(web) }
	succeed(b.t, await(b.t.Context()))

	b.chart("shop", "removed", deployment("web"))
	b.up()
	b.says(b.heldInPlan(), "!is held")
}

// failFirstReading gives a layer one client that gets no answer, and working ones after that.
func (b *bench) failFirstReading(l *Layer) {
	working := l.API
	broken := calls(func(*http.Request) (*http.Response, error) { return nil, errors.New("no answer") })
	l.API = func() (*kube.Client, error) {
		l.API = working
		return kube.New(b.address, broken, time.Hour)
	}
}

// expiring is a context whose deadline passes when the test says so.
type expiring struct {
	context.Context
	done chan struct{}
	once sync.Once
}

func (e *expiring) expire()               { e.once.Do(func() { close(e.done) }) }
func (e *expiring) Done() <-chan struct{} { return e.done }

func (e *expiring) Err() error {
	select {
	case <-e.done:
		return context.DeadlineExceeded
	default:
		return nil
	}
}

func holdOfARenamedAddOn(b *bench) {
	b.manifest("first", configMap("first", "1"))
	b.up()
	b.drop("first")
	b.manifest("second", configMap("second", "1"))
	b.says(b.differences(), "first is only in the backup", "second is newer")

	b.hold("first", "second")
	b.did(b.up(), "")
	b.says(b.heldInPlan(), "held back in first: ConfigMap first: is deleted")

	b.drop("second")
	b.manifest("first", configMap("first", "1"))
	b.did(b.up(), "create|delete")
	b.says(b.heldInPlan(), "[]")
}

func subtleReleasesDiffer(b *bench) {
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) {
		return profile.Facts{Derived: func(purpose string) vault.Secret { return vault.NewSecret("a secret for " + purpose) }}, nil
	}
	const random = "{apiVersion: v1, kind: Secret, metadata: {name: made}, stringData: {key: {{ randAlphaNum 20 | quote }}, release: %s}}"
	b.chart("shop", "subtle", fmt.Sprintf(random, "one"))
	b.manifest("site", strings.Replace(job("subtle"), "spec: {", "spec: {backoffLimit: 1, ", 1))
	b.up()
	b.says(b.differences(), "!shop", "!site")

	b.chart("shop", "subtle", fmt.Sprintf(random, "two"))
	b.manifest("site", job("subtle"))
	b.says(b.differences(), "shop differs", "site may differ")
}

// startingAdmission answers the first change as an API server does whose caches are still empty.
type startingAdmission struct {
	http.RoundTripper
	answered atomic.Bool
}

func (s *startingAdmission) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet || s.answered.Swap(true) {
		return s.RoundTripper.RoundTrip(r)
	}

	const status = `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403,
		"message":"configmaps \"late\" is forbidden: not yet ready to handle request"}`
	return &http.Response{StatusCode: http.StatusForbidden, Header: http.Header{"Content-Type": {"application/json"}},
		Body: io.NopCloser(strings.NewReader(status))}, nil
}

func admissionIsStarting(b *bench) {
	var waited string
	b.said = func(text string) { waited += text }
	b.transport = &startingAdmission{RoundTripper: b.transport}
	b.manifest("late", configMap("late", "1"))

	b.did(b.up(), "", "create configmaps/late")

	b.says(waited, "not yet ready")
}
