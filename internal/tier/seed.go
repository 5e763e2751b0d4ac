package tier

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// seed is fixed, so that a commit always gives the same result. The soak tier draws one.
var seed = sync.OnceValues(func() (uint64, error) {
	drawn := Pick(1, 1, rand.Uint64N(1<<32)+1)
	n, err := strconv.ParseUint(cmp.Or(os.Getenv("BASTIDE_SEED"), fmt.Sprint(drawn)), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("BASTIDE_SEED must be a whole number: %w", err)
	}
	return n, nil
})

// Rand returns the random numbers of one test, and logs how to get them again.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	n, err := seed()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("repeat this run with BASTIDE_SEED=%d", n)
	return rand.New(rand.NewPCG(n, 0))
}

// seedRapid leaves alone a seed from the command line.
var seedRapid = sync.OnceValue(func() error {
	n, err := seed()
	if err != nil || flag.Lookup("rapid.seed").Value.String() != "0" {
		return err
	}
	return flag.Set("rapid.seed", fmt.Sprint(n))
})

// FewChecks lets the properties of a slow package try n values each, and rapid's usual number in the soak tier.
// Call it in TestMain. -rapid.checks asks for another number.
func FewChecks(n int) {
	if err := flag.Set("rapid.checks", fmt.Sprint(Pick(n, n, 100))); err != nil {
		panic(err)
	}
}

// Check is rapid.Check with the tier's seed. Without one, rapid would try other values in each run.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	if err := seedRapid(); err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, property)
}
