package status

import (
	"path/filepath"
	"strings"

	entrance "bastide/internal/door"
)

// keptConfigs lists the user's files of a kind, kubeconfig or talosconfig. Those of a door last a day and go with it,
// so there is nothing to renew.
func keptConfigs(getenv func(string) string, kind string) []string {
	if getenv(entrance.EstateVariable) != "" {
		return nil
	}
	return filepath.SplitList(getenv(strings.ToUpper(kind)))
}
