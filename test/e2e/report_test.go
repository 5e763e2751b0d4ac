//go:build soak

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/sim/nodetest"
)

// leastContrast is the lowest ratio, as WCAG defines it, between text and what is behind it.
const leastContrast = `{
	const light = colour => colour.match(/[\d.]+/g).map(c => colour.startsWith("rgb") ? c / 255 : +c)
		.reduce((sum, c, i) => sum + [.2126, .7152, .0722][i] * (c <= .04045 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4), .05);
	const behind = e => (c => c == "rgba(0, 0, 0, 0)" ? behind(e.parentElement) : c)(getComputedStyle(e).backgroundColor);
	Math.min(...shown("h1, strong, p, a, dt, th, .tag, small").map(e => light(getComputedStyle(e).color) / light(behind(e))).map(r => Math.max(r, 1 / r)))
}`

// read opens a report, and checks that it is readable by day and by night.
func (b *browser) read(file string) {
	b.t.Helper()
	b.open(file)
	var backgrounds []any
	for _, scheme := range []string{"dark", "light"} {
		b.media("", scheme)
		if ratio, _ := b.value(leastContrast).(float64); ratio < 4.5 {
			b.t.Errorf("%s mode has a contrast of %.1f", scheme, ratio)
		}
		backgrounds = append(backgrounds, b.value("getComputedStyle(document.body).backgroundColor"))
		b.keep("-"+scheme+".png", "Page.captureScreenshot")
	}
	if backgrounds[0] == backgrounds[1] {
		b.t.Error("there is no dark mode")
	}
	b.keep(".pdf", "Page.printToPDF")
}

// passedPage uses the report of a rehearsal of testdata/estates/one, with the keyboard alone.
func passedPage(t *testing.T, file string) {
	b := newBrowser(t)
	b.read(file)
	b.shows("#verdict", "Passed", "nothing is left in the region", "simulated region")
	b.shows("#estate", "Private network 172.16.0.0/22", "Gateway", "Private API", "Public API", "fr-par-1", "✓ healthy", "tcp 2379-2380")
	b.shows("#plan", "server/scene-cp-1", "it does not exist", "no disruption")
	b.shows("#price", "PLAY2-NANO")
	b.shows("#quorum", "1 of 1 voters healthy", "leader")

	const zoom = `Math.round(one(".command i").offsetWidth / fitted)`
	b.value(`window.fitted = one(".command i").offsetWidth`)
	b.tabTo(`[href="#timeline"]`)
	b.press("Enter")
	b.tabTo(`#timeline button`)
	b.press("Enter")
	b.wants(zoom, 2)
	b.tabTo("#timeline .chart")
	b.press("+")
	b.wants(zoom, 4)
	b.tabTo("#timeline summary")
	b.press("Enter")
	b.wants(`shown("#timeline [data-row]").length`, 0)

	// Paper has all of it, also what is folded or zoomed out of sight.
	b.value(`addEventListener("beforeprint", () => window.printed = [shown("details:not([open])").length, ` + zoom + `])`)
	b.call("Page.printToPDF", fields{"pageRanges": "1"})
	b.wants("printed", "[0 1]")
	ink := b.value("getComputedStyle(document.body).color")
	b.media("print", "dark")
	b.wants("getComputedStyle(document.body).color", ink)
	b.wants(`shown("nav, button").length + shown(".scroll").filter(e => e.scrollHeight > e.clientHeight + 2).length`, 0)

	b.media("", "light")
	b.width(390)
	b.wants("document.documentElement.scrollWidth <= innerWidth", true)
}

// A rehearsal of 200 nodes fails at its first step, with an answer that tries to take over the page.
func TestReportOfAFailedRehearsal(t *testing.T) {
	t.Parallel()
	nodetest.Kubernetes(t)
	const hostile = "</pre></script><img src=//example.org/x onerror=alert(1)>"
	env := changed(t, plain(t), func(text []byte) []byte {
		return []byte(strings.NewReplacer(
			"\npools:", "\npools:\n  - {name: web, count: 100, type: PLAY2-MICRO, zones: [fr-par-1, fr-par-2]}\n  - {name: jobs, count: 95, type: PLAY2-MICRO}",
			"    extensions:", "#", // a pool cannot have its own with talos.snapshot
			"  diskEncryption:", "  snapshot: talos\n  diskEncryption:").Replace(string(text)))
	})
	faults, file := filepath.Join(env, "faults.yaml"), filepath.Join(env, "failed.html")
	succeeds(t, os.WriteFile(faults, fmt.Appendf(nil, `http: [{method: POST, path: "/vpc/**", status: 400, body: {message: %q}}]`, hostile), 0o600))
	cmd := exec.Command(bastide, "rehearse", env, "--offline", "--faults", faults, "--report", file, "--speed", "100",
		"--dir", filepath.Join(t.TempDir(), "stage"))
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("the rehearsal did not fail:\n%s", out)
	}
	b := newBrowser(t)
	b.read(file)
	b.shows("#verdict", "Failed", "failed at up", "200 nodes", hostile)
	b.shows("#estate", "PostgreSQL", "fr-par-2", "✗ Private network")
	b.wants(`one("#verdict").innerText.includes("Resume")`, false)
	b.shows("#faults", "acted 1 ×", "POST /vpc/", "vpc/staging failed", "up stopped and skipped")
	b.shows("#quorum", "nothing is known")
	b.wants("document.images.length", 0)
	b.wants(`shown(".map .small").length`, 195)
	b.wants(`{
		const boxes = shown(".box rect").map(e => e.getBBox());
		boxes.some(a => boxes.some(b => a != b && a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height))
	}`, false)
	b.tabTo("#plan input")
	b.call("Input.insertText", fields{"text": "server/ web-77"})
	b.wants(`shown("#plan [data-row]").length`, 1)
}
