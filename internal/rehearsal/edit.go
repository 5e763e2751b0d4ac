package rehearsal

import (
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// Unprotect writes protected: false into the copy of the file.
func (s *Stage) Unprotect() error {
	return s.edit(func(root *yaml.Node) {
		*value(root, "protected", yaml.ScalarNode) = yaml.Node{Kind: yaml.ScalarNode, Value: "false"}
	})
}

// edit changes the copy of the file.
func (s *Stage) edit(change func(root *yaml.Node)) error {
	return editYAML(filepath.Join(s.Env, estate.FileName), change)
}

// editYAML reads a YAML file, lets change alter its top mapping, and writes the file back, indented as init does.
func editYAML(path string, change func(root *yaml.Node)) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return err
	}
	change(file.Content[0])
	if text, err = yaml.Dump(&file, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1)); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

// dropVPC removes network.vpc from the copy, because the region does not have the account's VPCs.
func (s *Stage) dropVPC(e *estate.Estate) error {
	if e.Network.VPC == "" {
		return nil
	}
	return s.edit(func(root *yaml.Node) { removeField(root, "network", "vpc") })
}

// dropExclude empties store.exclude in the copy: the region does not have the account's applications. The
// policy stays on.
func (s *Stage) dropExclude(e *estate.Estate) error {
	if len(e.Store.Exclude) == 0 {
		return nil
	}
	return s.edit(func(root *yaml.Node) {
		store := value(root, "store", yaml.MappingNode)
		*value(store, "exclude", yaml.SequenceNode) = yaml.Node{Kind: yaml.SequenceNode}
		*value(store, "policy", yaml.ScalarNode) = yaml.Node{Kind: yaml.ScalarNode, Value: "true"}
	})
}
