package scaleway_test

import (
	"os"
	"testing"

	"bastide/internal/tier"
)

func TestMain(m *testing.M) {
	os.Exit(tier.Run(m))
}
