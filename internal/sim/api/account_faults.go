package api

import "strings"

// passesNameFilter says whether a name passes the filter in a query. No recording shows whether the filters of IAM,
// projects and secrets compare whole names, so the fault script chooses.
func (c *call) passesNameFilter(name, filter string) bool {
	want := c.query(filter)
	if want != "" && c.region.faults.Account().WholeNames {
		return name == want
	}
	return strings.Contains(name, want)
}

// mayUnblockMail checks a request for a security group. Scaleway ties mail to a verified identity,
// and no recording shows what it answers without one.
func (c *call) mayUnblockMail(in *groupRequest, g *securityGroup) error {
	if in.Protected.or(true) || !g.Protected || c.Verified {
		return nil
	}
	switch c.region.faults.Account().Mail {
	case "allowed":
	case "ignored":
		in.Protected = opt[bool]{}
	default:
		return invalid("enable_default_security", "forbidden", "the organization may not enable SMTP")
	}
	return nil
}

// mayJoin refuses to attach something to a private network that the key cannot change. That is
// reported for Instances; nothing is known of other products.
func (c *call) mayJoin(p *privateNetwork) error {
	r := right{product: "vpc", action: "write", kind: "private_network", project: p.Project}
	if c.region.faults.Account().ReadToAttach {
		r.action = "read"
	}
	return c.needs(r)
}
