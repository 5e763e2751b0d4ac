package chart

import (
	"strings"
	"testing"
)

func TestValuesThatDoNotReachTheChart(t *testing.T) {
	for text, want := range map[string]string{
		"":                            "",
		"login: required":             "",
		"global: {a: b}":              "",
		"undocumented: {login: a}":    "",
		"app: {login: required}":      "umbrella chart",
		"{login: a, app: {login: b}}": "below app",
		"{global: {a: b}, alias: {login: required}}": "below alias",
		"other: 1": "none of the top keys of v.yaml",
		"{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, spec: {}}": "below spec.values",
		"{apiVersion: argoproj.io/v1alpha1, kind: Application, spec: {}}":      "helm.valuesObject",
	} {
		c := chartWith(t, "values.yaml\n{login: optional, kind: Deployment}", settings("a{{ empty .Values.undocumented }}"))
		release := withValues(t, text)
		got, err := Render(c, release, Outline("v.yaml", release.Values))
		if err != nil {
			t.Fatal(err)
		}
		if said := strings.Join(got.Warnings, "\n"); !strings.Contains(said, want) || (want == "" && said != "") {
			t.Errorf("%s: got %q, want %q", text, said, want)
		}
	}
}
