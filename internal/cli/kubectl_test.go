package cli

import (
	"slices"
	"strings"
	"testing"
)

func TestKubectlGetsEverythingAfterTheEnvironment(t *testing.T) { passesEverything(t, "kubectl") }

func TestTalosctlGetsEverythingAfterTheEnvironment(t *testing.T) { passesEverything(t, "talosctl") }

func passesEverything(t *testing.T, client string) {
	for _, passed := range []string{
		"get pods -o json", "-o yaml get pods", "wait --timeout 5s", "--help", "-h", "exec -it web -- sh -c true",
	} {
		want := strings.Fields("staging " + passed)
		cmd, rest, err := Commands().Find(slices.Concat([]string{"--debug", client, "--no-color"}, want))
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.ParseFlags(rest); err != nil {
			t.Fatalf("%s: %v", passed, err)
		}

		if got := cmd.Flags().Args(); !slices.Equal(got, want) {
			t.Errorf("%s became %q", passed, got)
		}
		if cmd.Flags().NFlag() != 2 {
			t.Errorf("%s: bastide took %d flags, want the two before the environment", passed, cmd.Flags().NFlag())
		}
	}
}
