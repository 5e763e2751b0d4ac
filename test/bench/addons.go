package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"
)

// addManifest appends a manifest to an environment's add-ons. Its file is NAME.yaml.
func addManifest(env, name string) error {
	return editFile(env, func(root *yaml.Node) error {
		entry, err := parseYAML(fmt.Sprintf("{name: %s, files: [%[1]s.yaml]}", name))
		if err != nil {
			return err
		}
		list := field(field(root, "addons"), "manifests")
		list.Kind = yaml.SequenceNode
		list.Content = append(list.Content, entry)
		return nil
	})
}

// kinds are the objects that withObjects adds to an estate. No controller acts on them, so they cost the cluster
// nothing.
var kinds = []string{
	"apiVersion: v1, kind: ConfigMap, data: {color: blue, size: large}",
	"apiVersion: v1, kind: Secret, stringData: {token: of-a-benchmark}",
	"apiVersion: v1, kind: ServiceAccount",
	"apiVersion: v1, kind: Service, spec: {ports: [{name: http, port: 80}]}",
	"apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: [{apiGroups: [apps], resources: [deployments], verbs: " +
		"[get, list]}]",
	"apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: {podSelector: {matchLabels: {app: web}}, ingress: " +
		"[{ports: [{port: 80}]}]}",
}

// withObjects adds a manifest, so that the add-ons have so many objects, and measures a command.
func (s *scene) withObjects(
	ctx context.Context, c config, total int, command func() (sample, error),
) (median sample, err error) {
	fmt.Fprintf(os.Stderr, "bench: applying %d objects\n", total)
	const namespaces = 20
	if s.shipped == 0 {
		rendered, err := s.bastide(ctx, "render", "addons", s.Stage.Env)
		if err != nil {
			return median, err
		}
		s.shipped = strings.Count(rendered.output, "\nkind: ")
		if err := addManifest(s.Stage.Env, "filling"); err != nil {
			return median, err
		}
	}
	var text []byte
	for i := range total - s.shipped {
		team := i % namespaces
		if i < namespaces {
			text = fmt.Appendf(text, "---\napiVersion: v1\nkind: Namespace\nmetadata: {name: team-%d}\n", team)
		} else {
			text = fmt.Appendf(text, "---\n{metadata: {name: app-%d, namespace: team-%d, labels: {app: web}}, %s}\n", i, team,
				kinds[i/namespaces%len(kinds)])
		}
	}
	if err := os.WriteFile(filepath.Join(s.Stage.Env, "filling.yaml"), text, 0o600); err != nil {
		return median, err
	}
	if _, err := s.bastide(ctx, "up", s.Stage.Env, "--yes", "--timeout", "30m"); err != nil {
		return median, err
	}
	err = s.inTurns(ctx, c, turn{&median, command})
	return median, err
}
