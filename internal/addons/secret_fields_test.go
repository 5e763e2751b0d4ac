package addons

import (
	"strings"
	"testing"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// referringTo is an estate with a chart whose value pin is a secret. Without a value it gets a stand-in.
func referringTo(t *testing.T, value, template string) *estate.Estate {
	t.Helper()
	e := estateWith(t, map[string]string{"c/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n", "c/templates/a.yaml": template,
		"values.yaml": "{pin: ${PIN}}\n"})
	e.Secrets.Values = map[string]estate.SecretValue{"PIN": {}}
	e.Addons.Charts = []estate.Chart{{Name: "c", Path: "c", Namespace: "default", ValuesFiles: []string{"values.yaml"}}}
	return e.Reading(func(string) (string, bool) { return value, value != "" })
}

const labelledWithPin = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n  labels: {pin: {{ upper .Values.pin | trunc 6 }}, tier: web}\n"

func onlyAddOn(t *testing.T, e *estate.Estate) addOn {
	t.Helper()
	all, err := read(e, profile.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	return all[0]
}

func TestWhatAChartMakesOfASecretIsHidden(t *testing.T) {
	have := onlyAddOn(t, referringTo(t, "canary", labelledWithPin)).objects[0]
	for value, template := range map[string]string{
		"parrot": strings.Replace(labelledWithPin, "web", "db", 1),
		"unused": "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n  labels: {pin: none, tier: db}\n", // the cluster still has the secret
	} {
		got := strings.Join(changedFields(have, onlyAddOn(t, referringTo(t, value, template)).objects[0]), "\n")
		if strings.Contains(got, "CANARY") || strings.Contains(got, "PARROT") || !strings.Contains(got, `labels.pin: "******" (changed)`) ||
			!strings.Contains(got, `"web" -> "db"`) {
			t.Error(got)
		}
	}
}

func TestAChartQuotesASecretOnlyOnRequest(t *testing.T) {
	e := referringTo(t, "canary", `{{ if lt (len .Values.pin) 8 }}{{ fail (upper .Values.pin) }}{{ end }}`)
	if _, err := read(e, profile.Facts{}); err == nil || strings.Contains(err.Error(), "CANARY") || !strings.Contains(err.Error(), "--show-secrets") {
		t.Error(err)
	}
	if _, err := Render(e, profile.Facts{}, "c", WithSecrets, ""); err == nil || !strings.Contains(err.Error(), "CANARY") {
		t.Error(err)
	}
}

func TestAStandInReachesNeitherTheClusterNorGit(t *testing.T) {
	e := referringTo(t, "", labelledWithPin)
	r := rollout{addOn: onlyAddOn(t, e)} // it has no client
	if err := r.run(t.Context()); outcome.CodeOf(err) != outcome.Refused {
		t.Error(err)
	}
	if _, err := Render(e, profile.Facts{}, "c", WithoutSecrets, ""); err == nil || !strings.Contains(err.Error(), "in metadata.labels.pin") {
		t.Error(err)
	}
	e = referringTo(t, "", "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {pin: {{ .Values.pin }}}\n")
	if got, err := Render(e, profile.Facts{}, "c", WithoutSecrets, ""); err != nil || strings.Contains(string(got[0].Text), "pin") {
		t.Error(got, err)
	}
}

func TestAPasswordThatHappensToBeBase64(t *testing.T) {
	const secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\ndata: {pin: {{ .Values.pin }}}\n"
	for value, warned := range map[string]bool{"password": true, "Y2FuYXJ5": false} {
		if notes := onlyAddOn(t, referringTo(t, value, secret)).notes; strings.Contains(strings.Join(notes, ""), "write stringData") != warned {
			t.Error(value, notes)
		}
	}
}

func TestNamesInTheStatusStayInMessages(t *testing.T) {
	have := &kube.Object{Object: map[string]any{"kind": "Deployment", "status": map[string]any{"message": `ReplicaSet "web-5d4f7c9b8" is progressing`}}}
	if got := secretsOf(have).From("pod web-5d4f7c9b8-w7lwj"); got != "pod web-5d4f7c9b8-w7lwj" {
		t.Error(got)
	}
}
