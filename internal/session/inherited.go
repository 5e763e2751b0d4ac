package session

import (
	"slices"
	"sync"
	"sync/atomic"

	"bastide/internal/estate"
	"bastide/internal/incluster"
	"bastide/internal/secretref"
	"bastide/internal/talos"
)

// Unmentioned returns what the file takes from its base without a mention, and the estate may not have yet. The
// commands that cannot refuse such a file leave these things out.
func Unmentioned(s *Session) []estate.Inherited {
	all := estate.Unmentioned(s.Estate)
	// An earlier release applied such files, and the estate then has all of it. The pod's file is from an up.
	if len(all) == 0 || s.Pod() != nil || s.Memory.FileWasAppliedLast() {
		return nil
	}
	login := s.inUse.oidc.Load()
	return slices.DeleteFunc(slices.Clone(all), func(thing estate.Inherited) bool {
		return (thing.Field == estate.OIDCField && login != nil && *login == *s.Estate.Kubernetes.OIDC) ||
			(thing.Field == estate.AuditWebhookField && s.inUse.auditWebhook.Load())
	})
}

// inUse is what the control plane has in place of unmentioned settings, which a repair keeps. The session remembers it,
// because the repair may reset the nodes that show it.
type inUse struct {
	oidc         atomic.Pointer[estate.OIDC]
	auditWebhook atomic.Bool // it is the file's
}

// learnSettings reports whether the survey has left out a setting that the control plane has.
func learnSettings(s *Session, v *Survey) (wasLeftOut bool) {
	leftOut := func(field string) bool {
		return slices.ContainsFunc(v.Inherited, func(thing estate.Inherited) bool { return thing.Field == field })
	}
	lacksLogin := leftOut(estate.OIDCField) && v.Estate.Kubernetes.OIDC == nil
	if v.Cluster == nil || (!lacksLogin && !leftOut(estate.AuditWebhookField)) {
		return false
	}

	has := talos.SettingsInUse(v.Cluster, s.Estate.Kubernetes.APIServer.AuditWebhook)
	if has.OIDC != nil && lacksLogin {
		s.inUse.oidc.Store(has.OIDC)
		wasLeftOut = true
	}
	if has.AuditWebhook && leftOut(estate.AuditWebhookField) {
		s.inUse.auditWebhook.Store(true)
		wasLeftOut = true
	}
	if wasLeftOut {
		forgetPodFiles(s)
	}
	return wasLeftOut
}

// forgetPodFiles makes the session read them when it next needs them.
func forgetPodFiles(s *Session) {
	s.podFiles.Store(new(sync.OnceValues(func() (incluster.Files, error) { return PodFiles(s) })))
}

// PodFiles returns the files for a new maintenance pod, which cannot tell what its file has inherited.
func PodFiles(s *Session) (incluster.Files, error) {
	return incluster.ReadFiles(s.Estate, func(file estate.Whole) {
		file.LeaveOut(Unmentioned(s))
		file.EncryptNothingTo(s.Vault().Strangers())
	})
}

// UsesSecret reports whether an add-on gets the value of a secret.
func (v *Survey) UsesSecret(addOn, name string) bool {
	if addOn == estate.MaintainName {
		return slices.Contains(v.Estate.Maintenance.Variables(), name)
	}
	return len(secretref.UsesOf(v.Estate).Of(name).OfAddOn(addOn)) > 0
}
