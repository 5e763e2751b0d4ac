package render

import (
	"regexp"
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome/mask"
)

// harmless are the fields that are shown where the file takes any text. Its other fields hold no secret.
var harmless = mask.Allow(map[string]string{
	"file.**.values.**": mask.PodFields +
		" tag registry repository className ingressClassName storageClass size mode hosts",
	"file.**." + mask.ProgramPlaces + "|settings.**": "*",
	"file.talos": "kernelArgs=",
})

var reference = regexp.MustCompile(`^\$\{\w+\}$`)

// masked is what may be printed of a value of the estate file.
func masked(keys []string, text string, number bool) string {
	path := append([]string{"file"}, keys...)
	free := keys[0] != "secrets" && slices.ContainsFunc(keys, func(key string) bool {
		return slices.Contains([]string{"values", "extraArgs", "extraConfig", "settings", "kernelArgs"}, key)
	})
	switch _, variable := estate.Address(text).Variable(); {
	case keys[0] == "maintenance" && slices.Contains(estate.Chats, text):
		return text
	case keys[0] == "maintenance" && slices.Contains(keys, "alerts") && !variable && text != "":
		return mask.Hidden // any part of a receiver's URL can be its secret
	case !free || reference.MatchString(text):
		return mask.Addresses(text)
	case number && harmless.Value(path, int64(0), nil) != mask.Hidden:
		return text
	}
	return harmless.Text(path, text)
}

func showing(secrets bool) estate.Show {
	if secrets {
		return func(_ []string, text string, _ bool) string { return text }
	}
	return masked
}

// Estate is the estate file with its bases and aliases filled in.
func Estate(path string, origins, secrets bool) ([]byte, error) {
	whole, err := estate.ReadWhole(path)
	if err != nil {
		return nil, err
	}
	hide(whole.Root, nil, showing(secrets))
	return whole.YAML(origins)
}

func hide(n *yaml.Node, keys []string, show estate.Show) {
	for i, child := range n.Content {
		if n.Kind == yaml.SequenceNode {
			hide(child, keys, show)
		} else if i%2 == 1 {
			hide(child, append(slices.Clip(keys), n.Content[i-1].Value), show)
		}
	}
	if tag := n.ShortTag(); n.Kind == yaml.ScalarNode && tag != "!!bool" && tag != "!!null" {
		if shown := show(keys, n.Value, tag == "!!int" || tag == "!!float"); shown != n.Value {
			n.Value = shown
			n.Tag = "!!str"
			n.Style = yaml.SingleQuotedStyle
		}
	}
}

// Diff compares two estates.
func Diff(from, to *estate.Estate, secrets bool) []estate.Difference {
	return estate.Diff(from, to, showing(secrets))
}
