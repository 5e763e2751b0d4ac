package blueprint

// These steps are files in the environment's folder. The team layer adds them to a graph.

// Credentials are the file of a person who is no admin. Keys, addresses and authorities are digests.
type Credentials struct {
	Role, Talos, Keys, Addresses, Authorities string
	Unknown                                   string // why the addresses are not known yet
	Valid                                     string
}

func (Credentials) Kind() Kind { return KindCredentials }

func (c Credentials) Attributes() []Attribute {
	addresses := routine("addresses", c.Addresses)
	addresses.Unknown = c.Unknown
	return []Attribute{inPlace("role", c.Role), inPlace("talos", c.Talos), inPlace("keys", c.Keys), addresses,
		routine("authorities", c.Authorities), routine("valid", c.Valid)}
}

// Recipients are those who open the secrets bundle. The step is in a graph only while it has work.
type Recipients struct{ Names, Digest string }

func (Recipients) Kind() Kind { return KindRecipients }

func (r Recipients) Attributes() []Attribute {
	return []Attribute{inPlace("admins", r.Names), inPlace("keys", r.Digest)}
}

// AddFile adds a step for credentials or recipients, and returns its ID.
func (g *Graph) AddFile(name string, spec Spec, needs ...string) string {
	return g.add(Step{Kind: spec.Kind(), Name: name, Needs: needs, Spec: spec})
}
