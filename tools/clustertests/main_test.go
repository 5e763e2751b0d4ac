package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAQuickTestIsRepeatedOnlyIfTheTierCanChangeIt(t *testing.T) {
	const both, onlyAdded = "TestAdded TestQuick", "TestAdded"
	for _, c := range []struct{ quick, cluster, want string }{
		{want: onlyAdded},
		{quick: "var n = tier.Pick(2, 2, 1)", want: onlyAdded},
		{cluster: "var n = tier.Pick(0, 2, 1)", want: onlyAdded},
		{quick: "var n = tier.Pick(7, 2, 1)", want: both},
		{quick: "var n = tier.Pick([]int{1}, []int{2}, nil)", want: both},
		{quick: "var on = tier.Cluster", want: both},
		{cluster: "func init() {}", want: both},
	} {
		folder := t.TempDir()
		for name, text := range map[string]string{
			"cluster_test.go": "//go:build cluster || soak\n\npackage p\nfunc TestAdded() {}\n" + c.cluster,
			"quick_test.go":   "package p\nfunc TestQuick() {}\n" + c.quick,
			"soak_test.go":    "//go:build soak\n\npackage p\nfunc TestSoak() {}\n",
		} {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		if have, err := addedTests(folder); err != nil || strings.Join(have, " ") != c.want {
			t.Errorf("%+v: have %v, error %v", c, have, err)
		}
	}
}
