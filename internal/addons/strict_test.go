package addons

import (
	"strings"
	"testing"

	"bastide/internal/kube"
)

func TestMistakesShowWithoutACluster(t *testing.T) {
	for _, c := range []struct{ manifest, want string }{
		{"{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: not-base64}}", "illegal base64"},
		{"{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replica: 2}}", `unknown field "spec.replica"`},
		{"{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: two}}", "spec.replicas is text; it has to be a whole number"},
		{"{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {port: 80}}", "data.port is a number; it has to be text, so put it in quotes"},
		{"{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{env: [{name: A, value: yes}]}]}}",
			"spec.containers.env.value is a boolean"},
		{"{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: {name: a}}}", "spec.containers is a mapping; it has to be a list"},
		{"{apiVersion: v1, kind: ConfigMap, metadata: {name: a, creationTimestamp: null}, data: {port: '80'}}", ""},
		{"{apiVersion: example.org/v1, kind: Team, metadata: {name: a}, anything: 1}", ""},
	} {
		objects, err := kube.Decode([]byte(c.manifest))
		if err != nil {
			t.Fatal(err)
		}
		err = misfit(objects[0])
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.manifest, err, c.want)
		}
	}
}
