package cnpg

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
)

// Sequence brings back a database whose volumes are restored. The operator sees the steps in this order, and each can
// be repeated after an interruption:
//
//  1. Fence a database that has a WAL archive and gets older data, before an instance can start on that data. It would
//     replay or overwrite the archive.
//  2. Pause the operator. It would replace an instance whose claim is deleted, or start one too early.
//  3. Elect the primary, once all claims have their volumes. The operator goes by its status, or by the labels of the
//     claims. If those are of another time than the volumes, it promotes a standby, and removes all rows that the
//     standby lacks from the real primary.
//  4. Set that primary in the status, if there is one, because the status counts before the labels.
//  5. Suspend failovers. The operator would promote a standby while the primary replays its log, and so discard the
//     rows that only the primary has.
//  6. Resume the operator, unless the database is fenced. This is last, because the pause tells a later run that work
//     is left.
//
// Where the database is decides which methods take the steps:
//
//   - It exists: Fence (1) and Pause (2) before its claims are replaced, and Start (3 to 6) afterwards.
//   - It is missing: Elect (3) while no operator knows of it, PrepareManifest (1, 2) before it is created, and
//     ResumeWithoutFailover (5, 6) afterwards.
//   - It is in an etcd snapshot: [Restored.PrepareStored] (1, 5). No operator runs yet, and the status is of the same
//     time as the volumes.
type Sequence struct {
	Database
	Claims    []metav1.Object // those of its claims that are restored; an election needs all
	FromPoint []string        // those with the data of a restore point, unless the database exists
}

// ForExisting returns a sequence for each existing database that has some of the claims.
func ForExisting(
	ctx context.Context, api *kube.Client, namespace, manager string, claims []metav1.Object,
) (all []Sequence, _ error) {
	if !slices.ContainsFunc(claims, func(claim metav1.Object) bool { return ClusterOf(claim) != "" }) {
		return nil, nil
	}

	live, _, err := List(ctx, api, namespace, manager)
	if err != nil {
		return nil, err
	}

	for _, d := range live {
		own := slices.DeleteFunc(slices.Clone(claims), func(claim metav1.Object) bool { return !d.Owns(claim) })
		if len(own) > 0 {
			all = append(all, Sequence{Database: d, Claims: own})
		}
	}
	return all, nil
}

// ForMissing returns the sequence for a database that has to be created. The caller adds its claims.
func ForMissing(api *kube.Client, manager string, manifest *kube.Object) Sequence {
	return Sequence{Database: Database{manifest, api, manager}}
}

// Fence stops PostgreSQL in all instances, and pauses the operator. Only the user ends that.
func (s Sequence) Fence(ctx context.Context) error {
	change := map[string]map[string]labels.Set{"metadata": {"annotations": fenceFor(s.GetName())}}
	err := s.api.PatchAs(ctx, s.manager, s.uri(), change)
	if err != nil && s.operatorIsStopped(ctx) {
		return ErrOperatorStopped
	}
	return err
}

// Pause keeps the operator from starting or replacing instances.
func (s Sequence) Pause(ctx context.Context) error {
	if s.Paused() {
		return nil
	}

	before := s.GetAnnotations()[loopAnnotation]
	err := s.annotate(ctx, new("disabled"), &before)
	if err != nil && s.operatorIsStopped(ctx) { // its webhook then refuses every change
		return nil
	}
	return err
}

// ElectionError is the reason why Start could not find the primary.
type ElectionError struct{ error }

// Start lets the operator start the instance that wrote last to the new volumes. It returns the election's warnings.
func (s Sequence) Start(ctx context.Context) (warnings []string, _ error) {
	if !s.hasChoice() {
		return nil, s.resume(ctx)
	}

	result, err := s.Elect(ctx)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, ElectionError{err}
	}

	if err := s.setPrimary(ctx, result.Primary); err != nil {
		return result.Warnings, err
	}
	return result.Warnings, s.ResumeWithoutFailover(ctx)
}

// ResumeWithoutFailover suspends failovers, and then resumes the operator.
func (s Sequence) ResumeWithoutFailover(ctx context.Context) error {
	change := map[string]map[string]string{"status": {"phase": restartPhase}}
	if err := s.api.PatchAs(ctx, s.manager, s.uri()+"/status", change); err != nil {
		return err
	}
	return s.resume(ctx)
}

// ComesBackFenced reports whether a missing or stored database gets a fence. See NeedsFence for one that exists.
func (s Sequence) ComesBackFenced() bool { return len(s.FromPoint) > 0 && hasArchive(s.Object) }

// PrepareManifest fences a missing database if that is needed, and pauses it if it has standbys. It also keeps the
// operator from deleting the claim of an instance that has joined after the snapshot.
func (s Sequence) PrepareManifest(warn func(...string)) error {
	if s.ComesBackFenced() {
		markFenced(s.Object)
	}
	if !s.hasChoice() {
		return nil
	}

	markPaused(s.Object)
	stored, _, _ := unstructured.NestedInt64(s.Object.Object, "spec", "instances")
	instances := int64(len(s.dataClaims()))
	if stored >= instances {
		return nil
	}

	warn(fmt.Sprintf("the database %s has %d instances instead of %d, one for each volume; "+
		"it does not fail over until all are ready, or you lower spec.instances", s.GetName(), instances, stored))
	return unstructured.SetNestedField(s.Object.Object, instances, "spec", "instances")
}

// prepareStored fences a stored database if that is needed, and suspends its failover if its primary was running and
// is restored.
func (s Sequence) prepareStored(restored Restored, warn func(string)) error {
	if s.ComesBackFenced() {
		markFenced(s.Object)
		warn(FenceNotice(s))
	}

	current, _, _ := unstructured.NestedString(s.Object.Object, "status", "currentPrimary")
	target, _, _ := unstructured.NestedString(s.Object.Object, "status", "targetPrimary")
	ready, _, _ := unstructured.NestedInt64(s.Object.Object, "status", "readyInstances")
	if current != target || ready == 0 || !restored[s.GetNamespace()+"/"+current] {
		return nil
	}

	if err := unstructured.SetNestedField(s.Object.Object, restartPhase, "status", "phase"); err != nil {
		return err
	}
	return delayForPlugins(s.Object, warn)
}
