package estate

// Edge is where requests from the internet enter the cluster.
type Edge struct {
	Pools          []string   `yaml:"pools"`                          // pools that run the proxy; in a public estate, their ports 80 and 443 are open to everybody
	OnControlPlane bool       `yaml:"onControlPlane"`                 // control plane nodes of a public estate do so too
	Hosts          []EdgeHost `yaml:"hosts"`                          // names that get a DNS record, a certificate and a listener of the Gateway
	ACME           ACME       `yaml:"acme"`                           // where the certificates come from
	Proxy          string     `yaml:"proxy" estate:"default=traefik"` // what serves the Gateway: traefik or cilium
	Traefik        Traefik    `yaml:"traefik"`                        // settings of the default proxy

	Ingress bool `yaml:"ingress"` // the proxy also serves Ingresses for the hosts
}

// EdgeHost is a name that the edge serves with HTTPS.
type EdgeHost struct {
	Name      string `yaml:"name" estate:"required,example=app.example.org"` // a full name, or a wildcard if it has an issuer; in dns.zone, unless the host is external
	Service   string `yaml:"service"`                                        // NAMESPACE/NAME:PORT that gets its requests; without it, write an HTTPRoute
	Namespace string `yaml:"namespace"`                                      // without service: the namespace of its HTTPRoutes; by default any that is not a tenant's

	External bool     `yaml:"external"` // its DNS is elsewhere, so you create the record that up prints
	CDN      bool     `yaml:"cdn"`      // with external: its record leads to a CDN or proxy in front of the edge
	CIDRs    []Prefix `yaml:"cidrs"`    // only these addresses get an answer; by default all

	Issuer  string `yaml:"issuer"`  // your own cert-manager Issuer in bastide-edge; by default edge.acme orders the certificate
	Tenants bool   `yaml:"tenants"` // for a wildcard: each tenant may route NAMESPACE and APP--NAMESPACE below it

	HealthPath string `yaml:"healthPath"` // the path that status requests, or none; by default the shortest of its routes
}

// ACME is the certificate authority of the edge.
type ACME struct {
	Email    string `yaml:"email"`                                                                  // contact of the account
	Server   string `yaml:"server" estate:"default=https://acme-v02.api.letsencrypt.org/directory"` // address of its directory
	CABundle string `yaml:"caBundle"`                                                               // PEM file with the authorities by which to trust a private server

	// Authorities are the certificates that Load found in CABundle, in PEM.
	Authorities string `yaml:"-"`
}

// Traefik is the default proxy of the edge.
type Traefik struct {
	Version string   `yaml:"version" estate:"default=v3.8.3"` // tag of docker.io/library/traefik; v3.7.23 by default where 3.8 does not fit, such as with ingress or cidrs
	Args    []string `yaml:"args"`                            // more arguments, such as --accesslog=true; they win over those that bastide sets

	Retry bool `yaml:"retry"` // try another pod when one does not accept the connection within half a second; on by default
}
