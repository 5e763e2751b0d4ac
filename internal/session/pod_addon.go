package session

import (
	"context"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/incluster"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/identity"
	"bastide/internal/session/podsetup"
)

// podInstaller returns the installer for the parts of the add-on maintain that are outside the cluster.
func (s *Session) podInstaller(v *Survey, l *addons.Layer) *podsetup.Installer {
	r := v.Request
	return &podsetup.Installer{
		AddOns:    l,
		API:       s.API(),
		Bucket:    s.Store,
		Notice:    s.Notice,
		Renew:     r.Renew || r.Upgrade || r.Recovery != nil,
		Restoring: r.Recovery != nil,
	}
}

// podFacts returns what the maintenance pod is rendered from. The API keys have to be read before it is called.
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
		pod.Files, err = (*s.podFiles.Load())()
	}
	if repairs := i.AddOns.Partial != nil || i.AddOns.ForNodes != nil; repairs && err != nil {
		s.partial.LoseKey(estate.MaintainName, err) // that leaves the pod out too
		return pod, nil
	}
	return pod, err
}

func (s *Session) observeAddOns(ctx context.Context, v *Survey) error {
	if m := s.Pod(); m != nil {
		return s.observe(ctx, v, blueprint.LayerAddOns, addons.FromInside{Layer: v.AddOns, Claimants: m.Claimants})
	}

	err := s.observe(ctx, v, blueprint.LayerAddOns, v.Installer)
	// The survey is completed even after an error, with the add-ons that were observed.
	v.Layers[blueprint.LayerAddOns] = s.skipUnreadable(v, v.Installer)
	v.leaveOutAddOns()
	v.noteHeldAddOns()
	if v.Request.PostponesSafeguards {
		postponeNewSafeguards(ctx, s, v)
	}
	if broken := v.Request.Broken; broken != nil {
		broken.leaveOut(v, s.blockedSafeguards(ctx, v))
		v.Layers[blueprint.LayerAddOns] = broken.tolerate(v, v.Layers[blueprint.LayerAddOns])
	}
	return err
}
