package estate

// Edge is where requests from the internet enter the cluster.
type Edge struct {
	// The pools that run the proxy. In a public cluster, their nodes open ports 80 and 443 to the internet.
	Pools []string `yaml:"pools"`
	// In a public cluster, the control plane nodes also run the proxy, and open ports 80 and 443.
	OnControlPlane bool `yaml:"onControlPlane"`
	// The DNS names to serve over HTTPS. Each gets a DNS record and a certificate. A cluster can have up to 63 named
	// hosts, and wildcards besides.
	Hosts []EdgeHost `yaml:"hosts"`
	// The certificate authority that issues the hosts' certificates.
	ACME ACME `yaml:"acme"`
	// The proxy that serves the hosts.
	Proxy string `yaml:"proxy" estate:"default=traefik"`
	// Settings of Traefik, the default proxy.
	Traefik Traefik `yaml:"traefik"`
	// Also serves Ingress objects for the hosts.
	Ingress bool `yaml:"ingress"`
}

// EdgeHost is a name that the edge serves with HTTPS.
type EdgeHost struct {
	// A DNS name, or a wildcard if the host has an `issuer`. It must be in `dns.zone`, unless the host is `external`.
	Name string `yaml:"name" estate:"required,example=app.example.org"`
	// The Service that receives the host's requests, as `NAMESPACE/NAME:PORT`. Without it, write your own HTTPRoutes.
	Service string `yaml:"service"`
	// For a host without `service`, the namespace that contains its HTTPRoutes. Default: any but those of tenants.
	Namespace string `yaml:"namespace"`
	// Marks a host whose DNS is elsewhere. You create the record that `up` prints.
	External bool `yaml:"external"`
	// Marks an external host whose DNS record points to a CDN, so that bastide does not compare the record with the
	// edge's addresses.
	CDN bool `yaml:"cdn"`
	// The IPv4 ranges that are allowed to access the host, 256 at most. Default: all.
	CIDRs []Prefix `yaml:"cidrs"`
	// The name of your own cert-manager Issuer in the namespace `bastide-edge`. Default: `edge.acme`.
	Issuer string `yaml:"issuer"`
	// For a wildcard, lets each tenant route `NAMESPACE` and `APP--NAMESPACE` below it.
	Tenants bool `yaml:"tenants"`
	// The path that `status` requests, or `none`. Default: the shortest path of its routes.
	HealthPath string `yaml:"healthPath"`
}

// ACME is the certificate authority of the edge.
type ACME struct {
	// The contact address of the ACME account.
	Email string `yaml:"email"`
	// The directory URL of the ACME server.
	Server string `yaml:"server" estate:"default=https://acme-v02.api.letsencrypt.org/directory"`
	// A PEM file with the certificate authority of a private ACME server.
	CABundle string `yaml:"caBundle"`

	// Authorities are the certificates that Load found in CABundle, in PEM.
	Authorities string `yaml:"-"`
}

// Traefik is the default proxy of the edge.
type Traefik struct {
	// The tag of `docker.io/library/traefik`. 3.8.3 needs Gateway API 1.7 in `addons.gateway`, and does not fit
	// `edge.ingress`, a host's `cidrs`, or a provider in `edge.traefik.args`; the default is then `v3.7.23`. You get a
	// warning for a vulnerable release, and for one that might not fit the cluster.
	Version string `yaml:"version" estate:"default=v3.8.3"`
	// Extra Traefik arguments, such as `--accesslog=true`, which override those that bastide sets.
	Args []string `yaml:"args"`
	// Tries another pod when one does not accept the connection within half a second. It needs Traefik 3.7.8 or later.
	// Default: on where the proxy supports it.
	Retry bool `yaml:"retry"`
}
