package cnpg

import (
	"context"
	"slices"

	discovery "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// The annotations of a database.
const (
	loopAnnotation   = "cnpg.io/reconciliationLoop"
	pausedAnnotation = "bastide/paused-for-restore" // has the earlier value of the other one
)

// Database is a Cluster. A restore changes it only through a [Sequence].
type Database struct {
	*kube.Object
	api     *kube.Client
	manager string // of the fields that it writes
}

var clusters = kube.NewResource("postgresql.cnpg.io/v1", "clusters")

// List returns the databases of a namespace, and whether the operator is installed at all.
func List(ctx context.Context, api *kube.Client, namespace, manager string) (all []Database, served bool, err error) {
	items, err := api.ListAs[map[string]any](ctx, clusters.In(namespace))
	if apierrors.IsNotFound(err) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}

	for _, item := range items {
		all = append(all, Database{&kube.Object{Object: item}, api, manager})
	}
	return all, true, nil
}

// Owns reports whether a claim belongs to the database.
func (d Database) Owns(claim metav1.Object) bool { return ClusterOf(claim) == d.GetName() }

// RunsIn reports whether a pod belongs to one of its instances.
func (d Database) RunsIn(pod metav1.Object) bool { return RunsInstanceOf(pod, d.GetName()) }

func (d Database) uri() string { return clusters.In(d.GetNamespace()).Named(d.GetName()) }

// Paused reports whether a restore has paused the operator for the database, and nobody has resumed it.
func (d Database) Paused() bool {
	_, marked := d.GetAnnotations()[pausedAnnotation]
	return marked && d.GetAnnotations()[loopAnnotation] == "disabled"
}

// markPaused pauses a database that is about to be created.
func markPaused(manifest *kube.Object) {
	have := manifest.GetAnnotations()
	if !(Database{Object: manifest}).Paused() {
		marks := labels.Set{loopAnnotation: "disabled", pausedAnnotation: have[loopAnnotation]}
		manifest.SetAnnotations(labels.Merge(have, marks))
	}
}

// operatorIsStopped reports whether the operator certainly has no pod, as after the user has scaled it down.
func (d Database) operatorIsStopped(ctx context.Context) bool {
	all, err := d.api.List[discovery.EndpointSlice](ctx,
		kube.WithLabels(discovery.LabelServiceName+"=cnpg-webhook-service"))
	hasPod := slices.ContainsFunc(all, func(s discovery.EndpointSlice) bool { return len(s.Endpoints) > 0 })
	return err == nil && len(all) > 0 && !hasPod
}

// setPrimary tells the operator which instance it has to start first. No instance may be running.
func (d Database) setPrimary(ctx context.Context, instance string) error {
	change := map[string]map[string]string{"status": {"targetPrimary": instance, "currentPrimary": instance}}
	return d.api.PatchAs(ctx, d.manager, d.uri()+"/status", change)
}

// resume undoes Pause, also that of an earlier run. The operator stays paused for a fenced database.
func (d Database) resume(ctx context.Context) error {
	now, err := d.api.Find(ctx, d.Object)
	if err != nil || now == nil {
		return err
	}

	switch before, marked := now.GetAnnotations()[pausedAnnotation]; {
	case !marked:
		return nil
	case isFenced(now):
		return d.annotate(ctx, new("disabled"), nil)
	case before == "":
		return d.annotate(ctx, nil, nil)
	default:
		return d.annotate(ctx, &before, nil)
	}
}

// resumeCommand returns the command that resumes the operator by hand.
func (d Database) resumeCommand() advice.Command {
	return advice.Kubectl("annotate", "--namespace", d.GetNamespace(), "clusters.postgresql.cnpg.io/"+d.GetName(),
		loopAnnotation+"-", pausedAnnotation+"-")
}

// annotate removes an annotation whose value is nil.
func (d Database) annotate(ctx context.Context, loop, paused *string) error {
	type metadata struct {
		Annotations map[string]*string `json:"annotations"`
	}

	change := map[string]metadata{"metadata": {map[string]*string{loopAnnotation: loop, pausedAnnotation: paused}}}
	return d.api.PatchAs(ctx, d.manager, d.uri(), change)
}
