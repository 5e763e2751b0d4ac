package factory

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// Check asks the Factory for the file's version and all its extensions. Without this, a wrong
// name fails only when the image is built, without a suggestion.
func (f *Factory) Check(ctx context.Context, t estate.Talos, pools ...estate.Pool) error {
	what := fmt.Sprintf("could not check whether Talos %s exists with these extensions", t.Version)
	text, err := f.call(ctx, http.MethodGet, "/version/"+t.Version+"/extensions/official", nil)
	if missing(err) {
		return f.noVersion(ctx, t.Version)
	}
	if err != nil {
		return f.explain(what, err)
	}
	var have []struct {
		Name string `json:"name"`
	}
	if err := json.Unmarshal(text, &have); err != nil {
		return f.explain(what, errNonsense)
	}
	names := make([]string, 0, len(have))
	known := map[string]bool{}
	for _, e := range have {
		names, known[e.Name] = append(names, e.Name), true
	}
	check := func(path string, wanted []string) error {
		for i, name := range wanted {
			if !known[name] {
				return outcome.Refuse(fmt.Sprintf("%s.extensions[%d]: %s is not an extension of Talos %s", path, i,
					name, t.Version),
					fmt.Sprintf("the Image Factory %s lists %d for that version, without this one", f.base, len(names)),
					suggest(name, names))
			}
		}
		return nil
	}
	err = check("talos", t.Extensions)
	for i, p := range pools {
		err = cmp.Or(err, check(fmt.Sprintf("pools[%d]", i), p.Extensions))
	}
	return err
}

// noVersion refuses a version that the Factory does not have.
func (f *Factory) noVersion(ctx context.Context, version string) error {
	what := fmt.Sprintf("talos.version: there is no image of Talos %s", version)
	have, err := f.list(ctx, "/versions")
	if err != nil {
		return f.explain(what, err)
	}
	minor := version[:max(0, strings.LastIndexByte(version, '.'))+1]
	var same []string
	for _, v := range have {
		if v == version {
			return outcome.CannotTell(what, fmt.Sprintf("the Image Factory %s lists no extensions for that version", f.base),
				"run the command again; if it fails again, open that address in a browser")
		}
		if strings.HasPrefix(v, minor) {
			same = append(same, v)
		}
	}
	if slices.ContainsFunc(same, func(v string) bool { return !prerelease(v) }) {
		same = slices.DeleteFunc(same, prerelease)
	}
	do := "choose a version that it has"
	if len(same) > 0 {
		do = "choose one of " + strings.Join(same[max(0, len(same)-5):], ", ")
	}
	return outcome.Refuse(what, fmt.Sprintf("the Image Factory %s does not have it", f.base), do)
}

// suggest returns similar extensions, the nearest first: by the whole name, by the part
// after the vendor, or because one name contains the other.
func suggest(name string, known []string) string {
	var near []string
	add := func(k string) {
		for _, n := range near {
			if n == k {
				return
			}
		}
		if k != "" && len(near) < 3 {
			near = append(near, k)
		}
	}
	add(estate.Nearest(name, known))
	_, bare, _ := strings.Cut(name, "/")
	for _, k := range known {
		if _, other, _ := strings.Cut(k, "/"); other == bare || estate.Nearest(bare, []string{other}) != "" {
			add(k)
		}
	}
	for _, k := range known {
		_, other, _ := strings.Cut(k, "/")
		if len(bare) > 2 && len(other) > 2 && (strings.Contains(other, bare) || strings.Contains(bare, other)) {
			add(k)
		}
	}
	if len(near) == 0 {
		return "choose one from the Factory's list at /version/VERSION/extensions/official"
	}
	return "did you mean " + strings.Join(near, ", or ") + "?"
}
