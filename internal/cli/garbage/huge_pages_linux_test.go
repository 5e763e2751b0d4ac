package garbage

import (
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// reportVariable makes the test program print whether its heap is on huge pages.
const reportVariable = "BASTIDE_TEST_REPORT_HUGE_PAGES"

func TestTheHeapIsOnHugePagesUnlessTheUserTunesIt(t *testing.T) {
	if os.Getenv(reportVariable) != "" {
		block := make([]byte, hugeHeap/4)
		fmt.Printf("huge pages: %t\n", slices.Contains(mappingFlags(t, &block[len(block)-1]), "hg"))
		runtime.KeepAlive(block)
		return
	}
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		t.Skip("this kernel has no transparent huge pages")
	}

	cases := map[string]bool{"LANG=C": true, "GOGC=": false, "GOMEMLIMIT=90MiB": false, "GODEBUG=disablethp=1": false}
	for setting, want := range cases {
		program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		program.Env = []string{reportVariable + "=1", setting}

		out, err := program.CombinedOutput()
		if line := fmt.Sprintf("huge pages: %t\n", want); err != nil || !strings.Contains(string(out), line) {
			t.Errorf("with %s: got %q and %v, want %q", setting, out, err, line)
		}
	}
}

// mappingFlags returns the kernel's flags of the mapping that contains a byte.
func mappingFlags(t *testing.T, b *byte) []string {
	t.Helper()
	mappings, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}

	address := reflect.ValueOf(b).Pointer()
	contains := false
	for line := range strings.Lines(string(mappings)) {
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err == nil {
			contains = start <= address && address < end
		}
		if flags, found := strings.CutPrefix(line, "VmFlags:"); found && contains {
			return strings.Fields(flags)
		}
	}
	t.Fatalf("no mapping contains %#x", address)
	return nil
}
