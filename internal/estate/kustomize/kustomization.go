package kustomize

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
	"sigs.k8s.io/kustomize/api/types"

	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

// readKustomization decodes a kustomization file as the library will, and refuses the fields that bastide does not run.
func (t *Tree) readKustomization(file string) (*types.Kustomization, error) {
	data, err := t.readFile(file, setting)
	if err != nil {
		return nil, err
	}
	text, documents, err := checkYAML(data, setting)
	if err != nil {
		return nil, outcome.Refuse(file+" is not a kustomization", err.Error(), input.Hint(err))
	}
	t.texts[file] = text

	k := &types.Kustomization{}
	if err := k.Unmarshal(text); err != nil {
		return nil, outcome.Refuse(file+" is not a kustomization", withLine(t.reason(err), documents), "correct it")
	}
	t.warnOfDeprecated(file, k)
	k.FixKustomization()
	generated := len(k.ConfigMapGenerator) + len(k.SecretGenerator)
	if generated > mostObjects {
		return nil, t.tooManyObjects(file)
	}
	t.generated[filepath.Dir(file)] = generated
	t.addLiterals(file, k, documents)

	if err := checkLiterals(k, documents); err != nil {
		return nil, outcome.Refuse(file+" is not a kustomization", err.Error(), input.Hint(err))
	}
	if err := t.refuseUnsupported(file, k); err != nil {
		return nil, err
	}
	return k, checkInlinePatches(file, k, documents)
}

func (t *Tree) refuseUnsupported(file string, k *types.Kustomization) error {
	if len(k.HelmCharts) > 0 {
		return outcome.Refuse(file+" has helmCharts", "Kustomize would download the chart and run helm",
			"move the chart to addons.charts")
	}
	if field := pluginField(k); field != "" {
		return outcome.Refuse(file+" has "+field, "bastide does not support that field of Kustomize",
			fmt.Sprintf("use fields such as labels and patches instead, or save the output of `kubectl kustomize %s` "+
				"in a file and list that in files", shell.Path(t.path(t.Folder))))
	}
	return nil
}

// checkInlinePatches checks the patches in a kustomization file as it would their files.
func checkInlinePatches(file string, k *types.Kustomization, documents []*yaml.Node) error {
	for _, text := range inlinePatches(k) {
		placed := text
		if n := findScalar(documents, text); n != nil { // errors then have the lines of the file
			above := n.Line - 1
			if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
				above++
			}
			placed = strings.Repeat("\n", above) + text
		}

		_, patches, err := checkYAML([]byte(placed), patch)
		if err == nil && len(patches) > 1 && documentEnd.MatchString(text) {
			err = errorAt(patches[1], "Kustomize skips what follows a line with three dots", "write --- in its place")
		}
		if err != nil {
			return outcome.Refuse(file+" has a patch that cannot be read", err.Error(), input.Hint(err))
		}
	}
	return nil
}

var (
	documentEnd  = regexp.MustCompile(`(?m)^\.\.\.([ \t].*)?\n\s*[^-\s]`)
	deprecation  = regexp.MustCompile(`'(\w+)' is deprecated\. Please use '(\w+)'`)
	unknownField = regexp.MustCompile(`unknown field "(.*)"`)
)

// warnOfDeprecated puts the library's warnings about a kustomization into one that names the file.
func (t *Tree) warnOfDeprecated(file string, k *types.Kustomization) {
	var fields, changes []string
	for _, message := range *k.CheckDeprecatedFields() {
		t.deprecated = true
		if m := deprecation.FindStringSubmatch(message); m != nil {
			fields = append(fields, m[1])
			changes = append(changes, m[1]+" by "+m[2])
		}
	}
	if len(fields) > 0 {
		t.Warnings = append(t.Warnings, Warning{file, file + " has " + strings.Join(fields, " and "),
			"that still works, but Kustomize has deprecated it",
			"replace " + strings.Join(changes, " and ") + ", as `kustomize edit fix` does"})
	}
}

// withLine adds the line to the library's complaint about an unknown field.
func withLine(reason string, documents []*yaml.Node) string {
	if m := unknownField.FindStringSubmatch(reason); m != nil {
		if n := findScalar(documents, m[1]); n != nil {
			return errorAt(n, m[0], "").Error()
		}
	}
	return reason
}

// findScalar returns the first key or value with a text, or nil.
func findScalar(nodes []*yaml.Node, text string) *yaml.Node {
	for _, n := range nodes {
		if n.Kind == yaml.ScalarNode && n.Value == text {
			return n
		}
		if found := findScalar(n.Content, text); found != nil {
			return found
		}
	}
	return nil
}
