package estate

import "time"

// Tenants confines the pods of all namespaces with the label bastide/tenant.
type Tenants struct {
	Pools      []string `yaml:"pools" estate:"required,example=[sandbox]"` // names of the pools that run their pods
	Runtime    string   `yaml:"runtime" estate:"default=gvisor"`           // the sandbox of pods that name none: gvisor or kata
	Internet   *bool    `yaml:"internet" estate:"default=true"`            // whether their pods reach public addresses
	Allow      []Allow  `yaml:"allow"`                                     // what else the pods of all tenants reach
	AllowFrom  []string `yaml:"allowFrom"`                                 // namespaces whose pods reach those of all tenants
	Namespaces []Tenant `yaml:"namespaces"`                                // up creates them with the label

	// Provisioners are the ServiceAccounts that may create tenants at run time, each as NAMESPACE/NAME.
	Provisioners []string `yaml:"provisioners"`

	Quota         *Quota  `yaml:"quota"`         // the most that each tenant may use; without it, there is no limit
	DefaultLimits *Limits `yaml:"defaultLimits"` // for containers that set no limits of their own

	// DrainTimeout is how long the pods of tenants may delay the drain of a node; by default 5m. With never, they can
	// stop a drain, as your own pods can.
	DrainTimeout string `yaml:"drainTimeout"`
	// PriorityClasses are those that the pods of tenants may name; by default none.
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
	Name      string   `yaml:"name" estate:"required,example=acme"` // of the namespace
	Internet  *bool    `yaml:"internet"`                            // wins over tenants.internet
	Allow     []Allow  `yaml:"allow"`                               // what its pods reach on top of tenants.allow
	AllowFrom []string `yaml:"allowFrom"`                           // namespaces whose pods reach its pods, on top of tenants.allowFrom

	Quota         *Quota  `yaml:"quota"`         // wins over tenants.quota, field by field
	DefaultLimits *Limits `yaml:"defaultLimits"` // wins over tenants.defaultLimits, field by field

	People []string `yaml:"people"` // names from people; they work in this namespace, and need no role
	Groups []string `yaml:"groups"` // groups of Kubernetes that work in this namespace, such as oidc:acme
}

// Quota is the most that one tenant may use. A field that the file leaves out has a modest default.
type Quota struct {
	CPU              CPU  `yaml:"cpu"`              // sum of the limits of its pods, such as 2 or 500m
	Memory           Size `yaml:"memory"`           // sum of the limits of its pods, such as 4Gi
	EphemeralStorage Size `yaml:"ephemeralStorage"` // sum of the limits of its pods for the node's disk: logs, emptyDir and written files
	Pods             *int `yaml:"pods"`             // pods that have not ended

	Storage map[string]Size `yaml:"storage"` // sum of its claims, by storage class; it gets nothing of other classes
	// Objects are numbers of objects, by kind in the plural, such as secrets or widgets.example.org.
	Objects map[string]int `yaml:"objects"`
	// Kinds are the custom kinds that it may manage, each with its number of objects, such as {widgets.example.org: 5}.
	Kinds map[string]int `yaml:"kinds"`

	// ObjectSize is the size of its largest object; by default 128Ki. A Secret or a ConfigMap may have eight times that.
	ObjectSize Size `yaml:"objectSize"`
}

// Limits are those of one container.
type Limits struct {
	CPU              CPU  `yaml:"cpu"`              // such as 0.5 or 250m
	Memory           Size `yaml:"memory"`           // such as 256Mi
	EphemeralStorage Size `yaml:"ephemeralStorage"` // of the node's disk, such as 512Mi
}

// CPU is thousandths of a processor, written as 2, 0.5 or 500m.
type CPU int64

// Allow opens one destination to tenants. It has one of to, namespace and cidr.
type Allow struct {
	To        string `yaml:"to"`        // a part of the estate: database, kubernetes or edge
	Namespace string `yaml:"namespace"` // the pods of this namespace
	CIDR      Prefix `yaml:"cidr"`      // a range of IPv4 addresses; it never opens nodes or pods
	Ports     []int  `yaml:"ports"`     // of the namespace or the range; all by default
	Protocol  string `yaml:"protocol"`  // of the ports: tcp, which is the default, or udp
}
