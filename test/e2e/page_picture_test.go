package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/rogpeppe/go-internal/testscript"
)

var (
	reportMap   = regexp.MustCompile(`(?s)<svg (class="map".*?>)(.*?</svg>)`)
	reportStyle = regexp.MustCompile(`(?s)<style>(.*?)</style>`)
)

// standAlone replaces what the picture gets from the page around it.
const standAlone = `.map { min-width: 0; background: var(--card); font-family: system-ui, sans-serif }`

// picture compares the picture of the estate in a report with the SVG file that pages show.
func picture(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: picture REPORT FILE-IN-THE-REPOSITORY")
	}
	report := ts.ReadFile(args[0])
	file := filepath.Join(repository, args[1])
	svg := reportMap.FindStringSubmatch(report)
	style := reportStyle.FindStringSubmatch(report)
	if svg == nil || style == nil {
		ts.Fatalf("%s has no picture of the estate", args[0])
	}
	drawn := fmt.Sprintf("<svg xmlns=\"http://www.w3.org/2000/svg\" %s\n<style><![CDATA[%s%s]]></style>\n%s\n", svg[1], style[1], standAlone, svg[2])
	if *update {
		ts.Check(os.WriteFile(file, []byte(drawn), 0o644))
	}
	shown, err := os.ReadFile(file)
	ts.Check(err)
	if string(shown) != drawn {
		ts.Fatalf("%s is not what bastide draws now; -update writes it", args[1])
	}
}
