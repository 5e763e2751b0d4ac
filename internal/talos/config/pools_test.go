package config

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

// inBothForms runs a test with Talos 1.13 and 1.14.
func inBothForms(t *testing.T, test func(t *testing.T, e *estate.Estate)) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		t.Run(version, func(t *testing.T) {
			e := talostest.Estate(t)
			e.Talos.Version = version
			test(t, e)
		})
	}
}

func rendered(t *testing.T, e *estate.Estate, name string) Rendered {
	t.Helper()
	c, err := render(t, e, name)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestExtensionsOfAPoolStayThere(t *testing.T) {
	inBothForms(t, func(t *testing.T, e *estate.Estate) {
		e.Talos.Extensions = nil
		before := rendered(t, e, "staging-cp-1")
		e.Pools[0].Extensions = []string{estate.GVisorExtension}
		e.Addons.Sandbox.Enabled = new(true)
		if !bytes.Equal(before.bytes, rendered(t, e, "staging-cp-1").bytes) {
			t.Error("the control plane has changed")
		}
		worker := rendered(t, e, "staging-system-1")
		for _, want := range []string{Installer(estate.Talos{Version: e.Talos.Version, Extensions: e.Pools[0].Extensions}), "max_user_namespaces",
			"extensions.bastide/gvisor"} {
			if !bytes.Contains(worker.bytes, []byte(want)) {
				t.Errorf("the worker lacks %s", want)
			}
		}
	})
}

func TestTalosTakesTheFirstBootFirewall(t *testing.T) {
	door := netip.MustParseAddr("172.16.0.2")
	p, err := configloader.NewFromBytes([]byte(estate.FirstBootFirewall(door)))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := validate(p, metalMode{}); err != nil || p.CompleteForBoot() {
		t.Fatalf("it is complete, or wrong: %v", err)
	}
	rules := p.NetworkRules().Rules()
	if p.NetworkRules().DefaultAction() != nethelpers.DefaultActionBlock || len(rules) != 1 ||
		!slices.Equal(rules[0].Subnets(), []netip.Prefix{netip.PrefixFrom(door, 32)}) || !slices.Equal(rules[0].PortRanges(), [][2]uint16{{50000, 50000}}) {
		t.Errorf("%+v", rules)
	}
}

func TestWorkloadsOnTheControlPlane(t *testing.T) {
	inBothForms(t, func(t *testing.T, e *estate.Estate) {
		e.Addons.CloudController.Enabled = new(true)
		var texts [][]byte
		for _, on := range []bool{false, true} {
			e.ControlPlane.Workloads = on
			c := rendered(t, e, "staging-cp-1")
			_, tainted := c.Labelling().Taints[constants.LabelNodeRoleControlPlane]
			_, excluded := c.Labelling().Labels[constants.LabelExcludeFromExternalLB]
			if open := Opened([]Rendered{c}, "tcp", 30080); tainted == on || excluded == on || open != on {
				t.Errorf("workloads %t: tainted %t, excluded from load balancers %t, node ports open %t", on, tainted, excluded, open)
			}
			texts = append(texts, c.bytes, rendered(t, e, "staging-system-1").bytes)
		}
		if change, err := Compare(texts[0], texts[2]); err != nil || change.Mode == WithReboot || !bytes.Equal(texts[1], texts[3]) {
			t.Errorf("it reboots the node, or changes workers: %v", err)
		}
	})
}

func TestAuditWebhook(t *testing.T) {
	inBothForms(t, func(t *testing.T, e *estate.Estate) {
		before := rendered(t, e, "staging-cp-1")
		worker := rendered(t, e, "staging-system-1")
		e.Secrets.Values = map[string]estate.SecretValue{"TOKEN": {}}
		e.Kubernetes.APIServer.AuditWebhook = &estate.AuditWebhook{URL: "https://audit.example.org/k8s", Token: "${TOKEN}"}
		if rendered(t, e, "staging-cp-1").Sendable() == nil {
			t.Error("a stand-in could reach the node")
		}
		if now := rendered(t, e, "staging-system-1"); now.Sendable() != nil || !bytes.Equal(now.bytes, worker.bytes) {
			t.Error("workers have changed, or need the token")
		}
		c := rendered(t, e.Reading(func(string) (string, bool) { return `CANARY"x`, true }), "staging-cp-1")
		files, err := c.provider.Machine().Files()
		flags := c.provider.K8sAPIServerConfig().ExtraArgs()
		if err != nil || len(files) != 1 || !strings.Contains(files[0].Content(), `"token":"CANARY\"x"`) || files[0].Permissions() != 0o644 ||
			!slices.Equal(flags["audit-webhook-config-file"], []string{files[0].Path()}) || !slices.Equal(flags["audit-webhook-mode"], []string{"batch"}) {
			t.Fatalf("flags %v, %d files, %v", flags, len(files), err)
		}
		if c.provider.K8sAPIServerConfig().UseAuthenticationConfig() != e.Talos.Documents() || len(c.Warnings) > len(before.Warnings) {
			t.Errorf("the API server has another form, or there are warnings: %v", c.Warnings)
		}
		// Talos writes files only when it boots, and the API server does not start without this one.
		if change, err := Compare(before.bytes, c.bytes); err != nil || change.Mode != WithReboot ||
			strings.Contains(strings.Join(change.Lines, ""), "CANARY") {
			t.Errorf("%+v, %v", change, err)
		}
	})
}

func TestEncryptionAtRest(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Version = "v1.14.1"
	digests := map[string]bool{}
	var all []AtRest
	for _, section := range []*estate.Encryption{nil, {}, {Resources: []string{"secrets", "configmaps"}}} {
		e.Kubernetes.Encryption = section
		c := rendered(t, e, "staging-cp-1")
		digest, err := Digest(c.bytes)
		a, unread := AtRestOf(c.bytes)
		if err != nil || unread != nil || digests[digest] {
			t.Fatalf("%+v looks like another section: %v, %v", section, err, unread)
		}
		digests[digest] = true
		all = append(all, a)
	}
	if !all[0].OnlySecrets() || len(all[1].Writes) > 0 || !all[1].Reads("configmaps") || !slices.Equal(all[2].Writes, []string{"configmaps"}) {
		t.Errorf("%+v", all)
	}
	for _, section := range []*estate.Encryption{nil, {}} {
		e.Kubernetes.Encryption = section
		e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "kms.yaml", `apiVersion: v1alpha1
kind: KubeEtcdEncryptionConfig
config: {resources: [{resources: [configmaps], providers: [{kms: {name: vault, apiVersion: v2, endpoint: "unix:///kms.sock"}}]}]}`)}
		if _, err := render(t, e, "staging-cp-1"); err == nil || !strings.Contains(err.Error(), "kubernetes.encryption.resources") {
			t.Errorf("a patch with a KMS: %v", err)
		}
	}
}
