package estate

import "time"

// Tenants confines the pods of all namespaces with the label bastide/tenant.
type Tenants struct {
	// The pools that run the tenants' pods.
	Pools []string `yaml:"pools" estate:"required,example=[sandbox]"`
	// The sandbox runtime for tenant pods that name none.
	Runtime string `yaml:"runtime" estate:"default=gvisor"`
	// Whether tenant pods may connect to public addresses.
	Internet *bool `yaml:"internet" estate:"default=true"`
	// Other destinations to which all tenants may connect. Each rule has one of `to`, `namespace` and `cidr`.
	Allow []Allow `yaml:"allow"`
	// The namespaces whose pods may connect to the pods of all tenants.
	AllowFrom []string `yaml:"allowFrom"`
	// The tenants.
	Namespaces []Tenant `yaml:"namespaces"`
	// The ServiceAccounts that may create tenants at run time, as `NAMESPACE/NAME`. It needs `tenants.quota`.
	Provisioners []string `yaml:"provisioners"`
	// The quota of each tenant. Fields that you omit from the section get their defaults. Default: no quota.
	Quota *Quota `yaml:"quota"`
	// The limits of containers that set none.
	DefaultLimits *Limits `yaml:"defaultLimits"`
	// How long tenant pods can delay a node drain, from `1s` to `1h`. With `never`, they can block a drain, as your own
	// pods can. Default: `5m`.
	DrainTimeout string `yaml:"drainTimeout"`
	// The PriorityClasses that tenant pods are allowed to use. Default: none.
	PriorityClasses []string `yaml:"priorityClasses"`
}

// Drain returns DrainTimeout as a duration, or 0 if the pods of tenants are drained like all others. t may be nil.
func (t *Tenants) Drain() time.Duration {
	if t == nil {
		return 0
	}
	d, _ := time.ParseDuration(t.DrainTimeout) // validation has checked it
	return d
}

// Tenant is the namespace of one tenant.
type Tenant struct {
	// The tenant's namespace, which `up` creates and labels.
	Name string `yaml:"name" estate:"required,example=acme"`
	// Whether this tenant's pods may connect to public addresses. Default: `tenants.internet`.
	Internet *bool `yaml:"internet"`
	// This tenant's destinations, in addition to `tenants.allow`.
	Allow []Allow `yaml:"allow"`
	// The namespaces that may connect to this tenant, in addition to `tenants.allowFrom`.
	AllowFrom []string `yaml:"allowFrom"`
	// Overrides `tenants.quota` field by field, and inside `storage` and `objects` key by key.
	Quota *Quota `yaml:"quota"`
	// Overrides `tenants.defaultLimits` field by field.
	DefaultLimits *Limits `yaml:"defaultLimits"`
	// The members of `people` who work in the namespace. They do not need a `role`.
	People []string `yaml:"people"`
	// The groups with access to the namespace, named as Kubernetes sees them, such as `oidc:acme`.
	Groups []string `yaml:"groups"`
}

// Quota is the most that one tenant may use. A field that the file leaves out has a modest default.
type Quota struct {
	// The sum of the CPU limits of the tenant's pods, such as `0.5` or `500m`. Default: `2`.
	CPU CPU `yaml:"cpu"`
	// The sum of the memory limits of the tenant's pods, such as `4Gi` or `4GB`. Default: `3Gi`.
	Memory Size `yaml:"memory"`
	// The sum of the pods' ephemeral storage limits, which cover logs, `emptyDir` and files that containers write.
	// Default: `6Gi`.
	EphemeralStorage Size `yaml:"ephemeralStorage"`
	// The maximum number of pods that have not terminated. Default: `20`.
	Pods *int `yaml:"pods"`
	// The total size of the tenant's claims for each storage class, such as `{scw-bssd: 20Gi}`. The tenant cannot use
	// other classes. Default: none.
	Storage map[string]Size `yaml:"storage"`
	// The maximum object counts, such as `{secrets: 200, widgets.example.org: 5}`. Its `pods` counts running and
	// finished pods, and defaults to `quota.pods` plus 30. Default: a limit for each standard kind.
	Objects map[string]int `yaml:"objects"`
	// The custom kinds that the tenant may manage, each with its maximum count, such as `{widgets.example.org: 5}`. The
	// count overrides the same kind in `objects`. Default: none.
	Kinds map[string]int `yaml:"kinds"`
	// The maximum size of one object, roughly as JSON, from `32Ki` to `1Mi`. Secrets and ConfigMaps can be eight times
	// as large, which by default leaves 750 KiB for a Helm release's data. Default: `128Ki`.
	ObjectSize Size `yaml:"objectSize"`
}

// Limits are those of one container.
type Limits struct {
	// The CPU limit of a container that sets none. Default: `250m`.
	CPU CPU `yaml:"cpu"`
	// The memory limit of a container that sets none. Default: `256Mi`.
	Memory Size `yaml:"memory"`
	// The ephemeral storage limit of a container that sets none. Default: `512Mi`.
	EphemeralStorage Size `yaml:"ephemeralStorage"`
}

// CPU is thousandths of a processor, written as 2, 0.5 or 500m.
type CPU int64

// Allow opens one destination to tenants. It has one of to, namespace and cidr.
type Allow struct {
	// Allows connections to this part of the cluster.
	To string `yaml:"to"`
	// Allows connections to the pods in this namespace.
	Namespace string `yaml:"namespace"`
	// Allows connections to this IPv4 range. It never matches nodes, pods or Scaleway's metadata service. `0.0.0.0/0`
	// covers the internet, but not the private network.
	CIDR Prefix `yaml:"cidr"`
	// The ports that the rule allows; an empty list is refused. TCP ports 50000 and 50001, and in a public cluster also
	// 6443, stay blocked unless you list them, because new nodes listen on them. Default: all.
	Ports []int `yaml:"ports"`
	// The protocol that the rule allows. Default: `tcp`.
	Protocol string `yaml:"protocol"`
}
