package session

import (
	"context"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/incluster"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/identity"
	"bastide/internal/session/podsetup"
)

// podInstaller gives a survey's add-on maintain what lies outside the cluster.
func (s *Session) podInstaller(v *Survey, l *addons.Layer) *podsetup.Installer {
	r := v.Request
	return &podsetup.Installer{AddOns: l, API: s.API(), Bucket: s.Store, Notice: s.Notice,
		Renew: r.Renew || r.Upgrade || r.Recovery != nil, Restoring: r.Recovery != nil}
}

// podFacts comes after the keys were read.
func (s *Session) podFacts(ctx context.Context, i *podsetup.Installer, known plan.Known) (pod profile.Pod, err error) {
	pod = i.Facts(ctx, known)
	s.KeysRead(func(program string, key identity.Key) bool {
		pod.KeyLives[program] = incluster.KeyLife{Created: key.Created.UTC(), Expires: key.Expires.UTC()}
		return true
	})
	if bundle := s.bundle.Load(); bundle != nil {
		pod.Settings = incluster.Settings{Keyring: bundle.Keyring(), Stage: bundle.Stage(), Continues: bundle.Continues(),
			Rekeying: bundle.Whole()}
	}
	if s.Estate.PodFileError() == nil { // otherwise the restore leaves the pod out
		pod.Files, err = s.podFiles()
	}
	return pod, err
}

func (s *Session) observeAddOns(ctx context.Context, v *Survey) error {
	if m := s.Pod(); m != nil {
		return s.observe(ctx, v, blueprint.LayerAddOns, addons.FromInside{Layer: v.AddOns, Claimants: m.Claimants})
	}
	err := s.observe(ctx, v, blueprint.LayerAddOns, v.Installer)
	v.Layers[blueprint.LayerAddOns] = s.leaving(v, v.Installer)
	v.leaveOutAddOns()
	v.noteHeldAddOns()
	return err
}
