package estate

// Person is one member of the team, or a program such as CI, with credentials of their own.
type Person struct {
	// The person's name, which appears in their certificates and in the audit log.
	Name string `yaml:"name" estate:"required,example=ada"`
	// The SSH public key, or its file, with which the person logs in to the bastion. A non-admin's key needs an entry
	// in `acknowledged`. With `kubernetes.publicApi`, kubectl works without an SSH key.
	SSHKey string `yaml:"sshKey"`
	// The age public key to which the person's credentials are encrypted.
	AgeKey string `yaml:"ageKey" estate:"required,example=age1..."`
	// The person's role. Only an admin can decrypt the secrets bundle.
	Role string `yaml:"role"`
	// Instead of a role, Kubernetes groups to which you bind roles yourself.
	Groups []string `yaml:"groups"`
	// Gives a non-admin the `os:reader` role in the Talos API, with which they can gain access to all Secrets.
	Talos *bool `yaml:"talos" estate:"default=false"`

	// PublicKey is SSHKey as one line, type and key without comment, read by Load.
	PublicKey string `yaml:"-"`
}

// PublicAPI gives a private estate a public load balancer that leads to Kubernetes's API, and to nothing else.
type PublicAPI struct {
	// 1 to 60 public IPv4 ranges that are allowed to connect. The size limits of `admin.cidrs` apply.
	CIDRs []Prefix `yaml:"cidrs" estate:"required,example=[203.0.113.20/32]"`
	// The name of the endpoint's DNS record, if the file has `dns.zone`. Default: `NAME-api`.
	Name string `yaml:"name"`
	// Allows wider ranges, such as `0.0.0.0/0`, with a warning.
	OpenToTheWorld bool `yaml:"openToTheWorld"`
}
