package addons

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

func decodeOne(t *testing.T, yaml string) *kube.Object {
	t.Helper()
	objects, err := kube.Decode([]byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	return objects[0]
}

func TestRepeatedEntriesOfAPod(t *testing.T) {
	t.Parallel()
	pod := func(spec string) *kube.Object {
		return decodeOne(t, "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {"+spec+"}}")
	}
	in := func(list string) string { return "containers: [{name: c, " + list + "}]" }
	const a, other, reads = "{name: A, value: a}", "{name: A, value: b}", "{name: B, value: $(A)}"

	for given, want := range map[string]string{
		in("env: [" + a + "," + other + "," + reads + "]"):               in("env: [" + other + "," + reads + "]"),
		in("env: [" + a + "," + reads + "," + a + "]"):                   in("env: [" + a + "," + reads + "]"),
		in("env: [" + a + "," + a + "]"):                                 in("env: [" + a + "]"),
		in("env: [" + a + "," + other + "," + a + "]"):                   in("env: [" + a + "]"),
		in("env: [" + a + ", {name: A, value: $$(A)}]"):                  in("env: [{name: A, value: $$(A)}]"),
		in("env: [" + a + "," + reads + "," + other + "]"):               "sets the variable A twice",
		in("env: [" + a + ", {name: A, value: $(A) more}]"):              "sets the variable A twice",
		in("ports: [{containerPort: 80, name: a}, {containerPort: 80}]"): in("ports: [{containerPort: 80, name: a}]"),
		in("ports: [{containerPort: 80}, {containerPort: 80}]"):          in("ports: [{containerPort: 80}]"),
		in("ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]"): in(
			"ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]"),
		in("env: [" + a + ", {name: A, valueFrom: {secretKeyRef: {name: a, key: a, optional: true}}}]"): "sets the variable A twice",
		in("ports: [{containerPort: 80, name: a}, {containerPort: 80, name: b}]"):                       "has two entries for the port 80",
		"imagePullSecrets: [{name: a}, {name: a}]":                                                      "imagePullSecrets: [{name: a}]",
		"hostAliases: [{ip: a, hostnames: [b]}, {ip: a, hostnames: [c]}]":                               "hostAliases: [{ip: a, hostnames: [b, c]}]",
	} {
		o := pod(given)
		if err := dropRepeated("m.yaml", o); err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", given, err, want)
		} else if err == nil && (!strings.Contains(want, ":") || text(o.Object) != text(pod(want).Object)) {
			t.Errorf("%s became %s, want %s", given, text(o.Object["spec"]), want)
		}
	}
}

func TestTheDefaultClassOfTheFileIsTheOnlyOne(t *testing.T) {
	t.Parallel()
	kind := classKinds["StorageClass"]
	class := func(name, isDefault string) []*kube.Object {
		return []*kube.Object{decodeOne(t, "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: "+name+
			", annotations: {"+kind.annotation+": '"+isDefault+"'}}}")}
	}

	for own, builtInIsDefault := range map[string]bool{"true": false, "false": true} {
		all := []addOn{{name: estate.StorageName, objects: class(kind.builtIn, "true")},
			{name: "app", application: true, objects: class("fast", own)}}
		yieldToDefaultOfFile(all)
		if got := kind.isDefault(all[0].objects[0]); got != builtInIsDefault {
			t.Errorf("beside a class with the annotation %s, the built-in one is the default: %t", own, got)
		}
	}
}
