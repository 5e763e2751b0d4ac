package config

import (
	"regexp"

	"go.yaml.in/yaml/v4"
)

// movedSection matches the tables of containerd's configuration that its version 4 has moved into plug-ins.
var movedSection = regexp.MustCompile(`(?m)^\s*\[(metrics|grpc|ttrpc)\]`)

// containerdNotes name the settings that containerd silently ignores from Talos 1.15 on.
func containerdNotes(doc *yaml.Node) (notes []note) {
	var texts []*yaml.Node
	if kind, _ := scalar(doc, "kind"); kind == "CRICustomizationConfig" {
		texts = append(texts, doc)
	}
	for _, file := range itemsIn(doc, "machine.files") {
		if path, _ := scalar(file, "path"); path == criFile {
			texts = append(texts, file)
		}
	}
	for _, holder := range texts {
		content, key := scalar(holder, "content")
		for _, m := range movedSection.FindAllStringSubmatch(content, -1) {
			notes = append(notes, note{key.Line, "containerd ignores [" + m[1] + "] from Talos 1.15 on: move its settings to " +
				`[plugins."io.containerd.server.v1.` + m[1] + `"]`})
		}
	}
	return notes
}
