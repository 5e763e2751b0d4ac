package estate

// HealthCheck is a condition on objects of Kubernetes. It holds if there are some, and it is true of each.
type HealthCheck struct {
	APIVersion string     `yaml:"apiVersion" estate:"required,example=apps/v1"`                         // of the objects, such as ceph.rook.io/v1
	Kind       string     `yaml:"kind" estate:"required,example=StatefulSet"`                           // of the objects, such as CephCluster
	Namespace  string     `yaml:"namespace"`                                                            // by default all
	Name       string     `yaml:"name"`                                                                 // by default all objects of the kind
	Expr       Expression `yaml:"expr" estate:"required,example=status.readyReplicas == spec.replicas"` // in CEL, with the variables metadata, spec, status and object
	Timeout    string     `yaml:"timeout" estate:"default=10m"`                                         // how long a node waits for it
}

// Expression is a text in CEL. It can have several lines.
type Expression string
