package estate

// To add a chart to Addons, follow "Add a built-in add-on" in doc.go.

// Addons is what the cluster runs besides Kubernetes itself.
type Addons struct {
	// `false` disables every built-in add-on that does not set `enabled: true`.
	Defaults *bool `yaml:"defaults" estate:"default=true"`
	// Cilium, the pod network.
	Cilium Cilium `yaml:"cilium"`
	// The Gateway API, which Cilium serves.
	Gateway GatewayAPI `yaml:"gateway"`
	// Scaleway's cloud controller, which creates load balancers for Services.
	CloudController CloudController `yaml:"cloudController"`
	// Scaleway's storage driver, which creates volumes for pods.
	Storage Storage `yaml:"storage"`
	// Kubelet certificates that the cluster signs.
	KubeletCertificates KubeletCertificates `yaml:"kubeletCertificates"`
	// gVisor, for pods that request it.
	Sandbox Sandbox `yaml:"sandbox"`
	// metrics-server, for `kubectl top` and HorizontalPodAutoscalers.
	MetricsServer MetricsServer `yaml:"metricsServer"`
	// cert-manager, which issues certificates for workloads.
	CertManager CertManager `yaml:"certManager"`
	// A Kubernetes Secret with the API key that reads the application's secrets, for a program such as External
	// Secrets.
	SecretsKey *SecretsKey `yaml:"secretsKey"`
	// Your own Kubernetes objects, which `up` applies.
	Manifests []Manifests `yaml:"manifests"`
	// Helm charts, which `up` renders and applies. Each has a `path` or a `repository`.
	Charts []Chart `yaml:"charts"`
}

// Cilium connects pods and Services. Without it, Talos's flannel does.
type Cilium struct {
	// Uses Cilium instead of flannel. It cannot change later. Default: `true`.
	Enabled *bool `yaml:"enabled"`
	// The version of the chart at `https://helm.cilium.io`.
	Version string `yaml:"version" estate:"default=1.20.6"`
	// Chart values, which override those that bastide sets.
	Values map[string]any `yaml:"values"`
	// Values files. Later files override earlier ones, and `values` overrides all files.
	ValuesFiles []string `yaml:"valuesFiles"`
	// Lets pods choose the pod of a Service for each new socket, so that DNS recovers from a dead node as soon as
	// Kubernetes notices. It has no effect with gVisor, Kata or Cilium's Gateways. A proxy that keeps its DNS socket
	// for days, such as nginx, can then stay with a DNS pod that is gone. Remove it before you install KubeVirt, or a
	// service mesh such as Istio.
	SocketLB bool `yaml:"socketLB"`
}

// GatewayAPI is the kinds Gateway, HTTPRoute and others, which Cilium serves.
type GatewayAPI struct {
	// Installs the add-on, which needs Cilium. `edge.hosts` switches it on.
	Enabled *bool `yaml:"enabled" estate:"default=false"`
	// The Gateway API release. Its own admission policy refuses a return to an older minor version.
	Version string `yaml:"version" estate:"default=v1.7.1"`

	// KindsOnly says that only edge.hosts asks for the kinds, for Traefik. Cilium then serves no Gateways.
	KindsOnly bool `yaml:"-"`
}

// CloudController is Scaleway's program that tells Kubernetes the zone and type of each node,
// and makes load balancers for Services of type LoadBalancer.
type CloudController struct {
	// Installs the add-on, which needs an API key from `bastide iam`. Default: `true` in a private cluster.
	Enabled *bool `yaml:"enabled"`
	// The Secret Manager secret that stores the add-on's API key. Default: `NAME-cloud-controller`.
	Key string `yaml:"key"`
	// The name prefix of its load balancers; `init` writes `NAME-service-`. Externally managed load balancers need a
	// prefix. The controller does not delete load balancers with a different prefix, so do not change it while Services
	// have load balancers.
	Prefix string `yaml:"prefix"`
}

// Storage is Scaleway's storage driver. It makes block volumes for PersistentVolumeClaims.
type Storage struct {
	// Installs the add-on, which needs an API key from `bastide iam`. Default: `true` in a private cluster, `false` in
	// a public one.
	Enabled *bool `yaml:"enabled"`
	// The Secret Manager secret that stores the add-on's API key. Default: `NAME-storage`.
	Key string `yaml:"key"`
	// How long the volume of a deleted claim is kept, from `1h` to `365d`. With `never`, it is deleted at once.
	// Default: `7d`.
	KeepDeleted string `yaml:"keepDeleted"`
}

// KubeletCertificates gives each kubelet a certificate that the cluster's authority signed.
type KubeletCertificates struct {
	// Installs the add-on, which metrics-server needs. Default: `true`.
	Enabled *bool `yaml:"enabled"`
}

// Sandbox runs pods in gVisor if they have the RuntimeClass gvisor.
type Sandbox struct {
	// Installs the add-on, which needs the extension `siderolabs/gvisor`. Default: `true` with that extension.
	Enabled *bool `yaml:"enabled"`
}

// MetricsServer measures what pods use, for kubectl top and autoscalers.
type MetricsServer struct {
	// Installs the add-on.
	Enabled *bool `yaml:"enabled" estate:"default=false"`
	// The version of the chart at `https://kubernetes-sigs.github.io/metrics-server`.
	Version string `yaml:"version" estate:"default=3.14.0"`
	// Chart values, which override those that bastide sets.
	Values map[string]any `yaml:"values"`
	// Values files. Later files override earlier ones, and `values` overrides all files.
	ValuesFiles []string `yaml:"valuesFiles"`
}

// CertManager makes certificates for workloads, such as from Let's Encrypt.
type CertManager struct {
	// Installs the add-on.
	Enabled *bool `yaml:"enabled" estate:"default=false"`
	// The version of the chart at `oci://quay.io/jetstack/charts/cert-manager`. A vulnerable release gets a warning.
	Version string `yaml:"version" estate:"default=v1.21.4"`
	// Chart values, which override those that bastide sets.
	Values map[string]any `yaml:"values"`
	// Values files. Later files override earlier ones, and `values` overrides all files.
	ValuesFiles []string `yaml:"valuesFiles"`
}

// Manifests are files of Kubernetes objects that belong together.
type Manifests struct {
	// The name of your add-on.
	Name string `yaml:"name" estate:"required,example=monitoring"`
	// Manifests in YAML or JSON, as files or `https://` URLs. Default: required without `kustomization`.
	Files []string `yaml:"files"`
	// A folder with a `kustomization.yaml`, which bastide builds.
	Kustomization string `yaml:"kustomization"`
	// The namespace for objects that name none, as with `kubectl apply --namespace`. An object that names another
	// namespace is an error, unless it is cluster-scoped. bastide creates the namespace if no add-on defines it.
	Namespace string `yaml:"namespace"`
}

// Chart is a Helm chart and the values that it gets. It has a path or a repository.
type Chart struct {
	// The name of the add-on and of the release.
	Name string `yaml:"name" estate:"required,example=traefik"`
	// The chart's folder or archive.
	Path string `yaml:"path"`
	// The `https://` URL of the chart repository, or the `oci://` URL of the chart itself.
	Repository string `yaml:"repository"`
	// The chart's name in the repository. It is not allowed with `oci://`. Default: the add-on's name.
	Chart string `yaml:"chart"`
	// The chart's exact version. Default: required with `repository`.
	Version string `yaml:"version"`
	// The archive's SHA-256, as `sha256:...`. `addons.lock` pins it too.
	Digest string `yaml:"digest"`
	// The release's namespace. `up` creates it if no add-on defines it.
	Namespace string `yaml:"namespace" estate:"default=default"`
	// The Pod Security level of that namespace.
	PodSecurity string `yaml:"podSecurity"`
	// Values files. Later files override earlier ones, and `values` overrides all files.
	ValuesFiles []string `yaml:"valuesFiles"`
	// The chart's values.
	Values map[string]any `yaml:"values"`
}

// GitOps is Argo CD and the repository that it reads.
type GitOps struct {
	// The URL of the git repository, which begins with `https://`, `ssh://` or `git@`.
	Repository string `yaml:"repository" estate:"required,example=https://github.com/example/platform"`
	// The folder in the repository that contains the manifests.
	Path string `yaml:"path" estate:"default=."`
	// The branch, tag or commit.
	Revision string `yaml:"revision" estate:"default=HEAD"`
	// For a private repository, the Secret Manager secret that stores an SSH key, or a user and a password.
	Credentials string `yaml:"credentials"`
	// Increase this number to generate a new Argo CD admin password.
	PasswordVersion int `yaml:"passwordVersion" estate:"default=1"`
	// The version of the chart `argo-cd` at `https://argoproj.github.io/argo-helm`. A vulnerable release gets a
	// warning.
	Version string `yaml:"version" estate:"default=10.21.3"`
	// Chart values, which override those that bastide sets.
	Values map[string]any `yaml:"values"`
	// Values files. Later files override earlier ones, and `values` overrides all files.
	ValuesFiles []string `yaml:"valuesFiles"`
}
