package scaleway

import (
	"slices"

	"bastide/internal/estate"
)

// becameExternal says whether a record is that of a host which is external now. It stays, because visitors need it
// until the new name servers answer.
func (it Item) becameExternal(e *estate.Estate) bool {
	isHost := func(h estate.EdgeHost) bool { return h.External && h.Name == it.Name }
	return it.isHost() && slices.ContainsFunc(e.Edge.Hosts, isHost)
}

func handOverRecord(name string) string {
	return "the DNS record " + name + " stays at Scaleway, but bastide no longer updates it: the host is external; " +
		"in the Scaleway console, delete it when the name has moved, or clear its comment to keep it as your own"
}
