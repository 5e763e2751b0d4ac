package estate

import (
	"os"
	"path/filepath"
	"testing"
)

// destroy reads only the place of a file. No mistake may turn a protection into none.
func TestPlaceKeepsProtection(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  "absent",
		"colour: blue":                      "absent",
		"protected: true":                   "true",
		"protected: yes\ncolour: blue":      "true",
		"protected: false\ncolour: blue":    "false",
		"protected: ture":                   "unread",
		"protected:":                        "unread",
		"protected: [true]":                 "unread",
		"protected: false\nprotected: true": "unread",
		"protectd: true":                    "unread",
		"Protected: true":                   "unread",
		"deletionProtection: true":          "unread",
		"api: {protected: true}":            "unread",
		"store: {exclude: [a, a]}":          "absent",
		"extends: base.yaml":                "true",

		"extends: base.yaml\nprotected: false":                 "false",
		"extends: base.yaml\nprotected: flase":                 "unread",
		"extends: wrong.yaml":                                  "unread",
		"services: {secrets: [{name: a, protected: perhaps}]}": "absent",
	} {
		dir := t.TempDir()
		const place = "apiVersion: bastide/v1\nkind: Estate\nname: prod\n" +
			"scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}\n"
		for name, content := range map[string]string{FileName: place + text, "base.yaml": "protected: true", "wrong.yaml": "protectd: true"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		e, _, err := LoadFor(dir, Place)
		have := "absent"
		switch {
		case err != nil:
			have = err.Error()
		case e.ProtectionUnread != nil:
			have = "unread"
		case e.IsProtected():
			have = "true"
		case e.Protected != nil:
			have = "false"
		}
		if have != want {
			t.Errorf("%q: the protection is %s, want %s", text, have, want)
		}
	}
}
