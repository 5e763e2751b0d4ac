package repository

import (
	"regexp"
	"testing"
)

// requirement also matches a replacement, which follows the requirements in go.mod and so overrides them.
var requirement = regexp.MustCompile(`(?m)(?:^\t|^require |=> )(\S+) (v\S+)`)

// ownPins are the modules of which each tool keeps another version than the product.
var ownPins = map[string]*regexp.Regexp{
	// These decide how Kubernetes behaves, and stay as its release has them.
	"kubernetes": regexp.MustCompile(`^((sigs\.)?k8s\.io|go\.etcd\.io|github\.com/container-storage-interface)/|/cel-go$`),
	"helm":       regexp.MustCompile(`^k8s\.io/apiserver$`),
	// With its own SDK, scw is an independent witness of the simulated region. It also asks for a newer mergo.
	"scw": regexp.MustCompile(`/(scaleway-sdk-go|mergo)$`),
}

// Go compiles a package again if it, or one that it imports, has another version.
func TestToolsShareTheProductsModules(t *testing.T) {
	t.Chdir(root)
	product := requirements(t, "go.mod")
	for tool, own := range ownPins {
		shared := 0
		for module, version := range requirements(t, "tools/"+tool+"/go.mod") {
			switch want := product[module]; {
			case want == "", own.MatchString(module):
			case want == version:
				shared++
			default:
				t.Errorf("tools/%s has %s %s, so it is compiled twice; run `go get %[2]s@%[4]s` there", tool, module, version, want)
			}
		}
		if shared == 0 {
			t.Errorf("tools/%s shares no module with the product", tool)
		}
	}
}

func requirements(t *testing.T, file string) map[string]string {
	versions := map[string]string{}
	for _, line := range requirement.FindAllStringSubmatch(read(t, file), -1) {
		versions[line[1]] = line[2]
	}
	return versions
}
