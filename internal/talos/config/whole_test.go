package config

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

var bothVersions = []string{"v1.13.5", "v1.14.1"}

func TestWhatOlderVersionsGeneratedChangesNothing(t *testing.T) {
	const stable = "machine: {features: {stableHostname: true}}\n"
	for _, version := range bothVersions {
		e := talostest.Estate(t)
		plain, err := patchedWith(t, e, version, control)
		if err != nil {
			t.Fatal(err)
		}
		for _, patches := range [][]string{{stable}, {nested("machine.network.hostname", control)},
			{nested("cluster.apiServer.admissionControl", "[{name: PodSecurity, configuration: {exemptions: {namespaces: [kube-system]}}}]")},
			{stable, nested("machine.features.stableHostname", "{$patch: delete}")}} {
			if got, err := patchedWith(t, e, version, control, patches...); err != nil || !bytes.Equal(got.Bytes(), plain.Bytes()) {
				t.Errorf("%s %q changes the configuration, or: %v", version, patches, err)
			}
		}
	}
}

// placesIn lists the files and lines of a refusal.
func placesIn(err error) string {
	places := regexp.MustCompile(`(?m)^\w+\.yaml(:\d+)?`).FindAllString(fmt.Sprint(err), -1)
	slices.Sort(places)
	return strings.Join(places, " ")
}

func TestAllMistakesOfOnePatchAreNamed(t *testing.T) {
	link := patchOf("LinkConfig", "name: eth1\nmtu: 1400") + "---\n"
	for _, c := range []struct{ patch, want string }{
		{"cluster:\n  etcd:\n    extraArgs:\n      experimental-nothing: 2\n      data-dir: /a\n  clusterName: other\n  discovery: {enabled: true}\n" +
			"machine:\n  sysctl: {}\n", "1.yaml:4 1.yaml:5 1.yaml:6 1.yaml:7 1.yaml:9"},
		{"cluster: {clusterName: other}\nmachine:\n  nodeLabels:\n    a: b\n    -x: c\n", "1.yaml:1 1.yaml:5"},
		// What is wrong only without the refused part is no mistake.
		{link + patchOf("DHCPv4Config", "name: eth0\nroutMetric: 1"), "1.yaml:9"},
		{"cluster:\n  externalCloudProvider:\n    enabled: false\n    enable: true\n    manifests: ['https://example.org/a']\n", "1.yaml:4"},
	} {
		for _, version := range bothVersions {
			if _, err := patchedWith(t, talostest.Estate(t), version, control, c.patch); placesIn(err) != c.want {
				t.Errorf("%s: want %s, got\n%v", version, c.want, err)
			}
		}
	}
}

func TestTalosValidationNamesTheKey(t *testing.T) {
	for _, c := range []struct {
		version string
		patches []string
		want    []string
	}{
		{"v1.13.5", []string{
			patchOf("ResolverConfig", "nameservers: [{address: 192.0.2.1}]"), "machine:\n  network:\n    nameservers: [192.0.2.2]\n  sysctls: {a: b}\n",
		},
			[]string{"2.yaml:3: machine.network.nameservers makes", "already set", "not both"}},
		{"v1.14.1",
			[]string{"machine:\n  nodeLabels: {a: b, -x: c}\n", "machine: {sysctls: {a: b}}\n---\n" + patchOf("EtcFileConfig", "name: hosts\ncontents: a")},
			[]string{"1.yaml:2: machine.nodeLabels.-x makes", "2.yaml:3: EtcFileConfig makes"}},
	} {
		_, err := patchedWith(t, talostest.Estate(t), c.version, control, c.patches...)
		for _, want := range c.want {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%v\nlacks %s", err, want)
			}
		}
	}
}

func TestTheWarningOfNoWorkerFollowsThePatches(t *testing.T) {
	warning := func(e *estate.Estate) string {
		for _, w := range e.Warnings() {
			if w.Path == "pools" {
				return w.Error()
			}
		}
		return ""
	}
	for _, version := range bothVersions {
		e := talostest.Estate(t)
		e.Pools = nil
		advised := *e
		advised.ControlPlane.Workloads = true
		if !strings.Contains(warning(e), "workloads: true") || warning(&advised) != "" {
			t.Errorf("the warning is %q, and with the field %q", warning(e), warning(&advised))
		}
		allow := nested(schedulingKey, "true")
		cases := [][]string{{allow}, {"machine: {}"}, {allow, nested(schedulingKey, "false")}, {nested(schedulingKey, "yes")}, {nested(mastersKey, "true")}}
		if version == "v1.14.1" {
			cases = append(cases, []string{patchOf("KubeNodeConfig", "taints: {node-role.kubernetes.io/control-plane: {$patch: delete}}")},
				[]string{patchOf("KubeNodeConfig", "taints: {$patch: delete}")},
				[]string{allow, patchOf("KubeNodeConfig", "taints: {node-role.kubernetes.io/control-plane: NoSchedule}")})
		}
		for i, patches := range cases {
			c, err := patchedWith(t, e, version, control, patches...)
			if err != nil {
				t.Fatal(err)
			}
			if open := *c.older.RawV1Alpha1().ClusterConfig.AllowSchedulingOnControlPlanes; open != (warning(e) == "") || (i == 0 && !open) {
				t.Errorf("%s %q: the node runs applications: %t; the warning is %q", version, patches, open, warning(e))
			}
		}
	}
}

func TestDeprecatedFilesNameTheirDocuments(t *testing.T) {
	for _, c := range []struct{ version, path, effect string }{
		{"v1.13.5", "/etc/cri/conf.d/20-customization.part", ""}, {"v1.14.1", "/var/a", ""},
		{"v1.14.1", "/etc/cri/conf.d/20-customization.part", "CRICustomizationConfig"}, {"v1.14.1", "/etc/nfsmount.conf", "EtcFileConfig"},
	} {
		e := talostest.Estate(t)
		got, err := patchedWith(t, e, c.version, control,
			nested("machine.files", "[{path: "+c.path+", op: overwrite, permissions: 0o644, content: '[a]'}]"))
		if err != nil || len(got.Warnings) != min(1, len(c.effect)) {
			t.Fatalf("%+v: %q, %v", c, got.Warnings, err)
		}
		if c.effect == "" {
			continue
		}
		got, err = patchedWith(t, e, c.version, control, strings.Replace(toWrite(t, got.Warnings[0]), "...", "'[a]'", 1))
		if err != nil || len(got.Warnings) > 0 || !strings.Contains(string(got.Bytes()), c.effect) {
			t.Errorf("%+v, after the advice: %q, %v", c, got.Warnings, err)
		}
	}
}

func TestAPatchThatCannotFitIsRefusedUnmerged(t *testing.T) {
	many := "[&a " + strings.Repeat("x", 200) + strings.Repeat(", *a", 25_000) + "]"
	large := nested("machine.pods", "[{spec: {args: "+many+"}}]")
	for _, c := range []struct {
		patches []string
		refused bool
	}{
		{[]string{large}, true},
		{[]string{large, "machine: {sysctls: {a: b}}"}, true},
		{[]string{large, nested("machine.pods", "{$patch: delete}")}, false},
		{[]string{nested("machine.certSANs", many)}, false}, // a set has each once
	} {
		e := talostest.Estate(t)
		e.Talos.Patches = estate.Patches{}
		for i, text := range c.patches {
			e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, fmt.Sprintf("%d.yaml", i+1), text))
		}
		_, err := NewRenderer(e, nil)
		if (err != nil) != c.refused || (c.refused && !strings.HasPrefix(err.Error(), "1.yaml:1: machine.pods is too large")) {
			t.Errorf("%.30s: got %v", c.patches, err)
		}
	}
}

func TestAnUnknownFieldOfALargePatchIsNamed(t *testing.T) {
	lists := "a: &a [" + strings.Repeat("x, ", 200) + "]\n  b: [" + strings.Repeat("*a, ", 200) + "]"
	_, err := patchedWith(t, talostest.Estate(t), "v1.14.1", control, patchOf("KubeletConfig", "config:\n  "+lists))
	if !strings.HasPrefix(fmt.Sprint(err), "1.yaml:4: KubeletConfig.config.a is not a field") {
		t.Errorf("got %v", err)
	}
}
