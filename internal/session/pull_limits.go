package session

import (
	"cmp"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

// withPullTime lengthens the default limits of the waits that depend on image pulls. It keeps limits that are set.
func withPullTime(l reach.Limits, e *estate.Estate) reach.Limits {
	extra := addons.ExtraPullTime(e)
	defaults := reach.Defaults()

	l.Etcd = cmp.Or(l.Etcd, defaults.Etcd+extra)
	l.Ready = cmp.Or(l.Ready, defaults.Ready+extra)
	l.Pull = cmp.Or(l.Pull, defaults.Pull+extra)
	return l
}
