// Package nodetest lets tests run simulated nodes, whose etcd is a program of its own.
package nodetest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/sim/node"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// Main runs the tests of a package. The test program also serves as the etcd of the
// simulated nodes.
func Main(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == node.EtcdCommand {
		if err := node.RunEtcd(os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(tier.Run(m))
}

// Program is the released binary, if make has built it. With the race detector the test
// program would be a slow etcd, and real nodes need a static binary.
func Program() string { return cmp.Or(os.Getenv("BASTIDE"), os.Args[0]) }

// Kubernetes are the programs of Kubernetes that simulated control plane nodes run.
func Kubernetes(t program.Test) node.Kubernetes {
	t.Helper()
	var dir string
	for _, name := range program.Kubernetes {
		dir = filepath.Dir(program.Need(t, name))
	}
	return func(context.Context, string) (string, error) { return dir, nil }
}

// Etcd is the command that starts a simulated node's etcd.
func Etcd() []string { return []string{Program(), node.EtcdCommand} }
