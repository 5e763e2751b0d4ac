package estate

import (
	"net/netip"
	"time"
)

// Roster holds the facts about an estate that are read from Scaleway, and that its file does not have.
type Roster struct {
	// Leaving are nodes that left the file and still run, with their addresses: control plane nodes,
	// and workers of a public estate. Firewalls let them in until they are gone.
	Leaving  map[string]netip.Addr
	Placed   map[string]string // the zones of the nodes that exist
	Types    map[string]string // their Instance types
	Extras   []string          // the names of the nodes that the autoscaler added
	Fenced   []netip.Addr      // of servers in lost zones, which the cluster shuts out
	Door     netip.Addr        // the address that the gateway has or gets in the private network; see DoorAddress
	Registry string            // the host from which nodes pull installers; empty for the public Image Factory
	Expires  time.Time         // the new deadline of a throw-away estate; zero for all others

	// DumpedEngine is the engine of the newest dump, if the database is gone and the file names no engine.
	DumpedEngine string
	// Unlisted is what Scaleway says of Instance types that the built-in table lacks, by their names.
	Unlisted map[string]InstanceType
}

// With returns a copy of the estate with the given roster. The estate that was parsed stays unchanged.
func (e Estate) With(r Roster) *Estate {
	e.Roster = r
	return &e
}
