package estate

// vpcRules check network.vpc.
type vpcRules struct{ *source }

// validateVPC checks network.vpc, and refuses settings that are unsafe or do not work among neighbours.
func (s vpcRules) validateVPC(e *Estate) {
	const (
		path      = "network.vpc"
		unguarded = "any machine in the VPC could configure a new node"
	)

	switch id := e.Network.VPC; {
	case id == "":
	case !canonicalUUID.MatchString(id):
		s.refuse(path, quoted(id)+" is not the ID of a VPC", "an ID is a UUID, without a region before it",
			"copy it from `scw vpc vpc list`")
	case e.Public():
		s.refuse(path, "has no use", "a public estate has no private network",
			"remove the line, or write network.mode: private")
	case e.HasMetal():
		s.refuse(path, "does not work with Elastic Metal", "such a node has no routes to the VPC's other networks",
			"remove the line, or use Instances in all pools")
	case e.Talos.Snapshot != "":
		s.refuse(path, "does not work with talos.snapshot", "that disk has no firewall for the first boot, so "+unguarded,
			"remove talos.snapshot")
	case !e.GuardsFirstBoot():
		s.refuse(path, "needs talos.firstBootFirewall", "without it, "+unguarded,
			"remove talos.firstBootFirewall")
	case e.Admin.OpenToTheWorld:
		s.refuse(path, "does not work with admin.openToTheWorld",
			"every SSH key of the project would lead into the VPC from anywhere",
			"list your addresses in admin.cidrs, or use admin.admitCaller")
	}
}
