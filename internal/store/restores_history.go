package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/api"
)

// A version of the record of restores counts from the moment that it has a proof, as points have. So a run that is
// killed between the two has changed nothing.

// restoresProof names the version and not only the content, so that an earlier state cannot be written again.
func restoresProof(version, etag string) string {
	return fmt.Sprintf("%s.%x", restoresKey, sha256.Sum256([]byte(cmp.Or(version, "null")+" "+unquoted(etag))))
}

// restoresHistory is what a listing of versions tells of that record.
type restoresHistory struct {
	store    *Store
	versions []minio.ObjectInfo // since its last deletion, the newest first
	proofs   []string
}

func (h *restoresHistory) list(ctx context.Context) error {
	all, err := h.store.list(ctx, minio.ListObjectsOptions{Prefix: restoresKey, WithVersions: true})
	// A store may list delete markers apart from versions.
	slices.SortStableFunc(all, func(a, b minio.ObjectInfo) int { return b.LastModified.Compare(a.LastModified) })
	*h = restoresHistory{store: h.store}
	deleted := false
	for _, o := range all {
		switch {
		case o.IsDeleteMarker && o.Key == restoresKey:
			deleted = true
		case o.IsDeleteMarker:
			h.proofs = append(h.proofs, o.Key)
		case o.Key == restoresKey && !deleted:
			h.versions = append(h.versions, o)
		}
	}
	return err
}

// proofListings bounds the wait for a listing that shows a new proof.
const proofListings = 15

// write returns when the listing shows the proof, because the next change would otherwise undo this one.
func (h *restoresHistory) write(ctx context.Context, text []byte) error {
	o, err := h.store.put(ctx, restoresKey, text, "application/json")
	if err != nil {
		return err
	}
	proof := restoresProof(o.version, o.etag)
	if err := h.store.writeProof(ctx, proof); err != nil {
		return err
	}
	for range proofListings {
		if err := h.list(ctx); err != nil || slices.Contains(h.proofs, proof) {
			return err
		}
		if err := api.Sleep(ctx, h.store.o.Settle); err != nil {
			return err
		}
	}
	return errors.New("the bucket's listing of versions lacks the delete marker " + proof)
}

// mostRestoreVersions is far below the 1,000 versions that Scaleway allows for one object.
const mostRestoreVersions = 200

// prune deletes the versions and proofs from before the record's last deletion, when there are many.
func (h *restoresHistory) prune(ctx context.Context) error {
	all, err := h.store.list(ctx, minio.ListObjectsOptions{Prefix: restoresKey, WithVersions: true})
	last := slices.IndexFunc(all, func(o minio.ObjectInfo) bool {
		return o.Key == restoresKey && o.IsDeleteMarker && o.IsLatest
	})
	if err != nil || len(all) <= mostRestoreVersions || last < 0 {
		return err
	}
	return api.Together(ctx, len(all), func(ctx context.Context, i int) error {
		if i == last || all[i].LastModified.After(all[last].LastModified) {
			return nil
		}
		return h.store.erase(ctx, all[i].Key, all[i].VersionID)
	})
}

// believed is the newest proven version of the record. The record is damaged only if there is none.
func (h *restoresHistory) believed(ctx context.Context) (none Restores, err error) {
	unproven, current, damage := h.read(ctx, "")
	if damage != nil && !errors.Is(damage, errDamaged) {
		return none, damage
	}
	if err := h.list(ctx); err != nil {
		return none, err
	}
	if !slices.ContainsFunc(h.versions, func(v minio.ObjectInfo) bool { return v.VersionID == current.version }) {
		h.versions = slices.Insert(h.versions, 0, minio.ObjectInfo{VersionID: current.version, ETag: current.etag})
	}
	for _, v := range h.versions {
		if slices.Contains(h.proofs, restoresProof(v.VersionID, v.ETag)) {
			r, o, err := h.read(ctx, v.VersionID)
			r.Intent = r.after(o.age)
			return r, cmp.Or(err, r.checkRelease())
		}
	}
	return none, cmp.Or(damage, unproven.after(current.age).checkRelease())
}

// read reads a version of the record, or the current one.
func (h *restoresHistory) read(ctx context.Context, version string) (r Restores, o object, err error) {
	o, err = h.store.getVersion(ctx, restoresKey, version)
	if err == nil && json.Unmarshal(o.body, &r) != nil {
		err = errDamaged
	}
	return r, o, err
}
