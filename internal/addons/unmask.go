package addons

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/siderolabs/talos/pkg/machinery/textdiff"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/plan"
)

// unmasker returns the function that lists the changed fields of an add-on with their whole values. It returns nil for
// the maintenance pod, whose settings only repeat the file.
func (l *Layer) unmasker(a addOn, sights []seen) plan.Unmask {
	isPod := a.name == estate.MaintainName && !isUsersAddOn(l.Estate, a.name)
	changes := slices.ContainsFunc(sights, func(s seen) bool { return len(s.changes) > 0 })
	if isPod || !changes {
		return nil
	}

	return func() ([]string, error) { return unmaskedLines(a, sights) }
}

func unmaskedLines(a addOn, sights []seen) (all []string, _ error) {
	for i, s := range sights {
		for _, field := range s.changes {
			if field.Op != plan.ObjectChanged {
				continue
			}

			lines, err := field.unmasked(object.RefOf(a.objects[i]))
			if err != nil {
				return nil, err
			}
			all = append(all, lines...)
		}
	}
	return all, nil
}

// unmasked shows the old and the new value of a field, or a unified diff if they are texts of several lines.
func (c change) unmasked(object object.Ref) ([]string, error) {
	if object.Kind == "Secret" && strings.HasPrefix(c.Field.Path+".", "data.") {
		c.have = decodedData(c.have)
		c.want = decodedData(c.want)
	}

	title := object.String() + " " + c.Field.Path + ":"
	old, wasText := c.have.(string)
	next, isText := c.want.(string)
	bothTexts := (wasText || c.have == nil) && (isText || c.want == nil)
	if !bothTexts || !strings.Contains(old+next, "\n") {
		return []string{title + " " + text(c.have) + " -> " + text(c.want)}, nil
	}

	diff, err := textdiff.Diff(old, next)
	if err != nil {
		return nil, fmt.Errorf("compare %s %w", title, err)
	}

	lines := []string{title}
	firstHunk := max(0, strings.Index(diff, "@@"))
	for line := range strings.Lines(diff[firstHunk:]) {
		lines = append(lines, "  "+strings.TrimSuffix(line, "\n"))
	}
	return lines, nil
}

// decodedData decodes the data of a Secret, or one of its values. Binary values stay in base64.
func decodedData(value any) any {
	switch value := value.(type) {
	case map[string]any:
		all := map[string]any{}
		for key, item := range value {
			all[key] = decodedData(item)
		}
		return all
	case string:
		if plain, err := base64.StdEncoding.DecodeString(value); err == nil && utf8.Valid(plain) {
			return string(plain)
		}
	}
	return value
}
