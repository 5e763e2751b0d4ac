package vault

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome/advice"
)

// Files that hold a bundle, but that another program has to open.
var (
	errSOPS    = errors.New("it is encrypted with SOPS")
	errAge     = errors.New("it is encrypted with age")
	errMachine = errors.New("it is the configuration of a node")
)

// importAdvice says how to get a bundle from a file that Parse has refused.
func importAdvice(name string, err error) advice.Advice {
	switch {
	case name == StandardInput:
		name = "FILE"
	case strings.HasPrefix(name, "-"): // a program would take it for a flag
		name = "./" + name
	}
	intoImport := advice.Command{advice.Pipe}.With(advice.Bastide("secrets", "import", advice.Env, "-")...)
	switch {
	case errors.Is(err, errSOPS):
		return advice.Sayf("run `%s`", advice.Command{"sops", "-d", name}.With(intoImport...))
	case errors.Is(err, errAge):
		return advice.Sayf("run `%s`", advice.Command{"age", "-d", "-i", "KEY", name}.With(intoImport...))
	case errors.Is(err, errMachine):
		return advice.Sayf("run `%s`, and import secrets.yaml",
			advice.Command{"talosctl", "gen", "secrets", "--from-controlplane-config", name, "-o", "secrets.yaml"})
	}
	return advice.Say("give the file that `talosctl gen secrets` wrote for this cluster, " +
		"or what `tofu output -json` or `tofu state pull` prints")
}

// StandardInput is the name to give Import for a bundle that comes from standard input.
const StandardInput = "standard input"

// asTalosctl gives the documents of a bundle in the form that talosctl writes, on the lines of the file.
func asTalosctl(data []byte) ([]byte, error) {
	if encrypted(data) {
		return nil, errAge
	}
	documents, err := input.Documents(data)
	if err != nil {
		return nil, err
	}
	if len(documents) == 0 {
		return nil, errors.New("it is empty")
	}
	root := documents[0].Content[0]
	switch {
	case field(root, "sops") != nil, bytes.Contains(data, []byte("ENC[AES256_GCM,")):
		return nil, errSOPS
	case field(root, "machine") != nil && field(root, "version") != nil:
		return nil, errMachine
	}
	if field(root, "certs") == nil {
		if root, err = onlyBundle(root); err != nil {
			return nil, err
		}
	}
	rename(root)
	documents[0].Content[0] = root
	return input.Encode(documents), nil
}

// onlyBundle finds the bundle in the outputs or the state of OpenTofu. A state has it once for each use.
// Without one it gives root, so that the decoder names what is wrong.
func onlyBundle(root *yaml.Node) (*yaml.Node, error) {
	all := bundlesIn(root, true)
	if len(all) == 0 {
		return root, nil
	}
	var different []any
	for _, n := range all {
		rename(n)
		value, err := input.JSON(n)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(different, func(other any) bool { return reflect.DeepEqual(other, value) }) {
			different = append(different, value)
		}
	}
	if len(different) > 1 {
		return nil, fmt.Errorf("it holds %d different bundles; `tofu output -json NAME` prints one output", len(different))
	}
	return all[0], nil
}

// bundlesIn searches a tree, and with inTexts also what yamlencode or jsonencode made a text of. Descriptions
// of types have the same keys, but no token.
func bundlesIn(n *yaml.Node, inTexts bool) (found []*yaml.Node) {
	token := field(field(n, "trustdinfo"), "token")
	if token != nil && strings.Contains(token.Value, ".") && field(n, "certs") != nil {
		return []*yaml.Node{n}
	}
	within := n.Content
	if n.Kind == yaml.ScalarNode && inTexts && strings.Contains(n.Value, "trustdinfo") {
		within, _ = input.Documents([]byte(n.Value)) // any other text is no bundle
		inTexts = false
	}
	for _, child := range within {
		found = append(found, bundlesIn(child, inTexts)...)
	}
	return found
}

// providerKeys are the keys that Talos's provider for OpenTofu spells in its own way.
var providerKeys = map[string]string{
	"cert": "crt", "k8s_aggregator": "k8saggregator", "k8s_serviceaccount": "k8sserviceaccount",
	"bootstrap_token":             "bootstraptoken",
	"secretbox_encryption_secret": "secretboxencryptionsecret", "aescbc_encryption_secret": "aescbcencryptionsecret",
}

// rename gives a bundle the keys of talosctl.
func rename(n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		return
	}
	for pair := range slices.Chunk(n.Content, 2) {
		pair[0].Value = cmp.Or(providerKeys[pair[0].Value], pair[0].Value)
		rename(pair[1])
	}
}

// field is the value of a key. It is nil if n is no mapping, or lacks the key.
func field(n *yaml.Node, key string) *yaml.Node {
	if n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(n.Content, 2) {
		if pair[0].Value == key {
			return pair[1]
		}
	}
	return nil
}
