package estate

import (
	"fmt"
	"os"
	"slices"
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
}

// Talos's own library agrees with the table on Kubernetes.
func TestVersionsOfKubernetes(t *testing.T) {
	for _, m := range TalosMinors {
		if m.BeyondLibrary {
			continue
		}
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

func TestWhatEachVersionOfTalosGets(t *testing.T) {
	for _, c := range []struct {
		talos, kubernetes, form, unknown, warning string
		note, canary                              bool
	}{
		{"v1.13.9", "1.36.3", "v1.13.9", "", "choose v1.14.", false, false},
		{"v1.14.9", "1.36.3", "v1.14.9", "", "", true, false},
		{"v1.15.0", "1.36.3", "v1.14.9", "", "", false, true},
		{"v1.15.0", "1.38.0", "v1.14.9", "Kubernetes 1.38.0", "", false, true},
		{"v1.16.0", "1.36.3", "v1.14.9", "Talos v1.16.0", "newer than this bastide knows", false, true},
	} {
		e := exampleWith(t, "full", "talos.version", c.talos, "kubernetes.version", c.kubernetes)
		warnings := slices.DeleteFunc(e.Warnings(), func(w Problem) bool { return w.Path != "talos.version" })
		if (len(warnings) > 0) != (c.warning != "") || !strings.Contains(warnings.Error(), c.warning) {
			t.Errorf("%s: warned of %v", c.talos, warnings)
		}
		canary := slices.ContainsFunc(e.Nodes(), func(n Node) bool { return n.Canary })
		if e.Talos.Form() != c.form || UnknownVersion(e) != c.unknown || (e.Talos.SupportNote() != "") != c.note || canary != c.canary {
			t.Errorf("%s: form %s, unknown %q, note %q, canary %t", c.talos, e.Talos.Form(), UnknownVersion(e), e.Talos.SupportNote(), canary)
		}
	}
}
