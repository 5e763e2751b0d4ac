package chart

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func hook(kind, name, events, more string) string {
	return fmt.Sprintf("\n---\n{apiVersion: v1, kind: %s, metadata: {name: %s, annotations: {helm.sh/hook: %q, %s}}}\n", kind, name, events, more)
}

func hookNames(hooks []Hook) string {
	var out []string
	for _, h := range hooks {
		out = append(out, h.Object.GetKind()+"/"+h.Object.GetName())
	}
	return strings.Join(out, " ")
}

func TestHooksAreInHelmsOrder(t *testing.T) {
	got, err := Render(chartWith(t, "templates/a.yaml"+
		hook("Pod", "b", "pre-install", `helm.sh/hook-delete-policy: "Hook-Succeeded, hook-failed"`)+
		hook("ServiceAccount", "b", "Pre-Install , test", "")+
		hook("Pod", "a", "pre-install", "")+
		hook("Pod", "late", "pre-install", `helm.sh/hook-weight: "10"`)+
		hook("Pod", "z", "pre-install", `helm.sh/hook-weight: "-1"`)+
		hook("Pod", "after", "post-upgrade", "")+
		hook("Pod", "old", "crd-install,pre-install", "")+
		hook("Pod", "test-{{ randAlphaNum 5 }}", "test-success", "")), withValues(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	first := At(got.Hooks, PreInstall)
	if names := hookNames(first); names != "Pod/z Pod/a ServiceAccount/b Pod/b Pod/late" {
		t.Fatalf("the hooks are %s", names)
	}
	if !slices.Equal(first[0].Policies, []Policy{BeforeCreation}) || !slices.Equal(first[3].Policies, []Policy{Succeeded, Failed}) {
		t.Errorf("the policies are %v and %v", first[0].Policies, first[3].Policies)
	}
	if len(got.Objects) > 0 || len(got.LeftOut) != 2 || got.Random != nil {
		t.Errorf("objects %v, left out %q, random %v", got.Objects, got.LeftOut, got.Random)
	}
}

// The chart refuses an upgrade without its Secret, as many do.
func TestHooksOfAnUpgrade(t *testing.T) {
	files := []string{
		"templates/_password.tpl\n" + `{{ define "password" }}{{ if not .Values.p }}
			{{- $old := lookup "v1" "Secret" "shop" "db" }}{{ if and .Release.IsUpgrade (not $old) }}{{ fail "give the password" }}{{ end }}
			{{- $_ := set .Values "p" (dig "data" "p" "" $old | b64dec | default (randAlphaNum 16)) }}{{ end }}{{ .Values.p }}{{ end }}`,
		"templates/a.yaml\n" +
			`{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {p: {{ include "password" . }}, new: "{{ .Release.IsInstall }}"}}` +
			hook("Pod", "always", "post-install,post-upgrade", "") +
			"{{ if .Release.IsUpgrade }}" + hook("Pod", "migrate", "pre-install,pre-upgrade", `p: {{ include "password" . }}`) +
			"{{ else }}" + hook("Pod", "create", "pre-install,pre-upgrade", "") + "{{ end }}",
	}
	got := filled(t, "seed", nil, "", files...)
	for event, want := range map[Event]string{PreInstall: "Pod/create", PreUpgrade: "Pod/migrate", PostInstall: "Pod/always",
		PostUpgrade: "Pod/always"} {
		if names := hookNames(At(got.Hooks, event)); names != want {
			t.Fatalf("%s has %s, want %s", event, names, want)
		}
	}
	migrate := At(got.Hooks, PreUpgrade)[0]
	password := value(t, got, "db", "data.p")
	if migrate.Object.GetAnnotations()["p"] != password || !migrate.Upgrade || value(t, got, "db", "data.new") != "true" {
		t.Errorf("the hook is %v, and the Secret %v", migrate, got.Objects)
	}
}

func TestAChartThatRefusesAnUpgrade(t *testing.T) {
	refusal := "templates/a.yaml\n" + `{{ if .Release.IsUpgrade }}{{ fail "no" }}{{ end }}`
	for want, file := range []string{refusal, refusal + hook("Pod", "migrate", "pre-upgrade", "")} {
		got, err := Render(chartWith(t, file), withValues(t, ""))
		if err != nil || len(got.Warnings) != want || len(At(got.Hooks, PreUpgrade)) != want {
			t.Errorf("got %v, %v", got, err)
		}
	}
}
