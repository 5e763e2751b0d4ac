package config

import (
	"regexp"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/talostest"
)

// toWrite finds the text that a message says to write.
func toWrite(t *testing.T, message string) string {
	t.Helper()
	found := regexp.MustCompile("`([^`]+)`").FindStringSubmatch(message)
	if found == nil {
		t.Fatalf("%q has no text to write", message)
	}
	return found[1]
}

func rendererOf(t *testing.T, e *estate.Estate) *Renderer {
	t.Helper()
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAllWrongPatchesAreNamedAtOnce(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Version = "v1.14.1"
	file := func(name, text string) string { return talostest.Write(t, e, name, text) }
	e.Talos.Patches = estate.Patches{
		All: []string{file("a.yaml", "machine:\n  network:\n    nameservers:\n      - dns.example.org\n  sysctl: {}\n  certSANs: 1\n"),
			file("fine.yaml", "machine: {sysctls: {a: b}}\n")},
		ControlPlane: []string{file("b.yaml", "cluster:\n  etcd:\n    extraArgs:\n      experimental-max-learners: 2\n      tls-min-version: TLS1.2\n"+
			"  secretboxEncryptionSecret: Q0FOQVJZ\n  apiServer: {extraArgs: {tls-min-version: VersionTLS12}}\n"),
			file("c.yaml", "cluster: {clusterName: other}\n")},
		Workers: []string{file("d.yaml", "machine:\n  nodeLabels:\n    a: {$patch: replace}\n")},
		Nodes:   map[string][]string{worker: {file("e.yaml", patchOf("KubeletConfg", ""))}},
	}
	_, err := rendererOf(t, e).All(testAddresses(e))
	if outcome.CodeOf(err) != outcome.Refused || strings.Contains(err.Error(), "Q0FOQVJZ") {
		t.Fatalf("got %v", err)
	}
	places := regexp.MustCompile(`(?m)^\w+\.yaml:\d+`).FindAllString(err.Error(), -1)
	const want = "a.yaml:4 a.yaml:5 a.yaml:6 b.yaml:6 b.yaml:4 b.yaml:5 b.yaml:7 c.yaml:1 d.yaml:3 e.yaml:2"
	if strings.Join(places, " ") != want {
		t.Errorf("got\n%v\nwant %s", err, want)
	}
}

// The text that a refusal gives is accepted in the place of the wrong one, and has its effect.
func TestTheAdviceOfRefusalsWorks(t *testing.T) {
	for _, c := range []struct{ patch, wrong, name, effect string }{
		{nested("cluster.etcd.extraArgs", "{experimental-max-learners: 2}"), "experimental-max-learners", "etcd", "map[max-learners:[2]]"},
		{nested("cluster.controllerManager.extraArgs", "{node-cidr-mask-size: 25}"), "node-cidr-mask-size", "manager", "node-cidr-mask-size-ipv4:[25]"},
		{"kind: SysctlConfig\n#\nparams: {a: b}\n", "#", "kernel", "a:b"},
		{nested("cluster.etcd.extraArgs", "{feature-gates: a=true}"), "feature-gates: a=true", "etcd", "map[]"},
		{nested("cluster.apiServer.extraArgs", "{tls-min-version: VersionTLS12}"), "tls-min-version: VersionTLS12", "API server", "map[]"},
	} {
		e := talostest.Estate(t)
		_, err := patchedWith(t, e, "v1.14.1", control, c.patch)
		if err == nil {
			t.Fatalf("%s is accepted", c.patch)
		}
		right := ""
		if !strings.Contains(err.Error(), "; remove it") {
			right = toWrite(t, err.Error())
		}
		got, err := patchedWith(t, e, "v1.14.1", control, strings.Replace(c.patch, c.wrong, right, 1))
		if err != nil {
			t.Fatalf("%s with %q: %v", c.patch, right, err)
		}
		if have := effective(t, got.Bytes())[c.name]; !strings.Contains(have, c.effect) || (c.effect == "" && have != "") {
			t.Errorf("%s with %q: %s is %s", c.patch, right, c.name, have)
		}
	}
}

// The document that a note gives does the work of the older key, and leaves no section in the older form.
func TestTheAdviceOfNotesWorks(t *testing.T) {
	folders := func(c Rendered) string {
		s, err := StorageOf(c.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(s.Directories, " ")
	}
	users := func(c Rendered) string {
		flags := c.older.K8sAPIServerConfig().ExtraArgs() // the view has them only if the rest of the document is as usual
		return strings.Join([]string{flags["oidc-issuer-url"][0], flags["oidc-client-id"][0], flags["oidc-username-claim"][0],
			strings.Join(flags["oidc-username-prefix"], ""), strings.Join(flags["oidc-groups-claim"], "")}, " ")
	}
	proxy := func(c Rendered) string { return ownSettings(c.provider) }
	login := func(more string) string {
		return nested(apiFlagsKey, "{oidc-issuer-url: 'https://a.example.org', oidc-client-id: b"+more+"}")
	}
	for _, c := range []struct {
		patch, says string
		read        func(Rendered) string
		effect      string
	}{
		{nested("machine.kubelet.extraMounts", mounts), "move the data on each node from /var/lib/data to /var/mnt/data", folders, "data"},
		{nested("machine.kubelet.extraMounts", "[{source: /var/lib/my_app.d/, destination: /a}]"), "volumeType: directory", folders, "my-app-d"},
		{nested("machine.kubelet.extraMounts", "[{source: /var/mnt/big/a, destination: /var/mnt/big/a}]"), "the data stays", folders, "big"},
		{login(""), "oidc-*", users, "https://a.example.org b sub https://a.example.org# "},
		{login(", oidc-username-claim: email, oidc-groups-claim: teams"), "oidc-*", users, "b email  teams"},
		{login(", oidc-username-claim: name, oidc-username-prefix: '-'"), "oidc-*", users, "b name  "},
		{nested(proxyFlagsKey, "{metrics-bind-address: '0.0.0.0:10249'}"), "cluster.proxy keeps", proxy, "metricsBindAddress:0.0.0.0:10249"},
		{nested(proxyFlagsKey, "{ipvs-strict-arp: 'true'}"), "KubeProxyConfig", proxy, "strictARP:true"},
	} {
		e := talostest.Estate(t)
		e.Talos.Version = "v1.14.1"
		e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "p.yaml", "\n"+c.patch)}
		notes := rendererOf(t, e).Notes()
		if len(notes) != 1 || !strings.HasPrefix(notes[0], "p.yaml:2: ") || !strings.Contains(notes[0], c.says) {
			t.Fatalf("%s has the notes %q", c.patch, notes)
		}
		got, err := patchedWith(t, e, "v1.14.1", control, toWrite(t, notes[0]))
		if err != nil {
			t.Fatalf("%s\n%v", notes[0], err)
		}
		if have := c.read(got); !strings.Contains(have, c.effect) || hasOlderKeys(got.provider) || len(rendererOf(t, e).Notes()) > 0 {
			t.Errorf("%s\ngives %q, want %q", notes[0], have, c.effect)
		}
	}
}

func TestWhatTalosWouldIgnore(t *testing.T) {
	e := talostest.Estate(t)
	c, err := patchedWith(t, e, "v1.13.5", control, "machine:\n  network:\n    nameservers: [192.0.2.1, dns.example.org]\n"+
		"    interfaces: [{interface: eth0, addresses: [192.168.1.5/24, 172.16.0.200/22]}]\ncluster: {allowSchedulingOnMasters: true}\n")
	if err != nil {
		t.Fatal(err) // commands that only read go on
	}
	r := rendererOf(t, e)
	if no := r.Rejected(c); no == nil || no.What != "1.yaml:3: machine.network.nameservers[1] is not an IP address" {
		t.Errorf("got %v", no)
	}
	if notes := r.Notes(); len(notes) != 2 || !strings.Contains(notes[0], "1.yaml:4: machine.network.interfaces has the address 192.168.1.5/24") ||
		toWrite(t, notes[1]) != "allowSchedulingOnControlPlanes" {
		t.Errorf("got %q", notes)
	}
}

func TestRefusalsNameNoTypeOfGo(t *testing.T) {
	types := regexp.MustCompile(
		`v1alpha1\.[A-Z]|\b(meta|k8s|block|netip|network|x509|yaml|time|url|strconv|cel)\.[A-Z]\w|\[\]\w|map\[|!!|interface \{|construct|unmarshal|Parse[A-Z]|Unwrap`)
	for _, patch := range []string{
		"a text", "machine: a", "machine: [a]", "machine: {kubelet: {extraArgs: [a]}}", "machine: {kubelet: {extraArgs: {a: {b: c}}}}",
		"machine: {files: {path: a}}", "machine: {files: [a]}", "machine: {files: [{permissions: rw}]}", "machine: {time: {bootTimeout: soon}}",
		"machine: {install: {wipe: sure}}", "machine: {sysctls: {a: [b]}}", "machine: {network: {interfaces: {a: b}}}", "machine: {ca: {crt: '*'}}",
		"machine: {kubelet: {extraConfig: a}}", "machine: {files: [{path: {$patch: delete}}]}", "machine: {sysctls: {$patch: replace}}",
		"cluster: {controlPlane: {endpoint: '%zz'}}", "cluster: {inlineManifests: a}", "cluster: {proxy: {disabled: [a]}}",
		"cluster: {apiServer: {admissionControl: [{name: PodSecurity, configuration: {defaults: [a]}}]}}", "machine: {}\n---\nmachine: {}",
		"machine: {nodeLabels: {a: {$patch: delete}}}", "machine: {type: chief}", "persist: false",
		patchOf("ResolverConfig", "nameservers: [{address: a}]"), patchOf("ResolverConfig", "nameservers: [a]"),
		patchOf("KubeNetworkConfig", "podSubnets: [a]"),
		patchOf("NetworkRuleConfig", "name: a\nportSelector: {ports: [a], protocol: b}"),
		patchOf("UserVolumeConfig", "name: a\nprovisioning: {minSize: big}"),
		patchOf("UserVolumeConfig", "name: a\nprovisioning: {diskSelector: {match: 'a b'}}"), patchOf("KubePrismConfig", "port: 1.5.1"),
	} {
		_, err := patchedWith(t, talostest.Estate(t), "v1.14.1", control, patch)
		if outcome.CodeOf(err) != outcome.Refused || types.MatchString(err.Error()) || !strings.Contains(err.Error(), "1.yaml") {
			t.Errorf("%s\n%v", patch, err)
		}
	}
}

func TestAVolumeOnAnotherDiskOfElasticMetal(t *testing.T) {
	volume := func(match string) error {
		e, a := publicEstate(t)
		e.Talos.Patches.Pools = map[string][]string{"edge": {talostest.Write(t, e, "p.yaml",
			patchOf("UserVolumeConfig", "name: data\nprovisioning: {minSize: 100GB, diskSelector: {"+match+"}}"))}}
		_, err := rendererOf(t, e).Node(talostest.Node(e, "staging-edge-1"), a)
		return err
	}
	for _, match := range []string{"match: system_disk", "match: 'disk.size > 1u && system_disk'"} {
		err := volume(match)
		if err == nil || !strings.Contains(err.Error(), "EPHEMERAL uses completely") {
			t.Fatalf("%s: %v", match, err)
		}
		if err := volume(toWrite(t, err.Error())); err != nil {
			t.Errorf("the advice: %v", err)
		}
	}
	if err := volume(`match: 'disk.transport == "nvme"'`); err != nil {
		t.Error(err)
	}
}

func TestAWrongEndpointIsBlamedOnItsPatch(t *testing.T) {
	_, err := patchedWith(t, talostest.Estate(t), "v1.13.5", control, nested("cluster.controlPlane.endpoint", "'https://192.0.2.1:6443'"), olderMachine)
	if err == nil || len(parts(err)) != 1 || !strings.HasPrefix(err.Error(), "1.yaml:1: cluster.controlPlane.endpoint is not") {
		t.Errorf("got %v", err)
	}
}

func TestANewInstallationKeepsVolumesOnOtherDisks(t *testing.T) {
	volume := func(name, match, more string) string {
		return "---\n" + patchOf("UserVolumeConfig", "name: "+name+"\nprovisioning: {minSize: 1GB, diskSelector: {match: '"+match+"'}}\n"+more)
	}
	s, err := StorageOf([]byte(volume("other", "!system_disk && disk.size > 1u", "") + volume("any", "disk.size > 1u", "") +
		volume("locked", "!system_disk", "encryption: {provider: luks2, keys: [{slot: 0, nodeID: {}, lockToState: true}]}") +
		"---\n" + patchOf("UserVolumeConfig", "name: folder\nvolumeType: directory")))
	if s = s.OnSystemDisk(); err != nil || strings.Join(s.Partitions, " ") != "any locked" || strings.Join(s.External, " ") != "other" {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestAPatchThatAdmitsAnonymousRequestsGetsANote(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Version = "v1.14.1"
	notesOf := func(line string) string {
		const patch = "apiVersion: v1alpha1\nkind: KubeAuthenticationConfig\nconfiguration:\n  jwt: []\n  "
		e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "p.yaml", patch+line)}
		return strings.Join(rendererOf(t, e).Notes(), "")
	}
	parts := strings.Split(notesOf(""), "`")
	if len(parts) != 3 || notesOf(parts[1]) != "" {
		t.Fatalf("the note is missing, or its advice does not end it: %q", parts)
	}
	if _, err := render(t, e, "staging-cp-1"); err != nil {
		t.Error(err)
	}
}

func TestPatchesForOtherPlatformsAreNamed(t *testing.T) {
	e := talostest.Estate(t)
	const installs = "apiVersion: v1alpha1\nkind: UnattendedInstallConfig\nprovisioning: {diskSelector: {match: disk.size > 0u}}\n"
	if _, err := patchedWith(t, e, "v1.14.1", control, installs); err == nil || !strings.Contains(err.Error(), "1.yaml:1: UnattendedInstallConfig") {
		t.Errorf("got %v", err)
	}
	const controller = "cluster: {extraManifests: ['https://example.org/hcloud-cloud-controller-manager/ccm.yaml']}\n"
	if _, err := patchedWith(t, e, "v1.14.1", control, controller); err != nil {
		t.Fatal(err)
	}
	if notes := strings.Join(rendererOf(t, e).Notes(), ""); !strings.Contains(notes, "installs a cloud controller") {
		t.Errorf("got %q", notes)
	}
}

func TestTalhelpersDeletionWorks(t *testing.T) {
	const patch = `{machine: {sysctls: {a: "é $$patch: b"}}, cluster: {apiServer: {admissionControl: {"$$patch": delete}}}}`
	got, err := patchedWith(t, talostest.Estate(t), "v1.14.1", control, patch)
	if err != nil {
		t.Fatal(err)
	}
	if have := effective(t, got.Bytes()); have["admission PodSecurity"] != "" || !strings.Contains(have["kernel"], "$$patch: b") {
		t.Errorf("admission: %q, kernel: %q", have["admission PodSecurity"], have["kernel"])
	}
}
