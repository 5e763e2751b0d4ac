package wizard

import (
	"os"
	"testing"

	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
)

func TestMain(m *testing.M) {
	talostest.QuickKeys()
	os.Exit(tier.Run(m))
}
