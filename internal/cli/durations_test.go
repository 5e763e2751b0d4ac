package cli

import (
	"testing"
	"time"

	"github.com/spf13/cobra"
)

func TestFlagsTakeTimesAsTheFileDoes(t *testing.T) {
	root, sub := &cobra.Command{}, &cobra.Command{}
	ttl := sub.Flags().Duration("ttl", 0, "")
	root.AddCommand(sub)
	spellDurations(root)
	for text, want := range map[string]time.Duration{"2d": 48 * time.Hour, "90 min": 90 * time.Minute, "500ms": time.Second / 2} {
		if err := sub.Flags().Set("ttl", text); err != nil || *ttl != want {
			t.Errorf("%s: got %s, %v", text, *ttl, err)
		}
	}
}
