package estate

// HealthCheck is a condition on objects of Kubernetes. It holds if there are some, and it is true of each.
type HealthCheck struct {
	// The API version of the objects to check, such as `apps/v1`.
	APIVersion string `yaml:"apiVersion" estate:"required,example=apps/v1"`
	// The kind of the objects to check, such as `StatefulSet`.
	Kind string `yaml:"kind" estate:"required,example=StatefulSet"`
	// Limits the check to this namespace. Default: all.
	Namespace string `yaml:"namespace"`
	// Limits the check to objects with this name. Default: all.
	Name string `yaml:"name"`
	// A CEL expression, which can use the variables `metadata`, `spec`, `status` and `object`.
	Expr Expression `yaml:"expr" estate:"required,example=status.readyReplicas == spec.replicas"`
	// How long bastide waits for the check to pass before it drains each node, from `1s` to `24h`.
	Timeout string `yaml:"timeout" estate:"default=10m"`
}

// Expression is a text in CEL. It can have several lines.
type Expression string
