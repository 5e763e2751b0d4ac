package estate

// Person is one member of the team, or a program such as CI, with credentials of their own.
type Person struct {
	Name   string   `yaml:"name" estate:"required,example=ada"`       // in their certificates, and so in the audit log
	SSHKey string   `yaml:"sshKey"`                                   // public key that opens the bastion: a file, or the key itself
	AgeKey string   `yaml:"ageKey" estate:"required,example=age1..."` // age public key to which their credentials are encrypted
	Role   string   `yaml:"role"`                                     // reader, operator or admin; only an admin opens the secrets bundle
	Groups []string `yaml:"groups"`                                   // instead of a role: Kubernetes groups, to which you bind roles yourself
	Talos  *bool    `yaml:"talos" estate:"default=false"`             // true lets a person who is no admin read Talos's API, which leads to all Secrets

	// PublicKey is SSHKey as one line, type and key without comment, read by Load.
	PublicKey string `yaml:"-"`
}

// PublicAPI gives a private estate a public load balancer that leads to Kubernetes's API, and to nothing else.
type PublicAPI struct {
	CIDRs []Prefix `yaml:"cidrs" estate:"required,example=[203.0.113.20/32]"` // public IPv4 ranges that may connect
	Name  string   `yaml:"name"`                                              // in dns.zone; by default ESTATE-api
	// OpenToTheWorld allows ranges such as 0.0.0.0/0. Each run then says so.
	OpenToTheWorld bool `yaml:"openToTheWorld"`
}
