package api

import (
	"net/http"
	"strings"

	"bastide/internal/sim/fault"
)

// Object storage has its own protocol, handler and keys, but the same rights. It asks the
// region with these methods.

// KeyMade finds a key that was created in the region by its access key.
func (r *Region) KeyMade(accessKey string) (secretKey, project string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k, ok := r.world.APIKeys.get(accessKey)
	if !ok {
		return "", "", false
	}
	return k.Secret, k.DefaultHome, true
}

// Bearer is the user or application of an access key, as a bucket policy names it.
func (r *Region) Bearer(accessKey string) (principal string, owner bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &call{world: r.world, req: new(http.Request)}
	k, made := r.world.APIKeys.get(accessKey)
	if !made {
		k = c.theirKey(accessKey)
	}
	if k.Application != "" {
		return "application_id:" + k.Application, false
	}
	return "user_id:" + k.User, k.User == c.defaultProject()
}

// ObjectRight says whether a secret key has the right to an action on buckets, objects or
// policies in a project, and which rule of the fault script took it away, if any. An
// expired key has no rights. The fault script counts each call.
func (r *Region) ObjectRight(secretKey, project, thing, action string) (ok bool, rule string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	need := right{product: "object", action: action, kind: thing, project: project}
	k, err := (&call{world: r.world}).credential(secretKey)
	if err != nil || !k.may(need) {
		return false, ""
	}
	if thing == "object" && action == "write" && r.faults.Disproves(fault.BackupUpload) { // parts of an upload, and ACLs
		need.action = "read"
		if !k.may(need) {
			return false, ""
		}
		need.action = action
	}
	name, hit := r.faults.Permission(func(names []string) bool { return denied(names, need) })
	if hit {
		rule = ruled(name)
	}
	return !hit, rule
}

// ruled is what the log says of a call from which the fault script took a right.
func ruled(rule string) string { return strings.TrimSpace("permission " + rule) }
