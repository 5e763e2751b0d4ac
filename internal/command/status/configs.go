package status

import (
	"path/filepath"
	"strings"

	entrance "bastide/internal/door"
)

// keptConfigs lists the user's files of one kind, kubeconfig or talosconfig. It returns none inside a door, whose files
// last a day and are deleted when it closes, so there is nothing to renew.
func keptConfigs(getenv func(string) string, kind string) []string {
	if getenv(entrance.EstateVariable) != "" {
		return nil
	}
	return filepath.SplitList(getenv(strings.ToUpper(kind)))
}
