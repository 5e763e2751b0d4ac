// Package scaleway is the cloud layer: it finds, makes, changes and removes the
// resources of an estate at Scaleway through the official SDK.
//
// The package api makes the calls, and resources lists, reads and waits. parts.go leads to the other packages below.
// Here, each kind of resource has the files that decide what is the estate's, and change it. The package
// prints nothing and keeps nothing: what exists at Scaleway is the only state.
//
// Three rules hold everywhere. Only what carries the estate's mark is changed
// or deleted. A thing counts as absent only after a complete listing or a
// not-found on it; anything else is an error with exit code 4. Nothing is made
// before looking whether it is already there, so that a run may be killed and
// repeated at any point.
package scaleway
