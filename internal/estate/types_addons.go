package estate

// To add a chart to Addons, follow "Add a built-in add-on" in doc.go.

// Addons is what the cluster runs besides Kubernetes itself.
type Addons struct {
	// Defaults switches on cilium, cloudController, storage and kubeletCertificates, and
	// sandbox if gVisor is in talos.extensions, each unless its own enabled is false.
	Defaults            *bool               `yaml:"defaults" estate:"default=true"`
	Cilium              Cilium              `yaml:"cilium"`              // the network plug-in
	Gateway             GatewayAPI          `yaml:"gateway"`             // HTTP and TLS from outside to Services
	CloudController     CloudController     `yaml:"cloudController"`     // connects Kubernetes with Scaleway
	Storage             Storage             `yaml:"storage"`             // volumes for pods
	KubeletCertificates KubeletCertificates `yaml:"kubeletCertificates"` // signed certificates for kubelets
	Sandbox             Sandbox             `yaml:"sandbox"`             // gVisor for pods that ask for it
	MetricsServer       MetricsServer       `yaml:"metricsServer"`       // what pods use
	CertManager         CertManager         `yaml:"certManager"`         // certificates for workloads
	SecretsKey          *SecretsKey         `yaml:"secretsKey"`          // an API key for a program that reads the application's secrets
	Manifests           []Manifests         `yaml:"manifests"`           // your own Kubernetes objects, which up applies and keeps
	Charts              []Chart             `yaml:"charts"`              // Helm charts, which up renders and then applies and keeps
}

// Cilium connects pods and Services. Without it, Talos's flannel does.
type Cilium struct {
	Enabled *bool          `yaml:"enabled"`                         // it cannot change after the cluster was created
	Version string         `yaml:"version" estate:"default=1.20.6"` // of the chart at https://helm.cilium.io
	Values  map[string]any `yaml:"values"`                          // of the chart; they win over those that bastide sets

	ValuesFiles []string `yaml:"valuesFiles"` // files with more values; later ones win, and values over all

	// SocketLB lets pods choose the pod of a Service for each new socket, so that no DNS query follows an older one to a
	// dead node. It has no effect while a node has gVisor or Kata.
	SocketLB bool `yaml:"socketLB"`
}

// GatewayAPI is the kinds Gateway, HTTPRoute and others, which Cilium serves.
type GatewayAPI struct {
	Enabled *bool  `yaml:"enabled" estate:"default=false"`  // needs Cilium; edge.hosts switches it on
	Version string `yaml:"version" estate:"default=v1.7.1"` // of the kinds; their own policy refuses a return to an older minor version

	// KindsOnly says that only edge.hosts asks for the kinds, for Traefik. Cilium then serves no Gateways.
	KindsOnly bool `yaml:"-"`
}

// CloudController is Scaleway's program that tells Kubernetes the zone and type of each node,
// and makes load balancers for Services of type LoadBalancer.
type CloudController struct {
	Enabled *bool  `yaml:"enabled"` // needs an API key; bastide iam has the commands
	Key     string `yaml:"key"`     // secret in Secret Manager with that key; by default NAME-cloud-controller
	Prefix  string `yaml:"prefix"`  // begins the names of its load balancers; do not change it while Services have some
}

// Storage is Scaleway's storage driver. It makes block volumes for PersistentVolumeClaims.
type Storage struct {
	Enabled *bool  `yaml:"enabled"` // needs an API key; bastide iam has the commands
	Key     string `yaml:"key"`     // secret in Secret Manager with that key; by default NAME-storage

	// KeepDeleted is how long a volume stays after its claim is deleted; by default 7d. With never, it goes at once.
	KeepDeleted string `yaml:"keepDeleted"`
}

// KubeletCertificates gives each kubelet a certificate that the cluster's authority signed.
type KubeletCertificates struct {
	Enabled *bool `yaml:"enabled"` // metrics-server needs it
}

// Sandbox runs pods in gVisor if they have the RuntimeClass gvisor.
type Sandbox struct {
	Enabled *bool `yaml:"enabled"` // needs siderolabs/gvisor in talos.extensions
}

// MetricsServer measures what pods use, for kubectl top and autoscalers.
type MetricsServer struct {
	Enabled *bool          `yaml:"enabled" estate:"default=false"`  // whether the estate has it
	Version string         `yaml:"version" estate:"default=3.14.0"` // of the chart at https://kubernetes-sigs.github.io/metrics-server
	Values  map[string]any `yaml:"values"`                          // of the chart; they win over those that bastide sets

	ValuesFiles []string `yaml:"valuesFiles"` // files with more values; later ones win, and values over all
}

// CertManager makes certificates for workloads, such as from Let's Encrypt.
type CertManager struct {
	Enabled *bool          `yaml:"enabled" estate:"default=false"`   // whether the estate has it
	Version string         `yaml:"version" estate:"default=v1.21.4"` // of the chart at oci://quay.io/jetstack/charts/cert-manager
	Values  map[string]any `yaml:"values"`                           // of the chart; they win over those that bastide sets

	ValuesFiles []string `yaml:"valuesFiles"` // files with more values; later ones win, and values over all
}

// Manifests are files of Kubernetes objects that belong together.
type Manifests struct {
	Name string `yaml:"name" estate:"required,example=monitoring"` // such as monitoring

	Files         []string `yaml:"files"`         // with the objects in YAML or JSON: local, or at an address with https://
	Kustomization string   `yaml:"kustomization"` // folder with a kustomization.yaml, which bastide builds
	Namespace     string   `yaml:"namespace"`     // for the objects that name none, as with kubectl apply --namespace
}

// Chart is a Helm chart and the values that it gets. It has a path or a repository.
type Chart struct {
	Name        string         `yaml:"name" estate:"required,example=traefik"` // name of the add-on, and of the release in the chart's templates
	Path        string         `yaml:"path"`                                   // folder or archive of the chart
	Repository  string         `yaml:"repository"`                             // its address with https://, or that of the chart itself with oci://
	Chart       string         `yaml:"chart"`                                  // name of the chart in the repository; by default that of the add-on
	Version     string         `yaml:"version"`                                // of the chart in the repository, such as 41.3.0
	Digest      string         `yaml:"digest"`                                 // of the archive, such as sha256:...; addons.lock has it too
	Namespace   string         `yaml:"namespace" estate:"default=default"`     // up creates it if no add-on has it
	PodSecurity string         `yaml:"podSecurity"`                            // what pods in its namespace may do: privileged, baseline or restricted
	ValuesFiles []string       `yaml:"valuesFiles"`                            // files with values; later ones win
	Values      map[string]any `yaml:"values"`                                 // they win over those of the files
}

// GitOps is Argo CD and the repository that it reads.
type GitOps struct {
	Repository      string         `yaml:"repository" estate:"required,example=https://github.com/example/platform"` // its address, with https:// or ssh://
	Path            string         `yaml:"path" estate:"default=."`                                                  // folder in it with Applications or other objects
	Revision        string         `yaml:"revision" estate:"default=HEAD"`                                           // branch, tag or commit
	Credentials     string         `yaml:"credentials"`                                                              // secret in Secret Manager with an SSH key, or a user and password; none for a public repository
	PasswordVersion int            `yaml:"passwordVersion" estate:"default=1"`                                       // raise it to make a new admin password
	Version         string         `yaml:"version" estate:"default=10.21.3"`                                         // of the chart argo-cd at https://argoproj.github.io/argo-helm
	Values          map[string]any `yaml:"values"`                                                                   // of the chart; they win over those that bastide sets

	ValuesFiles []string `yaml:"valuesFiles"` // files with more values; later ones win, and values over all
}
