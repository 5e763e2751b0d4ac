package main

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
)

// programs are the targets of the Makefile that each part needs besides the binary.
var programs = map[string][]string{
	"packages": {"tools"}, "scenes": {"tools"}, "disks": {"tools"},
	"races": {"cluster-tools"}, "values": {"cluster-tools"},
	"torture": {"tools"}, "disasters": {"tools"}, "tofu": {"tools"}, "getting-started": {"tools"},
	"real": {"tools", "nodes"}, "life": {"tools", "nodes"}, "first-real": {"nodes"}, "judge": {"nodes"},
}

// targets returns what make has to build. Only root can run real nodes. For others, their tests say so and skip.
func (s selection) targets(root, charts bool) []string {
	targets := []string{"build"}
	for _, part := range s.parts {
		targets = append(targets, programs[part]...)
		mayUseNodes := root && slices.Contains([]string{"packages", "scenes", "disks"}, part)
		if mayUseNodes || s.nodes == realNodes {
			targets = append(targets, "nodes")
		}
		if mayUseNodes && charts {
			targets = append(targets, "cilium")
		}
	}
	return targets
}

// prepare builds the programs, and gives the tests of virtual machines an empty folder for their consoles.
func (o options) prepare() error {
	if slices.Contains(o.parts, "disks") {
		if _, err := output("tools/needs.sh", "disks"); err != nil {
			return err
		}
		consoles := filepath.Join(o.checkout, "bin", "consoles")
		err := cmp.Or(os.RemoveAll(consoles), os.MkdirAll(consoles, 0o755), os.Setenv("BASTIDE_TEST_CONSOLES", consoles))
		if err != nil {
			return err
		}
	}
	_, err := output("make", o.targets(os.Geteuid() == 0, os.Getenv("BASTIDE_TEST_CHARTS") != "")...)
	return err
}
