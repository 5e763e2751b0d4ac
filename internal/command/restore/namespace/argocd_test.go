//go:build cluster || soak

package namespace

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
)

const (
	application = "argoproj.io/v1alpha1 Application "
	anyFields   = "type: object, x-kubernetes-preserve-unknown-fields: true"
	pruning     = "{selfHeal: true, prune: true}"
)

// argo plays the controller of Argo CD for the Applications of one namespace. It answers refreshes and terminations.
type argo struct {
	space
	git sync.Map // the status that an Application gets at its next refresh, by its name
}

func (s space) defineArgo(kind, schema string) {
	plural := strings.ToLower(kind) + "s"
	s.apply("helm", `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: `+plural+`.argoproj.io},
		spec: {group: argoproj.io, scope: Namespaced, names: {kind: `+kind+`, plural: `+plural+`},
		versions: [{name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {`+schema+`}}}]}}`)
	s.until(func() bool {
		_, err := s.api.URI(s.t.Context(), s.object("argoproj.io/v1alpha1 "+kind+" any"))
		return err == nil
	})
}

// withArgo deletes the Applications afterwards, because a resume finds those of all namespaces.
func (c *cluster) withArgo(t *testing.T, name string, test func(*argo)) {
	a := &argo{space: space{c, t, name}}
	a.apply("helm", bareNamespace)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { a.until(func() bool { a.answer(); return ctx.Err() != nil }) })
	defer func() {
		stop()
		running.Wait()
		for _, left := range a.tree() {
			name := "argoproj.io/v1alpha1 " + left.Kind + " " + left.Name
			a.edit(name, "metadata: {finalizers: null}")
			a.remove(name)
		}
	}()
	test(a)
}

func (a *argo) answer() {
	for _, app := range a.tree() {
		if status, knows := a.git.Load(app.Name); knows && app.Annotations["argocd.argoproj.io/refresh"] != "" {
			a.edit(application+app.Name, fmt.Sprint("metadata: {annotations: {argocd.argoproj.io/refresh: null}}\nstatus: ", status))
		}
		if app.Status.OperationState.Phase == "Terminating" {
			a.edit(application+app.Name, "{operation: null, status: {operationState: {phase: Failed}}}")
		}
	}
}

func (a *argo) tree() argocd.Tree { return must(argocd.ReadTree(a.t.Context(), a.api))(a.t) }

// add creates an Application that Argo CD has compared with git.
func (a *argo) add(name, automated string, resources ...string) {
	a.apply("argocd-controller", `{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: `+name+`},
		spec: {destination: {server: "https://kubernetes.default.svc"}, syncPolicy: {automated: `+automated+`}}}`)
	a.edit(application+name, "status: "+a.commit(name, resources...))
}

// commit takes resources such as "Application shop Synced". The state "lacking" says that git lacks the object.
func (a *argo) commit(name string, resources ...string) (status string) {
	for _, r := range resources {
		words := strings.Fields(r)
		group := map[string]string{"Application": "argoproj.io", "ApplicationSet": "argoproj.io"}[words[0]]
		status += fmt.Sprintf("{version: v1, group: %q, kind: %s, namespace: %s, name: %s, status: %s, requiresPruning: %t},",
			group, words[0], a.name, words[1], words[2], words[2] == "lacking")
	}
	status = "{sync: {status: OutOfSync, revision: " + strings.Repeat("abcd", 10) + "}, resources: [" + status + "]}"
	a.git.Store(name, status)
	return status
}

func (a *argo) patient() argocd.Switch { return argocd.Switch{API: a.api, Wait: time.Hour} }

// restored pauses the Application shop for the claim data.
func (a *argo) restored() {
	if a.find(dataClaim) == nil {
		a.claim("data", "Delete")
	}
	shop := a.tree().Syncers(func(app argocd.Application) bool { return app.Name == "shop" })
	succeed(a.t, a.patient().Pause(a.t.Context(), shop, []string{a.name + "/data"}))
}

// resumes wants the names in the order in which they are resumed, and then the obstacles.
func (a *argo) resumes(with argocd.Switch, want string) {
	a.t.Helper()
	var events []string
	for {
		seen := must(with.Look(a.t.Context()))(a.t)
		for _, o := range seen.Obstacles() {
			events = append(events, o.Name+": "+o.Unknown+o.Lacking.Kind)
		}
		if len(seen.Paused) == 0 || len(seen.Obstacles()) > 0 {
			break
		}
		for _, resumed := range must(seen.ResumeNext(a.t.Context()))(a.t) {
			events = append(events, resumed.Name)
		}
	}
	if got := strings.Join(events, ", "); got != want {
		a.t.Errorf("the resume gives %q, want %q", got, want)
	}
}

func (a *argo) policy(name string) string {
	spec := kube.Object{Object: map[string]any{"spec": a.get(application + name).Object["spec"]}}
	return string(must(spec.MarshalJSON())(a.t))
}

func (a *argo) reclaimPolicy() string {
	return object.Text(a.get("v1 PersistentVolume "+a.name+"-data"), "spec", "persistentVolumeReclaimPolicy")
}
