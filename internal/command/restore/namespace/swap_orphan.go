package namespace

import (
	"cmp"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube/reclaim"
	"bastide/internal/store"
)

// Orphan is a volume at Scaleway that no PersistentVolume refers to, as after the restore of an older etcd snapshot.
type Orphan struct {
	Zone, ID string
	Size     int64                  // bytes
	Like     *core.PersistentVolume // says how it is mounted
}

// persistentVolume returns the object that a swap creates for it.
func (o Orphan) persistentVolume(name string) *core.PersistentVolume {
	v := volumeLike(*o.Like, name, NewVolume{Size: o.Size, From: store.PointVolume{Zone: o.Zone}}, o.ID)
	return &v
}

// Named returns the PersistentVolume that has a name, or whose volume has that ID at Scaleway; nil if there is none.
func (s *Storage) Named(nameOrID string) *core.PersistentVolume {
	for i := range s.volumes {
		if handle := reclaim.HandleOf(&s.volumes[i]); handle != "" && handle.ID() == nameOrID {
			return cmp.Or(s.volume(nameOrID), &s.volumes[i])
		}
	}
	return s.volume(nameOrID)
}

// AnyVolumeOf returns a volume in Block Storage that a claim has or had; nil if there is none.
func (s *Storage) AnyVolumeOf(claim string) *core.PersistentVolume {
	if current := s.VolumeOf(claim); reclaim.HandleOf(current) != "" {
		return current
	}

	for i, v := range s.volumes {
		if s.ClaimOf(v.Name) == claim && reclaim.HandleOf(&v) != "" {
			return &s.volumes[i]
		}
	}
	return nil
}

// existingVolume returns the PersistentVolume with the data that a claim gets, or the one that an orphan will have. It
// is nil if that data is still in a restore point.
func (s *SwapSurvey) existingVolume(x *exchange) *core.PersistentVolume {
	v := cmp.Or(s.have.volume(x.target), s.have.volume(x.Volume))
	if v == nil && x.Orphan.ID != "" {
		return x.Orphan.persistentVolume(x.target)
	}
	return v
}
