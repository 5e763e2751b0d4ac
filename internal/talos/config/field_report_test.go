package config

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/talostest"
)

// versions are the Talos releases that this build drives, each with a
// Kubernetes that it runs.
var versions = map[string]string{"v1.12.4": "1.35.4", "v1.13.5": "1.36.3", "v1.14.1": "1.36.3"}

// refusedPatch renders a node with one patch, which must be refused.
func refusedPatch(t *testing.T, node, patch string, want ...string) {
	t.Helper()
	e := talostest.Estate(t)
	e.Talos.Patches.Nodes = map[string][]string{node: {talostest.Write(t, e, "p.yaml", patch)}}
	_, err := render(t, e, node)
	if outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("patch\n%s\ngot %v, want a refusal", patch, err)
		return
	}
	for _, w := range append(want, "p.yaml") {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("patch\n%s\nrefusal %q\nlacks %q", patch, err, w)
		}
	}
}

// Every node of an estate shares the one bundle, whatever its role.
func TestFieldReport08AllNodesShareOneBundle(t *testing.T) {
	e := talostest.Estate(t)
	for _, n := range e.Nodes() {
		c, err := render(t, e, n.Name)
		if err != nil {
			t.Fatal(err)
		}
		m, want := c.provider.RawV1Alpha1(), talostest.Bundle(t).Machine()
		if m.ClusterConfig.ClusterID != want.Cluster.ID || m.ClusterConfig.ClusterSecret != want.Cluster.Secret || m.MachineConfig.MachineToken != want.TrustdInfo.Token ||
			!bytes.Equal(m.MachineConfig.MachineCA.Crt, want.Certs.OS.Crt) || !bytes.Equal(m.ClusterConfig.ClusterCA.Crt, want.Certs.K8s.Crt) {
			t.Errorf("%s has another identity than the bundle", n.Name)
		}
	}
}

// A node that got another name would join as another one. No patch can do that, nor leave the name
// to Talos.
func TestFieldReport11NodesKeepTheirNames(t *testing.T) {
	refusedPatch(t, "staging-cp-1", "apiVersion: v1alpha1\nkind: HostnameConfig\nhostname: other\n", "p.yaml:3: HostnameConfig.hostname is not the node's name")
	refusedPatch(t, "staging-cp-1", "apiVersion: v1alpha1\nkind: HostnameConfig\n$patch: delete\n", "HostnameConfig.hostname is not the node's name")
	refusedPatch(t, "staging-cp-1", "machine: {network: {hostname: other}}\n", "machine.network.hostname is other")
}

// freeForm are the mappings whose keys are the user's.
var freeForm = []string{"cluster.apiServer.auditPolicy", "cluster.apiServer.admissionControl", "machine.nodeLabels", "machine.nodeTaints", "machine.sysctls", "machine.registries",
	"cluster.apiServer.extraArgs", "cluster.etcd.extraArgs", "machine.kubelet.extraArgs", "machine.kubelet.extraConfig", "machine.nodeAnnotations"}

// Field report 12: a key one level too deep was silently ignored. In every
// mapping of a rendered configuration, a key that does not exist is refused with
// file and key path, and so is the mapping nested inside itself.
func TestFieldReport12UnknownKeysAreRefusedEverywhere(t *testing.T) {
	tried := 0
	for _, node := range []string{"staging-cp-1", "staging-system-1"} {
		c, err := render(t, talostest.Estate(t), node)
		if err != nil {
			t.Fatal(err)
		}
		var doc yaml.Node
		if err := yaml.Unmarshal(c.Bytes(), &doc); err != nil {
			t.Fatal(err)
		}
		var walk func(n *yaml.Node, path []string)
		walk = func(n *yaml.Node, path []string) {
			if n.Kind != yaml.MappingNode || slices.Contains(freeForm, strings.Join(path, ".")) {
				return
			}
			wrong := []string{"noSuchKey"}
			if len(path) > 0 {
				wrong = append(wrong, path[len(path)-1]) // nested inside itself
			}
			for _, key := range wrong {
				tried++
				keys := append(slices.Clone(path), key)
				refusedPatch(t, node, strings.Join(keys, ": {")+": {a: b}"+strings.Repeat("}", len(keys)-1)+"\n", "p.yaml:1: "+strings.Join(keys, ".")+" is not a key")
			}
			for i := 0; i+1 < len(n.Content); i += 2 {
				walk(n.Content[i+1], append(slices.Clone(path), n.Content[i].Value))
			}
		}
		walk(doc.Content[0], nil)
	}
	if tried < 40 {
		t.Errorf("only %d places were tried", tried)
	}
	for _, patch := range []string{"cluster: {apiServer: {extraArgs: {advertise-address: 0.0.0.0}}}\n", "cluster: {apiServer: {extraArgs: {advertise-address: '::'}}}\n"} {
		refusedPatch(t, "staging-cp-1", patch, "cluster.apiServer.extraArgs.advertise-address")
	}
	refusedPatch(t, "staging-cp-1", "---\napiVersion: v1alpha1\nkind: HostnameConfg\nhostname: a\n", "p.yaml:3", "HostnameConfg")
}

// Field report 18: discovery through Kubernetes does not work since 1.32, and
// health that leans on it calls a healthy etcd wrong. It is off in every
// configuration, cannot be switched on, and nothing here asks it: an estate
// comes up on nodes that serve no cluster health and know no member.
func TestFieldReport18DiscoveryIsOffAndNotNeeded(t *testing.T) {
	for talosVersion, kubernetes := range versions {
		e := talostest.Estate(t)
		e.Talos.Version, e.Kubernetes.Version = talosVersion, kubernetes
		for _, n := range e.Nodes() {
			c, err := render(t, e, n.Name)
			if err != nil {
				t.Fatal(err)
			}
			d := c.provider.Cluster().Discovery()
			if d.Enabled() || len(c.provider.DiscoveryServiceConfigs()) > 0 {
				t.Errorf("%s %s: discovery is on", talosVersion, n.Name)
			}
		}
	}
	for _, node := range []string{"staging-cp-1", "staging-system-1"} {
		for _, on := range []string{"{enabled: true}", "{registries: {kubernetes: {disabled: false}}}", "{registries: {service: {disabled: false}}}", "{enabled: true, registries: {kubernetes: {disabled: false}, service: {disabled: true}}}",
			"{registries: {kubernetes: {$patch: delete}}}", "{$patch: delete}"} {
			refusedPatch(t, node, "cluster: {discovery: "+on+"}\n", "cluster.discovery")
		}
	}
}

// Field report 20: whatever patches carry, what is sent has no comment.
func TestFieldReport20CommentsOfPatchesAreNotSent(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Patches.All = []string{talostest.Write(t, e, "c.yaml", "# a long story\n"+strings.Repeat("# and more of it\n", 2000)+"machine:\n  # why\n  sysctls: {a: b} # here\n")}
	for _, n := range e.Nodes() {
		c, err := render(t, e, n.Name)
		if err != nil {
			t.Fatal(err)
		}
		if len(c.Bytes()) > 16<<10 || bytes.Contains(c.Bytes(), []byte("#")) {
			t.Errorf("%s: %d bytes", n.Name, len(c.Bytes()))
		}
	}
}

// Field report 17: volumes that could never be, or that claim a disk twice, are
// refused before anything is sent.
func TestFieldReport17VolumesThatCannotBe(t *testing.T) {
	volume := func(kind, name, provisioning string) string {
		return "---\napiVersion: v1alpha1\nkind: " + kind + "\nname: " + name + "\nprovisioning: " + provisioning + "\n"
	}
	refusedPatch(t, "staging-cp-1", volume("VolumeConfig", "EPHEMERAL", "{maxSize: 2GB}"), "maxSize is below the least size")
	refusedPatch(t, "staging-cp-1", volume("VolumeConfig", "EPHEMERAL", "{minSize: 8GB, maxSize: 6GB}"), "maxSize is below the least size")
	refusedPatch(t, "staging-cp-1", volume("VolumeConfig", "STATE", "{minSize: 2GB, maxSize: 1GB}"))
	refusedPatch(t, "staging-cp-1", volume("VolumeConfig", "EPHEMERAL", "{diskSelector: {match: '!system_disk'}}"), "is not system_disk")
	for _, kind := range []string{"UserVolumeConfig", "RawVolumeConfig"} {
		for _, match := range []string{"system_disk", "!system_disk", "disk.size > 10u * GB"} {
			refusedPatch(t, "staging-cp-1", volume(kind, "data", "{diskSelector: {match: '"+match+"'}, minSize: 5GB}"), kind, "EPHEMERAL uses")
		}
	}
	e := talostest.Estate(t)
	e.Talos.Patches.All = []string{talostest.Write(t, e, "v.yaml", volume("VolumeConfig", "EPHEMERAL", "{diskSelector: {match: system_disk}, minSize: 4GB, maxSize: 10GB}")+
		volume("UserVolumeConfig", "data", "{diskSelector: {match: system_disk}, minSize: 5GB}"))}
	if _, err := render(t, e, "staging-cp-1"); err != nil {
		t.Errorf("a volume next to an EPHEMERAL of limited size: %v", err)
	}
}

// Field report 23: from Talos 1.14 on there is no generic installer any more, and
// one that has it in its configuration cannot be upgraded. Any installer but that
// of the file's own schematic is refused while configurations are rendered, which
// is before anything is touched, with the reference that belongs there.
func TestFieldReport23InstallersOfAnotherImageAreRefused(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Extensions, e.Talos.KernelArgs = []string{"siderolabs/gvisor"}, []string{"net.ifnames=0"}
	own := "factory.talos.dev/metal-installer/" + e.Talos.SchematicID() + ":" + e.Talos.Version
	for _, image := range []string{
		"ghcr.io/siderolabs/installer:v1.14.0", "ghcr.io/siderolabs/installer:" + e.Talos.Version,
		"factory.talos.dev/scaleway-installer/" + estate.NoSchematic + ":" + e.Talos.Version,
		"factory.talos.dev/metal-installer/" + estate.NoSchematic + ":" + e.Talos.Version,
		strings.Replace(own, e.Talos.Version, "v1.14.0", 1), strings.Replace(own, "metal-", "scaleway-", 1),
	} {
		e.Talos.Patches.All = []string{talostest.Write(t, e, "p.yaml", "machine: {install: {image: '"+image+"'}}\n")}
		_, err := render(t, e, "staging-cp-1")
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), own) || !strings.Contains(err.Error(), image) {
			t.Errorf("%s: %v", image, err)
		}
	}
	e.Talos.Patches.All = []string{talostest.Write(t, e, "p.yaml", "machine: {install: {image: '"+own+"'}}\n")}
	if _, err := render(t, e, "staging-cp-1"); err != nil {
		t.Errorf("its own: %v", err)
	}
}
