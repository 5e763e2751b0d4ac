package plan

import (
	"net"

	"bastide/internal/plan/blueprint"
)

// Details are what Scaleway says of a resource beyond its spec. bastide does not compare them, but
// another program that takes the resource over does.
type Details struct {
	Tags         []string // all of them, in Scaleway's order
	BucketTags   map[string]string
	Description  string
	Protected    bool              // an Instance cannot be deleted
	Boots        bool              // an Instance's first volume is marked as the one to boot from
	Snapshot     string            // ID of the snapshot that a volume was created from, while that exists
	Rules        []blueprint.Rule  // of a security group, in its order; PortTo is 0 where Scaleway names no end
	Offer        string            // ID of the offer of Elastic Metal
	Options      map[string]string // of Elastic Metal: names by ID
	Records      map[string]string // of a name in DNS: values by ID
	Encrypted    bool              // a database's volume
	InitSettings map[string]string // with which a database was created

	Checks map[string]RecordCheck // of a name in DNS: health checks by ID
}

// RecordCheck is the health check of a DNS record.
type RecordCheck struct {
	IPs                        []net.IP
	URL, Text, Agent, Strategy string
}
