//go:build soak

package e2e

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/test/e2e/observer"
)

var (
	releaseSeed    = flag.Uint64("seed", 1, "that of TestSearchForUnannouncedEffects")
	releaseMinutes = flag.Float64("minutes", 2, "how long TestSearchForUnannouncedEffects draws releases")
)

// Each release changes some values of a chart, and the observer judges its plan.
func TestSearchForUnannouncedEffects(t *testing.T) {
	t.Parallel()
	p := scriptsIn("")
	p.Files = []string{"testdata/releases/search.txt"}
	p.Cmds = map[string]func(*testscript.TestScript, bool, []string){"stage": stage, "ends": ends,
		"search": func(ts *testscript.TestScript, _ bool, _ []string) { searchReleases(t, ts) }}
	testscript.Run(t, p)
}

// releaseValues are the choices for each value of the chart. The first is that of the first release.
var releaseValues = map[string][]string{
	"tag":           {"1.4.2", "1.4.3", "2.0.0"},
	"replicas":      {"2", "0", "1", "4", "omitted"},
	"variables":     {"A B", "B A", "A", "C A B"},
	"label":         {"one", "two"},
	"podLabel":      {"one", "two"},
	"strategy":      {"RollingUpdate", "Recreate"},
	"autoscaler":    {"none", "1", "3"},
	"site":          {"site", "renamed"},
	"storeTag":      {"17.1", "17.2"},
	"storeReplicas": {"2", "1", "0"},
	"storeUpdates":  {"RollingUpdate", "OnDelete"},
	"storeOrdinal":  {"0", "1"},
	"storeClaims":   {"Retain", "Delete"},
	"agent":         {"1", "2", "none"},
	"job":           {"none", "1", "2", "suspended"},
	"hook":          {"none", "pre-upgrade", "post-upgrade"},
	"cronJob":       {"true", "false", "none"},
	"setting":       {"one", "two", "none"},
	"definition":    {"wide", "narrow"},
	"database":      {"17.1", "17.2", "none"},
}

func searchReleases(t *testing.T, ts *testscript.TestScript) {
	random := rand.New(rand.NewPCG(*releaseSeed, 1))
	values := map[string]string{}
	var names []string
	for name, choices := range releaseValues {
		values[name] = choices[0]
		names = append(names, name)
	}
	slices.Sort(names)

	o := &observer.Observer{Region: ts.Getenv("REGION_DIR"), URL: ts.Getenv("SCW_API_URL")}
	counts := map[string]int{}
	changes := []string{"the first release"}
	for end := time.Now().Add(time.Duration(*releaseMinutes * float64(time.Minute))); time.Now().Before(end); {
		for _, e := range judgeRelease(ts, o, values, counts) {
			t.Errorf("seed %d, plan %d, %s: %s, and the plan has not announced it:\n%s", *releaseSeed, counts["plans"],
				changes, e, ts.ReadFile("said"))
		}
		changes = nil
		for range 1 + random.IntN(5)/3 {
			name := names[random.IntN(len(names))]
			others := slices.DeleteFunc(slices.Clone(releaseValues[name]), func(v string) bool { return v == values[name] })
			next := others[random.IntN(len(others))]
			changes = append(changes, fmt.Sprintf("%s: %s -> %s", name, values[name], next))
			values[name] = next
		}
	}
	t.Logf("seed %d: %v", *releaseSeed, counts)
}

// judgeRelease applies values, lets the controllers finish, and returns the effects that the plan has not announced.
func judgeRelease(
	ts *testscript.TestScript, o *observer.Observer, values map[string]string, counts map[string]int,
) []observer.Effect {
	text, err := json.Marshal(values)
	ts.Check(err)
	ts.Check(os.WriteFile(filepath.Join(ts.Getenv("ENV"), "values.yaml"), text, 0o600))

	ctx := context.Background()
	ts.Check(o.Begin(ctx))
	failure := ts.Exec("bastide", "up", ts.Getenv("ENV"), "--yes")
	said := ts.ReadFile("stdout") + ts.ReadFile("stderr")
	ts.Check(os.WriteFile(ts.MkAbs("said"), []byte(said), 0o600))
	ts.Check(ts.Exec("sh", "-e", "operate.sh"))

	effects, unannounced, err := o.End(ctx, said)
	ts.Check(err)
	ts.Check(ts.Exec("sh", "-e", "queue.sh"))

	counts["plans"]++
	if failure != nil {
		counts["refused or failed"]++
	}
	if strings.Contains(said, "nothing reboots or restarts") {
		counts["assured"]++
	}
	for _, e := range effects {
		counts[string(e.What)]++
	}
	return unannounced
}
