package support

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome/mask"
	"bastide/internal/talos/config"
)

// harmless are the fields of the file whose values are shown. The file may be invalid, so a field
// that is not listed may be anything.
//
//nolint:lll // it has long lines of data
var harmless = mask.Allow(map[string]string{
	"file":                  "apiVersion kind name frozen",
	"file.scaleway":         "project region zones",
	"file.store.**":         "bucket endpoint region exclude",
	"file.talos":            "version extensions snapshot kernelArgs=",
	"file.talos.image":      "source",
	"file.talos.patches.**": "*",
	"file.kubernetes":       "version",
	"file.kubernetes.*":     "auditPolicy resources name configuration quota issuer username groups prefix",
	"file.admin":            "cidrs door talosApi admitCaller",
	"file.people":           "name role groups",
	"file.network|edge|api.**": "mode cidr pods services edgeAddress type pools loadBalancer names name service vpc " +
		"namespace proxy version server caBundle",

	"file.kubernetes.*." + mask.ProgramPlaces + ".**": "*",

	"file.controlPlane|pools.**":     "# name names zones extensions type size billing minSize transport model path serial wwn key value effect",
	"file.controlPlane|pools.labels": "*",

	"file.addons.*":     "version name files path repository chart digest namespace valuesFiles",
	"file.gitops":       "repository path revision version passwordVersion",
	"file.dns":          "zone api edge ttl",
	"file.backup.**":    "# every",
	"file.healthChecks": "apiVersion kind namespace name timeout",
	"file.services.**":  "# name engine type size databases versioning prefix origins methods",

	"file.services.postgres.users.privileges": "*",

	// These say where a secret is. Their words, such as "host" and "port", would otherwise be masked in the whole archive.
	"file.secrets.values.*": "secretManager key",

	"file.tenants.**":                "# name pools runtime drainTimeout cpu memory ephemeralStorage to namespace cidr protocol",
	"file.maintenance.repair|window": "# rebootAfter releaseAfter replaceAfter days start timeZone",
})

// maxFile limits the file and each patch.
const maxFile = 1 << 20

// AddFile adds the file of an environment and its patches, masked and without comments. It needs no
// valid file, only YAML.
func (a *Archive) AddFile(env string) {
	name := estate.FileOf(env)
	text, err := input.ReadFile(name, maxFile)
	var docs []*yaml.Node
	if whole, wrong := estate.ReadWhole(env); wrong == nil {
		docs = []*yaml.Node{whole.Root}
	} else if err == nil {
		docs, err = mask.Documents(text)
	}
	if err != nil {
		a.Missing(estate.FileName, fmt.Errorf("it is left out, because it cannot be masked: %w", err))
		return
	}
	var patches []string
	for _, d := range docs {
		patches = append(patches, texts(below(below(d, "talos"), "patches"))...)
		// Plans name the public SSH keys.
		a.Secrets.Learn(slices.DeleteFunc(harmless.Node("file", d), func(f mask.Field) bool {
			return strings.HasPrefix(f.Was, "ssh-")
		}))
	}
	if e, _, err := estate.LoadFor(env, estate.Layout); err == nil {
		patches = e.PatchFiles() // those of folders and patterns too
	}
	text, err = mask.Encode(docs)
	a.Add(estate.FileName, string(text), err)
	slices.Sort(patches)
	for i, patch := range slices.Compact(patches) {
		text, err := input.ReadFile((&estate.Estate{Dir: filepath.Dir(name)}).Path(patch), maxFile)
		if err == nil {
			a.Secrets.Join(config.SecretsIn(text))
			text, err = config.MaskedPatch(text)
		}
		a.Add(fmt.Sprintf("patches/%d-%s", i+1, filepath.Base(patch)), string(text), err)
	}
}

// below is the value of a key; an empty node if there is none.
func below(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; mapping.Kind == yaml.MappingNode && i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return &yaml.Node{}
}

// texts are the items of all lists in a node.
func texts(n *yaml.Node) []string {
	var out []string
	for _, inner := range n.Content {
		if n.Kind == yaml.SequenceNode && inner.Kind == yaml.ScalarNode {
			out = append(out, inner.Value)
		}
		out = append(out, texts(inner)...)
	}
	return out
}
