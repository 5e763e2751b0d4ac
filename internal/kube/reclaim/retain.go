package reclaim

import (
	"context"
	"encoding/json"
	"fmt"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// RetainError says that a volume would still be deleted with its claim.
type RetainError struct {
	Binding Binding
	Err     error
}

func (e *RetainError) Error() string {
	return fmt.Sprintf("the volume of the claim %s could not be retained: %v", e.Binding, e.Err)
}

func (e *RetainError) Unwrap() error { return e.Err }

// Retain gives volumes the reclaim policy Retain. For one that has it already, it only tries to leave its mark.
func Retain(ctx context.Context, api *kube.Client, bindings []Binding) error {
	for _, b := range bindings {
		if Retains(&b.Volume) && RetainedByBastide(&b.Volume) {
			continue
		}

		held, err := b.waitsAfterDeletion(ctx, api)
		if err != nil {
			return err
		}
		if held { // with Retain the object would vanish, and a restore needs it
			continue
		}

		err = api.Patch(ctx, kube.PersistentVolumes.Named(b.Volume.Name), RetainPatch(string(b.Claim.UID)))
		if err != nil && !apierrors.IsNotFound(err) && !Retains(&b.Volume) {
			return &RetainError{b, err}
		}
	}
	return nil
}

// waitsAfterDeletion reports whether the PersistentVolume is deleted, and the admission policy will hold it. For a user
// who may never read that policy it reports false, because Retain at least keeps the data.
func (b Binding) waitsAfterDeletion(ctx context.Context, api *kube.Client) (bool, error) {
	if b.Volume.DeletionTimestamp == nil || Retains(&b.Volume) {
		return false, nil
	}

	applied, err := ReadSettings(ctx, api)
	if err != nil && !apierrors.IsForbidden(err) {
		return false, fmt.Errorf("could not find out whether the deleted volume of the claim %s is held: %w", b, err)
	}
	return applied.KeepsWaiting(b), nil
}

// RetainPatch returns the change that SetRetain makes to the volume of a claim, as a merge patch.
func RetainPatch(claimUID string) json.RawMessage {
	return fmt.Appendf(nil, `{"spec":{"persistentVolumeReclaimPolicy":"Retain"},"metadata":{"annotations":{%q:%q}}}`,
		retainedAnnotation, claimUID)
}

// ListTerminating lists the deleted claims that pods still hold. It makes one call if there is none.
func ListTerminating(ctx context.Context, api *kube.Client) ([]Binding, error) {
	return list(ctx, api, func(c core.PersistentVolumeClaim) bool { return c.DeletionTimestamp != nil })
}

// RetainTerminating retains the volumes of all terminating claims, and returns those claims.
func RetainTerminating(ctx context.Context, api *kube.Client) ([]Binding, error) {
	all, err := ListTerminating(ctx, api)
	if err != nil {
		return nil, err
	}
	return all, Retain(ctx, api, all)
}

// RetainCommand returns the command with which a user retains the volume.
func (b Binding) RetainCommand() advice.Command {
	return advice.Kubectl("patch", "persistentvolume", b.Volume.Name, "--patch", string(RetainPatch(string(b.Claim.UID))))
}

// SaveFirst returns what has to come before any advice to end the pods of some claims. It is empty if that costs no
// volume.
func SaveFirst(bindings []Binding) (do advice.Advice) {
	for _, b := range bindings {
		if b.Terminating() && !Retains(&b.Volume) {
			do = do.And(advice.Sayf("first save the volume of the deleted claim %s with `%s`", b.String(), b.RetainCommand()))
		}
	}
	return do
}

// RestoreCommand returns the command that creates the claim again with this volume.
func (b Binding) RestoreCommand() advice.Command {
	return advice.Bastide("restore", advice.Env, "--namespace", b.Claim.Namespace, "--claim", b.Claim.Name,
		"--volume", b.Volume.Name)
}

// Warning tells the user that a terminating claim goes now, and how to get it back.
func (b Binding) Warning() string {
	return advice.Sayf("the claim %s was deleted, and goes when its pods end; its volume is retained, "+
		"and `%s` gives it back", b.String(), b.RestoreCommand()).Text
}
