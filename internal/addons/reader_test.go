package addons

import (
	"slices"
	"testing"

	"bastide/internal/kube"
)

//nolint:lll // it has long lines of data
func TestAReaderForeseesOnlyCertainChanges(t *testing.T) {
	const live = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {team: a, theirs: b}, managedFields: [
  {manager: bastide, operation: Apply, apiVersion: apps/v1, fieldsV1: {"f:metadata": {"f:labels": {"f:team": {}}}, "f:spec": {"f:revisionHistoryLimit": {},
    "f:template": {"f:spec": {"f:containers": {'k:{"name":"web"}': {".": {}, "f:name": {}, "f:image": {}, "f:args": {}, "f:resources": {"f:limits": {"f:cpu": {}}}}}}}}}}]},
  spec: {replicas: 1, revisionHistoryLimit: 10, template: {spec: {containers: [
    {name: injected, image: mesh}, {name: web, image: "web:1", args: [a], resources: {limits: {cpu: 500m}}, imagePullPolicy: Always}]}}}}`
	object := func(labels, spec, container string) string {
		return `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {` + labels + `}}, spec: {` + spec +
			`template: {spec: {containers: [{name: web, ` + container + `}]}}}}`
	}
	const limit, same = "revisionHistoryLimit: 10, ", `image: "web:1", args: [a], resources: {limits: {cpu: "0.5"}}`
	const container = "spec.template.spec.containers[1]."
	for text, want := range map[string][]string{
		object("team: a", limit, same):                 nil,
		object("team: a", "", same):                    nil, // the default may be the same
		object("", limit, same):                        {"metadata.labels.team"},
		object("team: a", limit+"replicas: 2, ", same): {"spec.replicas"},
		object("team: a", limit, `image: "web:2", resources: {limits: {cpu: 1}}`): {container + "args[0]", container + "image",
			container + "resources.limits.cpu"},
		object("team: a", limit, same+`, env: [{name: A, value: b}], ports: [], tty: false`): {container + "env"},
	} {
		both, err := kube.Decode([]byte("---\n" + live + "\n---\n" + text))
		if err != nil {
			t.Fatal(err)
		}
		s := withPredictedChanges(seen{}, both[0], both[1])
		fits := slices.EqualFunc(s.changes, want, func(c change, field string) bool { return c.Field.Path == field })
		if !fits || s.uncompared != (want == nil) {
			t.Errorf("%s\nchanges %v, want %q; not compared: %t", text, s.changes, want, s.uncompared)
		}
	}
}
