package main

import (
	"errors"
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// addToFile merges YAML mappings into an environment's estate file. Their lists and scalars replace the file's.
func addToFile(env string, additions ...string) error {
	return editFile(env, func(root *yaml.Node) error {
		for _, text := range additions {
			addition, err := parseYAML(text)
			if err != nil {
				return err
			}
			merge(root, addition)
		}
		return nil
	})
}

func parseYAML(text string) (*yaml.Node, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return nil, err
	}
	if len(document.Content) == 0 {
		return nil, errors.New("the YAML document is empty")
	}
	return document.Content[0], nil
}

// editFile changes an environment's estate file.
func editFile(env string, change func(root *yaml.Node) error) error {
	path := filepath.Join(env, estate.FileName)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	root, err := parseYAML(string(text))
	if err != nil {
		return err
	}
	if err := change(root); err != nil {
		return err
	}

	text, err = yaml.Dump(root, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

func merge(into, from *yaml.Node) {
	if into.Kind != yaml.MappingNode || from.Kind != yaml.MappingNode {
		*into = *from
		return
	}
	for i := 0; i < len(from.Content); i += 2 {
		merge(field(into, from.Content[i].Value), from.Content[i+1])
	}
}

// field returns the value of a key, and adds the key if it is missing.
func field(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	value := &yaml.Node{Kind: yaml.MappingNode}
	mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	return value
}
