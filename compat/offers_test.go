package compat

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "add what is new to "+addedFile)

// release is a commit whose offers and formats must keep working.
type release struct {
	commit string
	offers string // the list of what it offers beyond the releases before it; nothing writes it
	digest string // of that list
	stored string // the folder with what it stored, whose README says which test opens which file

	at time.Time // when tests open those files: their certificates are valid then. No test uses today's date
}

var (
	first = release{"56530c70", "testdata/released-56530c70.txt",
		"9df12ebc46d918170b6dbd8b2980a2a9d006c03c5c36f4b41d3c80fa294178fb", "testdata/format1/", time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)}
	second = release{"b60df786", "testdata/released-b60df786.txt",
		"8f14b58d0f7fabf2803399d2c2ec0047c50d2da1549cfdc5cd27c8f4e5202116", "testdata/format2/", time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)}
	third = release{"59ee5246", "testdata/released-59ee5246.txt",
		"7975ba8d9e623dac86ae606f4ffa5f9eb70d9c8504477ad3a05273d0bc1f235d", "testdata/format3/", time.Date(2026, 12, 29, 0, 0, 0, 0, time.UTC)}
	fourth = release{"5f6e5cd4", "testdata/released-5f6e5cd4.txt",
		"defa287316ed128c26f49fbb46b371b07e0c06c6ee37dfb287a1296778722c76", "testdata/format4/", time.Date(2026, 12, 30, 0, 0, 0, 0, time.UTC)}
	fifth = release{"37a5ecb3", "testdata/released-37a5ecb3.txt",
		"b3b977f193695549ae2e95a2d5b667696cd1c63c3cc504c3ea250164320198dd", "testdata/format5/", time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC)}
	sixth = release{"e2f1e4fb", "testdata/released-e2f1e4fb.txt",
		"67f7b6499dffd8c247db539450bb662bc12ee5c34ec40b1b64feaeac6e2c7a62", "testdata/format6/", time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC)}
	seventh = release{"9800a18f", "testdata/released-9800a18f.txt",
		"5584f76dac1934d9a5013412ac8109e612f73d40fb6ace4e2498ac4de1e7cda1", "testdata/format7/",
		time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC)}

	releases = []release{first, second, third, fourth, fifth, sixth, seventh}

	// These lists say which folders contain a kind of file. A folder need not repeat a format that has not changed.
	withTeam        = []release{second, third, fourth, fifth, sixth}
	withOperators   = []release{third, fourth, fifth, sixth}
	withAlerts      = []release{second, third}
	withPoints      = []release{fourth, fifth, sixth}
	withLedger      = []release{fourth, fifth, sixth}
	withSeals       = []release{fifth, sixth}
	withPod         = []release{fifth, sixth}
	withKeptVolumes = []release{sixth}
	withRetention   = []release{sixth}
	withHolds       = []release{sixth}
)

const (
	addedFile     = "testdata/added.txt" // what came after the last release
	updateCommand = "make generate"
)

// The schema of the first release also named the region it-mil. No valid file could have it, so the list does not.

// offers are facts that a user's script or file can rely on, one a line. A compatible change only adds lines.
type offers map[string]bool

func (o offers) add(format string, args ...any) { o[fmt.Sprintf(format, args...)] = true }

// without lists the lines that other lacks.
func (o offers) without(other offers) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o)), func(line string) bool { return other[line] })
}

func TestOffersOnlyGrow(t *testing.T) {
	today := offers{}
	code := readCode(t)
	today.commands()
	today.exitCodes(code)
	today.documents(t, code)
	today.metrics(t)
	today.fileFields(t)
	today.fileDefaults()
	today.routes(t)
	today.names(t)

	files := []string{addedFile}
	for _, r := range releases {
		if digest := fmt.Sprintf("%x", sha256.Sum256(read(t, r.offers))); digest != r.digest {
			t.Errorf("%s was edited. It says what %s offers, and that cannot change. Take it back from git.", r.offers, r.commit)
		}
		files = append(files, r.offers)
	}
	listed := offers{}
	for _, file := range files {
		lines := linesOf(t, file)
		if gone := lines.lostIn(t, today); len(gone) > 0 {
			t.Errorf("bastide no longer offers these lines of %s:\n  %s\nUsers rely on them. Keep the old form working, and add the new one beside it.",
				file, strings.Join(gone, "\n  "))
		}
		maps.Copy(listed, lines)
	}
	switch fresh := today.without(listed); {
	case len(fresh) == 0:
	case *update:
		if err := os.WriteFile(addedFile, append(read(t, addedFile), strings.Join(fresh, "\n")+"\n"...), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Logf("bastide offers something that no list has:\n  %s\nBefore it is released, run: %s", strings.Join(fresh, "\n  "), updateCommand)
	}
}

func linesOf(t *testing.T, file string) offers {
	t.Helper()
	lines := offers{}
	for line := range strings.Lines(string(read(t, file))) {
		lines[strings.TrimSuffix(line, "\n")] = true
	}
	return lines
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	check(t, err)
	return text
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
