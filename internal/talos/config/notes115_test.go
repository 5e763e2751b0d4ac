package config

import (
	"strings"
	"testing"
)

func TestMovedSettingsOfContainerdAreNamed(t *testing.T) {
	for patch, want := range map[string]string{
		"{kind: CRICustomizationConfig, content: \"[metrics]\\naddress = 'a'\"}": "server.v1.metrics",
		"machine: {files: [{path: " + criFile + ", content: ' [grpc]'}]}":        "server.v1.grpc",
		"machine: {files: [{path: /var/other, content: '[grpc]'}]}":              "",
		"{kind: CRICustomizationConfig, content: '[plugins.metrics]'}":           "",
	} {
		docs, err := patchDocuments([]byte(patch))
		if err != nil {
			t.Fatal(err)
		}
		notes := containerdNotes(docs[0])
		if (len(notes) > 0) != (want != "") || (want != "" && !strings.Contains(notes[0].text, want)) {
			t.Errorf("%s: %v", patch, notes)
		}
	}
}
