package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/talos/talostest"
	"bastide/internal/vault"
)

func TestDigestSurvivesAnotherEncoder(t *testing.T) {
	c, err := render(t, talostest.Estate(t), "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	p, err := configloader.NewFromBytes(c.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	// As `talosctl upgrade-k8s` writes it: with comments and examples.
	commented, err := p.Clone().Bytes()
	if err != nil {
		t.Fatal(err)
	}
	docs := strings.Split(string(c.Bytes()), "---\n")
	slices.Reverse(docs)
	reordered := strings.Join(docs, "\n---\n")
	for name, text := range map[string]string{"itself": string(c.Bytes()), "comments": string(commented), "order": reordered} {
		if name != "itself" && text == string(c.Bytes()) {
			t.Fatalf("%s: the text is the same", name)
		}
		got, err := Digest([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got != c.Digest {
			t.Errorf("%s: digest %s, want %s", name, got, c.Digest)
		}
	}
	if _, err := Digest([]byte("machine: {colour: blue}")); err == nil {
		t.Error("an unknown key has a digest")
	}
}

func TestCompareMasksAndSaysWhetherToReboot(t *testing.T) {
	base := talostest.Estate(t)
	have, err := render(t, base, "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	cases := []struct {
		name, patch, line string
		reboot            bool
	}{
		{"nothing", "", "", false},
		{"sysctl", "machine: {sysctls: {a: b}}\n", "+        a: b", false},
		{"API server flag", "cluster: {apiServer: {extraArgs: {v: '2'}}}\n", `+            v: "2"`, false},
		{"document", "apiVersion: v1alpha1\nkind: KmsgLogConfig\nname: k\nurl: 'tcp://172.16.0.9:5170/'\n", "+kind: KmsgLogConfig", false},
		{"firewall", "apiVersion: v1alpha1\nkind: NetworkRuleConfig\nname: nodeports\nportSelector: {ports: [30000-32767], protocol: tcp}\ningress: [{subnet: 172.16.0.0/22}]\n", "+name: nodeports", false},
		{"KubePrism port", "machine: {features: {kubePrism: {port: 7446}}}\n", "+            port: 7446", false},
		{"etcd", "cluster: {etcd: {extraArgs: {max-request-bytes: '2097152'}}}\n", `+            max-request-bytes: "2097152"`, true},
		{"udev", "machine: {udev: {rules: ['a']}}\n", "+        rules:", true},
		{"environment", "machine: {env: {A: b}}\n", "+    env:", true},
		{"disk quota", "machine: {features: {diskQuotaSupport: false}}\n", "-        diskQuotaSupport: true", true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			e := talostest.Estate(t)
			e.Talos.Patches.All = []string{talostest.Write(t, e, "p.yaml", c.patch)}
			e.Talos.Patches.ControlPlane, e.Talos.Patches.All = e.Talos.Patches.All, nil
			want, err := render(t, e, "staging-cp-1")
			if err != nil {
				t.Fatal(err)
			}
			change, err := Compare(have.Bytes(), want.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			text := strings.Join(change.Lines, "\n")
			if !strings.Contains(text, c.line) || (c.line == "") != (text == "") {
				t.Errorf("diff lacks %q:\n%s", c.line, text)
			}
			if (change.Mode == WithReboot) != c.reboot {
				t.Errorf("%s, want a reboot: %v", change.Mode, c.reboot)
			}
			for _, s := range talostest.Bundle(t).Secrets() {
				if strings.Contains(text, s.Reveal()) {
					t.Error("the diff shows a secret")
				}
			}
		})
	}
}

// A label belongs to the Kubernetes node: no component restarts for it. Nor does one for
// a taint, before Talos 1.14.
func TestModeOfLabelsAndTaints(t *testing.T) {
	for _, c := range []struct {
		version, patch string
		quiet          bool
	}{
		{"v1.13.5", "machine: {nodeLabels: {a: b}, nodeAnnotations: {c: d}, nodeTaints: {e: 'f:NoSchedule'}}\n", true},
		{"v1.13.5", "machine: {nodeLabels: {a: b}, kubelet: {extraArgs: {v: '2'}}}\n", false},
		{"v1.14.1", "apiVersion: v1alpha1\nkind: KubeNodeConfig\nlabels: {a: b}\n", true},
		{"v1.14.1", "apiVersion: v1alpha1\nkind: KubeNodeConfig\ntaints: {e: 'f:NoSchedule'}\n", false},
	} {
		e := talostest.Estate(t)
		e.Talos.Version = c.version
		have, err := render(t, e, "staging-system-1")
		if err != nil {
			t.Fatal(err)
		}
		e.Talos.Patches.Workers = []string{talostest.Write(t, e, "p.yaml", c.patch)}
		want, err := render(t, e, "staging-system-1")
		if err != nil {
			t.Fatal(err)
		}
		if change, err := Compare(have.Bytes(), want.Bytes()); err != nil || (change.Mode == Quietly) != c.quiet || change.Idle {
			t.Errorf("%s: %s: %+v %v, want quiet %v", c.version, c.patch, change, err, c.quiet)
		}
	}
}

func TestOldLinesComeBeforeNewOnes(t *testing.T) {
	got := lines("--- a\n+++ b\n@@ -1,4 +1,4 @@\n x\n+new 1\n-old 1\n+new 2\n-old 2\n y\n+new 3\n-old 3\n")
	want := []string{"@@ -1,4 +1,4 @@", " x", "-old 1", "-old 2", "+new 1", "+new 2", " y", "-old 3", "+new 3"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestCompareSaysWhenOnlyASecretDiffers(t *testing.T) {
	c, err := render(t, talostest.Estate(t), "staging-system-1")
	if err != nil {
		t.Fatal(err)
	}
	other := strings.Replace(string(c.Bytes()), talostest.Bundle(t).Machine().TrustdInfo.Token, "abcdef.0123456789abcdef", 1)
	change, err := Compare([]byte(other), c.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(change.Lines, "+    token: '****** (changed)'") || change.Mode != WithReboot {
		t.Errorf("got %+v", change)
	}
	if strings.Contains(strings.Join(change.Lines, ""), "abcdef") || !strings.Contains(vault.Mask, "*") {
		t.Error("a secret shows")
	}
}
