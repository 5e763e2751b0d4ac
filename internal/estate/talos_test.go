package estate

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/compatibility"
)

// The manual has the table that validate and plan use.
func TestManualHasTheVersionsOfTalos(t *testing.T) {
	text, err := os.ReadFile("../../docs/estate-file.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range TalosMinors {
		support := "until " + m.Until
		if m.Ended != "" {
			support = "ended on " + m.Ended + " with " + m.Until
		}
		form := "keys of `machine:` and `cluster:`"
		if m.Documents {
			form = "documents"
		}
		row := fmt.Sprintf("| 1.%d | %s | %s to %s | %s | port %d | %s", m.Minor, support, m.Oldest, m.Latest, m.Etcd, m.EtcdHTTP, form)
		if !strings.Contains(string(text), row) {
			t.Errorf("docs/estate-file.md lacks %s", row)
		}
	}

	for _, m := range ReadTalosMinors {
		row := fmt.Sprintf("| 1.%d | [read but not tested](#a-version-that-bastide-does-not-know) | %s to %s |",
			m.Minor, m.Oldest, m.Latest)
		if !strings.Contains(string(text), row) {
			t.Errorf("docs/estate-file.md lacks %s", row)
		}
	}
}

// Talos's own library agrees with the table on Kubernetes.
func TestVersionsOfKubernetes(t *testing.T) {
	for _, m := range TalosMinors {
		talos, err := compatibility.ParseTalosVersion(&machine.VersionInfo{Tag: m.Newest})
		if err != nil {
			t.Fatal(err)
		}
		var oldest, latest int
		for minor := range 99 {
			kubernetes, err := compatibility.ParseKubernetesVersion(fmt.Sprintf("1.%d.0", minor))
			if err != nil {
				t.Fatal(err)
			}
			if kubernetes.SupportedWith(talos) != nil {
				continue
			}
			if oldest == 0 {
				oldest = minor
			}
			latest = minor
		}
		if got, want := fmt.Sprintf("1.%d to 1.%d", oldest, latest), m.Oldest+" to "+m.Latest; got != want {
			t.Errorf("Talos 1.%d runs Kubernetes %s, the table says %s", m.Minor, got, want)
		}
	}
}
