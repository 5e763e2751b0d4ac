package program

import "fmt"

// The programs of make tools are one release of Kubernetes that plays others.
const (
	// SameKinds is the oldest minor version that serves all kinds which their scheduler and controllers watch.
	SameKinds = 34
	// oldest is the oldest minor version that their API server can play.
	oldest = 32
)

// Played is the version that their API server plays for one such as v1.36.3.
func Played(version string) string {
	minor := 0
	if _, err := fmt.Sscanf(version, "v1.%d.", &minor); err == nil && minor < oldest {
		return fmt.Sprintf("v1.%d.0", oldest)
	}
	return version
}
