package cli_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

func TestASettingOfTalosInAPoolLeadsToAPatch(t *testing.T) {
	s := newStage(t)
	pool := s.estate.Pools[0].Name
	file := filepath.Join(s.Env, "estate.yaml")
	head, _, _ := strings.Cut(string(s.file(file)), "\nname:")
	// A base without a name and services has nothing that the file would have to mention.
	base := regexp.MustCompile(`(?m)^(name|services):.*\n( .*\n)*`).ReplaceAll(s.file(file), nil)
	s.must(os.WriteFile(filepath.Join(s.Env, "base.yaml"), base, 0o600))
	write := func(text string) {
		s.must(os.WriteFile(file, []byte(head+"\nname: other\nextends: base.yaml\n"+text+"\n"), 0o600))
	}
	for _, key := range []string{"sysctls", "patches", "kubelet", "maxPods", "kernelModules", "annotations", "registries"} {
		write("pools: [{" + key + ": {a: b}, name: " + pool + ", count: 1, type: PLAY2-MICRO}]")
		refusal := s.want(outcome.Refused, "pools: {"+pool+": [patch.yaml]}", "validate", s.Env)
		advised := regexp.MustCompile("`((?:talos|machine): [^`]*)`").FindAllStringSubmatch(refusal, -1)
		write(advised[0][1])
		if key != "patches" { // it has no example, so the patch before stays
			s.must(os.WriteFile(filepath.Join(s.Env, "patch.yaml"), []byte(advised[1][1]), 0o600))
		}
		s.want(outcome.Done, "", "validate", s.Env)
	}
}
