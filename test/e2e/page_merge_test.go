package e2e

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"go.yaml.in/yaml/v4"
)

// mergeYAML merges its input into a file, as a reader does in an editor. The content of the files colleague.age.pub and
// colleague.ssh.pub replaces the keys that a page abbreviates.
func mergeYAML(file string) int {
	if err := mergeInto(file, os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func mergeInto(file string, block io.Reader) error {
	old, fileErr := os.ReadFile(file)
	added, blockErr := io.ReadAll(block)
	keys := strings.NewReplacer("age1...", publicKeyIn("colleague.age.pub"), "ssh-ed25519 AAAA...", publicKeyIn("colleague.ssh.pub"))

	var into, from yaml.Node
	if err := errors.Join(fileErr, blockErr, yaml.Unmarshal(old, &into), yaml.Unmarshal([]byte(keys.Replace(string(added))), &from)); err != nil {
		return err
	}
	mergeNodes(into.Content[0], from.Content[0])

	merged, err := yaml.Marshal(&into)
	if err != nil {
		return err
	}
	return os.WriteFile(file, merged, 0o600)
}

// publicKeyIn returns an empty key for a missing file, which bastide then refuses.
func publicKeyIn(file string) string {
	text, _ := os.ReadFile(file)
	return strings.TrimSpace(string(text))
}

// mergeNodes merges mappings key by key, and replaces all other values.
func mergeNodes(into, from *yaml.Node) {
	if into.Kind != yaml.MappingNode || from.Kind != yaml.MappingNode {
		*into = *from
		return
	}

	keys := map[string]int{}
	for i := 0; i < len(into.Content); i += 2 {
		keys[into.Content[i].Value] = i
	}
	for i := 0; i < len(from.Content); i += 2 {
		if at, exists := keys[from.Content[i].Value]; exists {
			into.Content[at].LineComment = "" // it could end up inside a value of another style
			mergeNodes(into.Content[at+1], from.Content[i+1])
		} else {
			into.Content = append(into.Content, from.Content[i:i+2]...)
		}
	}
}
