package chart

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	helm "helm.sh/helm/v4/pkg/chart/v2"
)

// ValuesFile is the outline of a file with values.
type ValuesFile struct {
	Name string
	Kind string              // if the file is an object of Kubernetes
	Keys map[string][]string // its top keys, each with the keys below it
}

// Outline returns the outline of a file.
func Outline(name string, values map[string]any) ValuesFile {
	f := ValuesFile{Name: name, Keys: map[string][]string{}}
	if values["apiVersion"] != nil {
		f.Kind, _ = values["kind"].(string)
	}
	for key, value := range values {
		below, _ := value.(map[string]any)
		f.Keys[key] = slices.Sorted(maps.Keys(below))
	}
	delete(f.Keys, "global") // every chart takes it, so it says nothing about the file
	return f
}

// unread warns of each file whose values do not reach the chart.
func unread(c *helm.Chart, files []ValuesFile) (warnings []string) {
	for _, f := range files {
		if warning := f.whyUnread(c); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

func (f ValuesFile) whyUnread(c *helm.Chart) string {
	wrapped := func(form, part string) string {
		return fmt.Sprintf("%s looks like %s, so the chart %s does not get its values; keep only what is below %s",
			f.Name, form, c.Name(), part)
	}
	known := func(key string) bool { return reads(c, key) }
	switch {
	case f.Kind == "HelmRelease":
		return wrapped("a HelmRelease of Flux", "spec.values")
	case f.Kind == "Application" && !known("spec"):
		return wrapped("an Application of Argo CD", "helm.valuesObject or helm.values")
	}
	keys := slices.Sorted(maps.Keys(f.Keys))
	// A chart without defaults, such as a stand-in, says too little about its keys.
	noneKnown := len(c.Values) > 0 && !slices.ContainsFunc(keys, known) && !mentions(c, allValues)
	for _, key := range keys {
		below := f.Keys[key]
		// An alias can be any word, so all keys below it have to fit. A section of any kind has the key enabled.
		alias := noneKnown && len(below) > 0 && !slices.Equal(below, []string{"enabled"}) &&
			!slices.ContainsFunc(below, func(k string) bool { return !known(k) })
		if alias || (key == c.Name() && len(below) > 0 && !known(key)) {
			return wrapped("the values of an umbrella chart, as used with Argo CD", key)
		}
	}
	if len(keys) == 0 || !noneKnown {
		return ""
	}
	return fmt.Sprintf("the chart %s knows none of the top keys of %s, such as %s; see the chart's values.yaml",
		c.Name(), f.Name, keys[0])
}

// allValues matches a template that uses the values as a whole, and so may read any key.
var allValues = regexp.MustCompile(`(with|range|toYaml|toJson|=)\s+\$?\.Values[\s}|)]`)

// reads says whether a chart has a top key in its defaults, its dependencies or its templates.
func reads(c *helm.Chart, key string) bool {
	if _, has := c.Values[key]; has {
		return true
	}
	for _, d := range c.Metadata.Dependencies {
		if d.Alias == key || (key == "tags" && len(d.Tags) > 0) {
			return true
		}
	}
	if slices.ContainsFunc(c.Dependencies(), func(d *helm.Chart) bool { return d.Name() == key }) {
		return true
	}
	use, err := regexp.Compile(`Values(\)?\.|\s+")` + regexp.QuoteMeta(key) + `\b`)
	return err == nil && mentions(c, use)
}
