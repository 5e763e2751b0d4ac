package session

import (
	"bastide/internal/plan/blueprint"
	"bastide/internal/session/member"
)

// UsesPublicAPI reports whether the user reaches the cluster through its public endpoint alone.
func (v *Survey) UsesPublicAPI() bool { return member.UsesPublicAPI(v.Estate, v.Reader) }

// OfPublicAPI reports whether a step is a part of that endpoint. No node depends on such a step.
func (v *Survey) OfPublicAPI(step blueprint.Step) bool {
	name := v.Estate.PublicAPIBalancer()
	ofBalancer := step.Name == name || step.Name == blueprint.ClosedName(name)
	return v.Estate.Kubernetes.PublicAPI != nil && ofBalancer
}
