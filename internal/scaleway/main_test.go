package scaleway_test

import (
	"os"
	"testing"

	"bastide/internal/tier"
)

func TestMain(m *testing.M) {
	tier.FewChecks(3) // each is the life of an estate
	os.Exit(tier.Run(m))
}
