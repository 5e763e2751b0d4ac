package chart

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common/util"
	helm "helm.sh/helm/v4/pkg/chart/v2"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

const giveYourOwn = "find the value of the chart that takes your own password or certificate, or an existing Secret"

// differs refuses an object of which chance decides more than values.
func differs(d document) error {
	return outcome.Refuse(fmt.Sprintf("the template %s gives another %s %s each time", d.template, d.GetKind(),
		d.GetName()),
		"a random value decides whether it exists, its name or which fields it has", giveYourOwn)
}

// misspelt finds values that a chart does not know, but whose names are close to one that it
// knows. Most charts have no schema that forbids them.
func misspelt(c *helm.Chart, given map[string]any) []string {
	defaults, err := util.MergeValues(c, nil)
	if err != nil {
		return nil // rendering says so too
	}
	names := sync.OnceValue(func() vocabulary { return vocabularyOf(c) })
	var out []string
	var walk func(path string, given, defaults map[string]any)
	walk = func(path string, given, defaults map[string]any) {
		for _, key := range slices.Sorted(maps.Keys(given)) {
			value, has := defaults[key]
			near := estate.Nearest(key, slices.Sorted(maps.Keys(defaults)))
			if !has && near != "" && !strings.ContainsAny(key, "./") && !names().excuse(key, near) {
				out = append(out, fmt.Sprintf("the chart %s has no value %s; did you mean %s?", c.Name(), path+key, path+near))
			}
			below, isMap := given[key].(map[string]any)
			if known, areMaps := value.(map[string]any); isMap && areMaps {
				walk(path+key+".", below, known)
			}
		}
	}
	walk("", given, defaults)
	return out
}

// used finds the names of values in templates, schemas and comments. Many are not in values.yaml.
var used = regexp.MustCompile(`(?m)[.]([\w-]+)|"([\w-]+)"|^\s*#[\s#-]*([\w-]+):`)

// vocabulary has the names of values that a chart uses anywhere, and says whether a comment
// documents them.
type vocabulary map[string]bool

func vocabularyOf(c *helm.Chart) vocabulary {
	out := vocabulary{}
	for _, f := range c.Raw {
		if strings.HasSuffix(f.Name, ".md") || strings.Contains(f.Name, "crds/") {
			continue
		}
		for _, match := range used.FindAllSubmatch(f.Data, -1) {
			for i, name := range match[1:] {
				out[string(name)] = out[string(name)] || i == 2
			}
		}
	}
	return out
}

// excuse says whether a name is right although values.yaml has only a near one. Some chart uses enable
// somewhere, but beside enabled it is a mistake.
func (v vocabulary) excuse(name, near string) bool {
	documented, used := v[name]
	return documented || used && !lastLetter(name, near) || strings.TrimRight(name, "0123456789") == near // the second of its kind
}

// lastLetter says whether one of two names only lacks the last letter of the other.
func lastLetter(a, b string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	return len(a)+1 == len(b) && b[:len(a)] == a
}
