package cli

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
)

// expandHome replaces a leading ~ in the flags that say where to write. Shells leave it as it is in --out=~/file.
func expandHome(cmd *cobra.Command) error {
	for _, name := range []string{"out", "dir", "report", "metrics"} {
		flag := cmd.Flags().Lookup(name)
		if flag == nil {
			continue
		}
		first, rest, _ := strings.Cut(flag.Value.String(), "/")
		if first != "~" {
			continue
		}

		home, err := os.UserHomeDir()
		if err != nil {
			return outcome.Refuse("--"+name+" begins with ~", "your home directory is not known",
				"set HOME, or give the full path").Because(err)
		}
		if err := flag.Value.Set(filepath.Join(home, rest)); err != nil {
			return err
		}
	}
	return nil
}
