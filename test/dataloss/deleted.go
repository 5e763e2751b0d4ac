package dataloss

import (
	"context"
	"errors"
	"net/http"
	"path"
	"slices"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// deletedVolume is one that status lists.
type deletedVolume struct{ Claim, Volume, Restore string }

// deleteClaims plays an accident that ends some claims.
func (p *Player) deleteClaims(ctx context.Context, what string, hit []ledger.Store) error {
	retained := slices.DeleteFunc(slices.Clone(hit), func(s ledger.Store) bool {
		name := p.stores.get(ctx, claimURI(s)).Spec.VolumeName
		return p.stores.get(ctx, persistentVolumes+"/"+name).Spec.PersistentVolumeReclaimPolicy != "Retain"
	})
	if err := errors.Join(p.stores.lose(ctx, what, hit[0]), p.stores.awaitDriver(ctx)); err != nil {
		return err
	}

	now := p.stores.read(ctx, p.ledger.Last())
	return errors.Join(p.ledger.ClaimsDeleted(now, hit, retained), p.happened(ctx, hit...))
}

// restoreDeleted runs the command that status prints for a deleted volume, and wants the claim to get that volume.
func (p *Player) restoreDeleted(ctx context.Context, claim ledger.Store, fault script.Fault) error {
	status, err := p.command(ctx, []string{"status", p.Env}, script.Fault{}, ledger.Restore{})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(status.deleted, func(v deletedVolume) bool { return path.Base(v.Claim) == claimOf(claim) })
	if i < 0 {
		return errImpossible
	}

	listed := status.deleted[i]
	want := path.Base(p.stores.get(ctx, persistentVolumes+"/"+listed.Volume).Spec.CSI.VolumeHandle)
	p.lastRestore = strings.Fields(listed.Restore)[1:]
	o, err := p.command(ctx, p.lastRestore, fault, ledger.Restore{})
	if err == nil && o.exit == 0 && p.ledger.Last().Volumes[claim] != want {
		return ledger.DeletedRule.Broken("%s has not got the volume %s", claim, want)
	}
	return err
}

// lacksShop reports whether the namespace is gone or half restored, so that it comes back with a deleted volume.
func (s stores) lacksShop(ctx context.Context) bool {
	o := s.get(ctx, shop)
	return o.status == http.StatusNotFound || strings.Contains(o.Metadata.Annotations["bastide/restoring"], `"volumes"`)
}
