package configfile

import (
	"encoding/base64"
	"errors"
	"slices"

	"go.yaml.in/yaml/v4"
)

// talosconfig keeps the fields that it does not know, which Talos's own type would drop.
type talosconfig struct {
	Context  string                  `yaml:"context"`
	Contexts map[string]talosContext `yaml:"contexts"`
	Rest     map[string]any          `yaml:",inline"`
}

type talosContext struct {
	Endpoints []string       `yaml:"endpoints"`
	CA        string         `yaml:"ca,omitempty"`
	Proxy     string         `yaml:"proxy-url,omitempty"`
	Rest      map[string]any `yaml:",inline"`
}

func (c talosContext) authorities() []byte {
	text, _ := base64.StdEncoding.DecodeString(c.CA) // a damaged one matches none
	return text
}

// Talosconfig is the Merge for talosctl. It renews the context of the same cluster.
func Talosconfig(existing, own []byte) (Merged, error) {
	var file, added talosconfig
	if yaml.Unmarshal(existing, &file) != nil || file.Contexts == nil {
		return Merged{}, errors.New("it exists, and is not a valid talosconfig")
	}
	if err := yaml.Unmarshal(own, &added); err != nil {
		return Merged{}, err
	}

	context := added.Contexts[added.Context]
	file.Context = added.Context + freeSuffix(func(suffix string) bool {
		old, exists := file.Contexts[added.Context+suffix]
		rotated := slices.Equal(old.Endpoints, context.Endpoints) && len(file.Contexts) == 1 // see isForeign
		return exists && !rotated && !shareAuthority(old.authorities(), context.authorities())
	})
	context.Proxy = file.Contexts[file.Context].Proxy
	file.Contexts[file.Context] = context

	text, err := yaml.Marshal(file)
	return Merged{Text: text, Context: file.Context, Others: len(file.Contexts) - 1}, err
}
