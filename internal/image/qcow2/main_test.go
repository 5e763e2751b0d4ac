package qcow2

import (
	"os"
	"testing"

	"bastide/internal/tier"
)

func TestMain(m *testing.M) {
	tier.FewChecks(20) // each writes a disk
	os.Exit(m.Run())
}
