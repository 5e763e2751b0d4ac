package namespace

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
)

// The field managers of a restore. An object that creator manages still lacks its owners.
const (
	creator = "bastide-restoring"
	manager = "bastide-restore"
)

// ownerlessAnnotation gives creator a field to manage in an object that might have no other, because Kubernetes records
// no manager without fields.
const ownerlessAnnotation = "bastide/restoring-owners"

// Apply carries out a step of the plan. Each step can be repeated after an interruption.
func (s *Survey) Apply(ctx context.Context, a plan.Action) error {
	switch a.Step.Kind {
	case kindNamespace:
		return s.begin(ctx)
	case kindFence:
		return s.fences.apply(ctx, a.Step.Name)
	case kindClaim:
		i := slices.IndexFunc(s.claims, func(c claim) bool { return c.GetName() == a.Step.Name })
		return s.createClaim(ctx, s.claims[i])
	case kindPrimary:
		return s.elect(ctx, a.Step.Name)
	case kindQuotas:
		return each(ctx, s.newQuotas(), s.awaitQuota)
	case kindObjects:
		return each(ctx, s.missingOf(a.Step.Name), s.createOrNote)
	}
	return s.finish(ctx)
}

// metadataPatch is a merge patch of an object's metadata.
type metadataPatch struct {
	Labels          map[string]string           `json:"labels,omitempty"`
	Annotations     map[string]*string          `json:"annotations,omitempty"`
	OwnerReferences []metav1.OwnerReference     `json:"ownerReferences,omitempty"`
	ManagedFields   []metav1.ManagedFieldsEntry `json:"managedFields,omitempty"`
}

func (s *Survey) patch(ctx context.Context, o *kube.Object, change metadataPatch) error {
	uri, err := s.API.URI(ctx, o)
	if err != nil {
		return err
	}
	return s.API.PatchAs(ctx, manager, uri, map[string]metadataPatch{"metadata": change})
}

// begin creates the namespace if it is missing, records the progress on it, and confines a tenant.
func (s *Survey) begin(ctx context.Context) error {
	s.progress = Progress{Snapshot: s.Content.Snapshot, Taken: s.Content.Taken, Run: cmp.Or(s.progress.Run, rand.Text()),
		FromPoint: s.FromPoint, Volumes: s.Content.named, Only: s.Content.only}
	note, err := json.Marshal(s.progress)
	if err != nil {
		return err
	}

	if err := s.writeNamespace(ctx, string(note)); err != nil {
		return err
	}
	if err := s.restoreHooks(ctx); err != nil {
		return err
	}
	if err := s.fillDefaultAccount(ctx); err != nil {
		return err
	}

	if s.Tenant == nil {
		return nil
	}
	return s.Tenant.Enforce(ctx)
}

// writeNamespace patches or creates the namespace, with the progress annotation and a tenant's labels.
func (s *Survey) writeNamespace(ctx context.Context, progress string) error {
	o := manifestOf(s.Content.namespace)
	if s.live != nil {
		return s.patch(ctx, o, metadataPatch{Labels: s.tenantLabels(s.live),
			Annotations: map[string]*string{progressAnnotation: &progress}})
	}

	o.SetLabels(labels.Merge(o.GetLabels(), s.tenantLabels(o)))
	if err := unstructured.SetNestedField(o.Object, progress, "metadata", "annotations", progressAnnotation); err != nil {
		return err
	}
	return s.API.Post(ctx, kube.Namespaces.Path()+"?fieldManager="+creator, o.Object)
}

// fillDefaultAccount restores the settings of the ServiceAccount that Kubernetes creates in each new namespace, unless
// that account already has settings.
func (s *Survey) fillDefaultAccount(ctx context.Context) error {
	i := slices.IndexFunc(s.Content.objects, isDefaultAccount)
	if i < 0 || !hasSettings(s.Content.objects[i]) {
		return nil
	}

	stored := s.Content.objects[i]
	o := manifestOf(stored)
	if err := s.create(ctx, o); err != nil {
		return err
	}

	have, err := s.API.Find(ctx, o)
	if err != nil {
		return err
	}
	if have == nil || have.GetUID() == stored.GetUID() || hasSettings(have) {
		return nil
	}

	_, err = s.API.Apply(ctx, o, kube.Applying{As: creator})
	return err
}

// hasSettings reports whether an object contains more than its name. Field managers do not show that: Kubernetes
// records none for an object that was created without fields, until its first server-side apply.
func hasSettings(o *kube.Object) bool {
	const bare = 3 // apiVersion, kind and metadata
	return len(o.Object) > bare || len(o.GetLabels())+len(o.GetAnnotations()) > 0
}

// create creates an object, unless it already exists.
func (s *Survey) create(ctx context.Context, o *kube.Object) error {
	uri, err := s.API.URI(ctx, o)
	if err != nil {
		return err
	}

	err = s.API.Post(ctx, path.Dir(uri)+"?fieldManager="+creator, o.Object)
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// answers records what the cluster did not accept unchanged from the etcd snapshot.
type answers struct {
	sync.Mutex
	refused  map[string]string // the reason, by nameOf
	newPorts []string          // Services

	warnings []string // about databases and quotas
}

// createOrNote creates an object of the etcd snapshot, or records why the cluster refuses it.
func (s *Survey) createOrNote(ctx context.Context, _ int, stored *kube.Object) error {
	o := manifestOf(stored)
	if len(stored.GetOwnerReferences()) > 0 && len(o.GetLabels())+len(o.GetAnnotations()) == 0 {
		o.SetAnnotations(map[string]string{ownerlessAnnotation: ""})
	}

	if returnsFinished(stored) {
		_ = unstructured.SetNestedField(o.Object, true, "spec", "suspend") // every Job has a spec
	}
	if kindOf(o) == "Service" {
		return s.noteRefusal(o, s.createService(ctx, o))
	}
	if err := s.prepareDatabase(o); err != nil {
		return err
	}
	return s.noteRefusal(o, s.create(ctx, o))
}

// retryRefused tries the refused objects once more, because a webhook might have needed an object of a later stage.
func (s *Survey) retryRefused(ctx context.Context) error {
	again := slices.DeleteFunc(slices.Clone(s.missing), func(o *kube.Object) bool {
		_, refused := s.answers.refused[nameOf(o)]
		return !refused
	})
	for _, o := range again {
		delete(s.answers.refused, nameOf(o))
	}
	return each(ctx, again, s.createOrNote)
}

// noteRefusal records that the cluster refuses an object, and lets the restore continue, because a webhook might need a
// workload that is created later. It returns any other error.
func (s *Survey) noteRefusal(o *kube.Object, err error) error {
	busy := apierrors.IsTooManyRequests(err) || apierrors.IsServiceUnavailable(err) || apierrors.IsTimeout(err)
	if kube.Answer(err) == nil || busy {
		return err
	}

	if stageOf(o) <= quotaStage && !s.Partial { // pods would start without a setting, or unconfined
		return outcome.Fail("the cluster refuses "+nameOf(o)+", so no workload was created", kube.Why(err),
			"correct that and run the command again, or restore the rest with --partial")
	}

	s.answers.Lock()
	defer s.answers.Unlock()

	s.answers.refused[nameOf(o)] = kube.Why(err)
	return nil
}

// refused lists the objects that the cluster did not accept, each with the reason.
func (s *Survey) refused() (lines []string) {
	for name, why := range s.answers.refused {
		lines = append(lines, name+": "+why)
	}
	slices.Sort(lines)
	return lines
}

// finish retries refused objects, starts the databases, restores the owners, and removes the progress annotation.
func (s *Survey) finish(ctx context.Context) error {
	if err := s.retryRefused(ctx); err != nil {
		return err
	}
	if err := s.startDatabases(ctx); err != nil {
		return err
	}

	if err := each(ctx, s.Content.objects, s.restoreResult); err != nil {
		return err
	}

	if refused := s.refused(); len(refused) > 0 && !s.Partial {
		return outcome.Fail("the cluster refuses some objects of "+s.name()+"; the others were restored",
			strings.Join(refused, "\n"), "correct that and run the command again, or continue without them with --partial")
	}

	namespace := s.Content.namespace
	if err := each(ctx, append([]*kube.Object{namespace}, s.Content.objects...), s.restoreOwners); err != nil {
		return err
	}
	return s.patch(ctx, namespace, metadataPatch{Annotations: map[string]*string{progressAnnotation: nil}})
}
