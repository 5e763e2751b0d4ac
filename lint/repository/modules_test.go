package repository

import (
	"regexp"
	"testing"
)

var requirement = regexp.MustCompile(`(?m)^(?:\t|require )(\S+) (v\S+)`)

// ownPins are the modules that decide how Kubernetes behaves. They stay as its release has them.
var ownPins = regexp.MustCompile(`^((sigs\.)?k8s\.io|go\.etcd\.io|github\.com/container-storage-interface)/|/cel-go$`)

// Go compiles a package again if it, or one that it imports, has another version.
func TestToolsShareTheProductsModules(t *testing.T) {
	t.Chdir(root)
	product := requirements(t, "go.mod")
	for _, tool := range []string{"kubernetes", "helm"} {
		shared := 0
		for module, version := range requirements(t, "tools/"+tool+"/go.mod") {
			switch want := product[module]; {
			case want == "", tool == "kubernetes" && ownPins.MatchString(module):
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
