package repository

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

func TestRestoresLeaveTheRulesOfCloudNativePGToItsPackage(t *testing.T) {
	const mostImporters = 3

	t.Chdir(root)
	rule := regexp.MustCompile(`cnpg\.io|cnpg-|(current|target)Primary|readyInstances|failoverDelay|barman|PG_[A-Z]+|-tbs-|-wal\b`)
	var importers []string

	for file, imports := range internalImports(t, filepath.Join("internal", "command", "restore")) {
		if slices.Contains(imports, "workload/cnpg") {
			importers = append(importers, file)
		}
		if name := rule.FindString(read(t, file)); name != "" {
			t.Errorf("%s names %s of CloudNativePG; move that rule to workload/cnpg", file, name)
		}
	}

	slices.Sort(importers)
	if len(importers) == 0 || len(importers) > mostImporters {
		t.Errorf("these files import workload/cnpg, but 1 to %d may: %v", mostImporters, importers)
	}
}
