package factory

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// newest is the last patch of each minor version at the Factory, from 1.10 on.
var newest = []struct{ minor, patch int }{{10, 9}, {11, 6}, {12, 12}, {13, 14}, {14, 9}}

// broken are the versions that the Factory marks as broken. None is known, and the Factory sends the empty list as
// null.
var broken []string

// kubernetes is the last patch of each minor version of Kubernetes.
var kubernetes = []string{"v1.30.14", "v1.31.14", "v1.32.13", "v1.33.13", "v1.34.13", "v1.35.12", "v1.36.8", "v1.37.1"}

// versions lists what images can be made of, oldest first. Only the newest minor version has its pre-releases.
func versions() []string {
	var all []string
	for _, n := range newest {
		if n == newest[len(newest)-1] {
			for _, pre := range []string{"alpha.0", "beta.0", "rc.1"} {
				all = append(all, fmt.Sprintf("v1.%d.0-%s", n.minor, pre))
			}
		}
		for p := range n.patch + 1 {
			all = append(all, fmt.Sprintf("v1.%d.%d", n.minor, p))
		}
	}
	return all
}

var semver = regexp.MustCompile(`^v?(\d+\.\d+\.\d+(?:-[0-9A-Za-z.-]+)?)$`)

// findVersion reads a version with or without its v. The Factory distinguishes malformed
// versions from unknown ones.
func findVersion(s string) (version string, malformed, known bool) {
	m := semver.FindStringSubmatch(s)
	if m == nil {
		return "", true, false
	}
	version = "v" + m[1]
	minor, patch := 0, 0
	_, _ = fmt.Sscanf(version, "v1.%d.%d", &minor, &patch) // another major version leaves zeros
	last := newest[len(newest)-1].minor + laterMinors
	return version, false, newest[0].minor <= minor && minor <= last && patch < mostPatches
}

// mostPatches is more patch releases than any minor version has had. The Factory gets new ones after this program
// is released, so it serves more than it lists.
const mostPatches = 30

// laterMinors is how many minor versions it serves after the last that it lists: those of about a year.
const laterMinors = 3

// extension is an official extension in the Factory's list.
type extension struct {
	Name        string `json:"name"`
	Ref         string `json:"ref"`
	Digest      string `json:"digest"`
	Author      string `json:"author"`
	Description string `json:"description"`
}

// The file lists a name, the first minor version that has it, and what it is.
//
//go:embed extensions.txt
var extensionList string

// extensions lists a version's official extensions by name. Names and first versions are
// real as far as known. All tags are Talos's version, which is not.
func extensions(version string) []extension {
	out := []extension{}
	for line := range strings.Lines(extensionList) {
		f := strings.SplitN(strings.TrimSpace(line), " ", 3)
		if len(f) != 3 || strings.HasPrefix(line, "#") {
			continue
		}
		if since, _ := strconv.Atoi(f[1]); minorOf(version) < since {
			continue
		}
		ref := "ghcr.io/" + f[0] + ":" + version
		out = append(out, extension{f[0], ref, digestOf(ref), "Sidero Labs", f[2]})
	}
	slices.SortFunc(out, func(a, b extension) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

func minorOf(version string) int {
	n, _ := strconv.Atoi(strings.Split(version, ".")[1])
	return n
}

// officialOverlay is one for a board that needs its own boot loader.
type officialOverlay struct {
	Name   string `json:"name"`
	Image  string `json:"image"`
	Ref    string `json:"ref"`
	Digest string `json:"digest"`
}

func overlays(version string) []officialOverlay {
	out := []officialOverlay{}
	for _, o := range []struct{ name, image string }{
		{"jetson_orin_nano", "siderolabs/sbc-jetson"}, {"nanopi-r4s", "siderolabs/sbc-rockchip"}, {"pine64", "siderolabs/sbc-allwinner"},
		{"rock64", "siderolabs/sbc-rockchip"}, {"rpi_generic", "siderolabs/sbc-raspberrypi"},
	} {
		ref := "ghcr.io/" + o.image + ":" + version
		out = append(out, officialOverlay{o.name, o.image, ref, digestOf(ref)})
	}
	return out
}

func digestOf(ref string) string {
	sum := sha256.Sum256([]byte(ref))
	return "sha256:" + hex.EncodeToString(sum[:])
}
