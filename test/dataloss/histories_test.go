//go:build cluster || soak

// Handshakes take a sixth of the time, and more with post-quantum keys.
//go:debug tlsmlkem=0

package dataloss

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"

	"bastide/internal/vault"
	"bastide/test/dataloss/script"
)

var (
	minutes       = flag.Float64("minutes", 0, "begin new histories for this long, instead of a fixed number")
	firstSeed     = flag.Uint64("seed", 1, "that of the first history")
	scripts       = flag.String("scripts", "testdata/scripts/*.txt", "the saved histories")
	found         = flag.String("found", "", "the folder for failing histories; with it, they are shrunk first")
	allPods       = flag.Bool("pod", false, "give each history in process the pod of maintain, instead of every third")
	allSpares     = flag.Bool("spare", false, "let a host die next to a spare worker in each history, instead of every fifth")
	allColleagues = flag.Bool("colleague", false, "let a colleague use the console in each history, instead of every fourth")
	allHostPaths  = flag.Bool("host-path", false, "play local data in a hostPath in each history, instead of every seventh")
	mostSteps     = flag.Int("steps", 0, "in process, skip the seeds whose histories have more steps than this")
	goOn          = flag.Bool("go-on", false, "search on after a failure")
)

func TestMain(m *testing.M) {
	vault.BundleOptions = []secrets.Option{secrets.WithECDSAServiceAccountKey()} // an RSA key takes longer than a history
	os.Exit(m.Run())
}

func TestSavedScripts(t *testing.T) {
	files, err := filepath.Glob(*scripts)
	if len(files) == 0 {
		t.Fatalf("no file matches %s: %v", *scripts, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			counts := map[string]int{}
			v := playInProcess(t, readScript(t, file), counts)
			t.Log("\n" + v.log)
			must(t, v.err)
			if counts[kills] < strings.Count(v.played.String(), "kill-") {
				t.Error("a kill has not struck, because the command makes fewer such calls")
			}
			if strings.Contains(v.played.String(), "keys=") && (counts[keysDeleted] == 0 || counts[iamFollowed] == 0) {
				t.Error("no API key was deleted, or no script of iam has run")
			}
			if counts[filesRestored] < strings.Count(v.played.String(), "file=") {
				t.Error("a last snapshot was not restored, because destroy has printed no file or the restore has refused")
			}
			if strings.Contains(v.played.String(), "lose host") && counts[volumesMoved] == 0 {
				t.Error("no volume has left the dead worker")
			}
			if strings.Contains(v.played.String(), "colleague") && counts["(impossible at their moment)"] > 0 {
				t.Error("a step of a history with the colleague has done nothing")
			}
			if counts["round"]+counts["round old"] < strings.Count(v.played.String(), "round") {
				t.Error("a round was not played, because there is no such pod")
			}
		})
	}
}

// Each script in testdata/open shows a fault that bastide still has, and names the broken rule in its first line.
func TestOpenFaults(t *testing.T) {
	files, err := filepath.Glob("testdata/open/*.txt")
	must(t, err)

	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			must(t, err)

			v := playInProcess(t, readScript(t, file), map[string]int{})
			t.Logf("%v\n%s", v.err, v.log)
			if !strings.HasPrefix(string(text), "# "+string(v.rule())+"\n") {
				t.Error("the script no longer breaks its rule; if the fault is fixed, move it to testdata/scripts")
			}
		})
	}
}

func readScript(t *testing.T, file string) script.History {
	text, err := os.ReadFile(file)
	must(t, err)
	h, err := script.Parse(string(text))
	must(t, err)
	return h
}

func TestSearchInProcess(t *testing.T) {
	counts := map[string]int{}
	search(t, "in process", 4, counts, func(seed uint64) verdict {
		h := script.Generate(seed)
		if seed%3 == 0 || *allPods {
			h = script.WithPod(seed)
		}
		if seed%5 == 0 || *allSpares {
			h = script.WithSpareWorker(seed)
		}
		if (seed%4 == 0 && !*allPods && !*allSpares) || *allColleagues {
			h = script.WithColleague(seed)
		}
		if (seed%7 == 0 && !*allPods && !*allSpares && !*allColleagues) || *allHostPaths {
			h = script.WithHostPath(seed)
		}
		if *mostSteps > 0 && len(h) > *mostSteps {
			return verdict{}
		}

		counts["(histories begun)"]++
		v := playInProcess(t, h, counts)
		if v.rule() == "" || *found == "" {
			return v
		}
		t.Logf("seed %d before it is shrunk, which can lead to another fault of the same rule: %v\n%s", seed, v.err, v.log)
		script.Shrink(v.played, func(shorter script.History) bool {
			again := playInProcess(t, shorter, map[string]int{})
			if again.rule() == v.rule() {
				v = again
			}
			return again.rule() == v.rule()
		})
		return v
	})
}

// search plays a number of seeds, or as many as fit into the minutes of the flag.
func search(t *testing.T, level string, number uint64, counts map[string]int, play func(seed uint64) verdict) {
	began := time.Now()
	seed := *firstSeed
	for ; (*goOn || !t.Failed()) && ((*minutes == 0 && seed < *firstSeed+number) || time.Since(began).Minutes() < *minutes); seed++ {
		after := time.Since(began).Round(time.Second)
		v := play(seed)
		if v.err == nil {
			continue
		}
		t.Errorf("seed %d, after %s and %d passed histories: %v\n%s", seed, after, counts["histories"], v.err, v.log)
		if *found != "" {
			file := filepath.Join(*found, fmt.Sprintf("%s-%d.txt", strings.ReplaceAll(level, " ", "-"), seed))
			must(t, os.WriteFile(file, fmt.Appendf(nil, "# %s\n%s", strings.ReplaceAll(v.err.Error(), "\n", "\n# "), v.played), 0o600))
			t.Log("saved as " + file)
		}
	}
	fmt.Printf("%s, seeds %d to %d: %d histories passed, with %d steps\n", level, *firstSeed, seed-1, counts["histories"], counts["steps"])
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		if kind != "histories" && kind != "steps" {
			fmt.Printf("%7d %s\n", counts[kind], kind)
		}
	}
}
