package estate

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// mostChoices keeps long lists, such as that of Instance types, out of a description. Editors still offer them.
const mostChoices = 12

func defaultInWords(f field, t reflect.Type, stated, required string) string {
	switch {
	case f.required:
		return required
	case stated != "":
		return stated
	case f.fallback != "":
		return "`" + f.fallback + "`"
	case t.Kind() == reflect.Bool:
		return "`false`"
	}
	return ""
}

func typeInWords(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[Size]():
		return "size"
	case reflect.TypeFor[CPU]():
		return "CPU amount"
	case reflect.TypeFor[Prefix]():
		return "address range"
	}

	switch t.Kind() {
	case reflect.Pointer:
		return typeInWords(t.Elem())
	case reflect.Slice:
		return "list of " + typeInWords(t.Elem()) + "s"
	case reflect.Map:
		return "map"
	case reflect.Struct:
		return "object"
	case reflect.Int:
		return "integer"
	case reflect.Bool:
		return "boolean"
	}
	return "string"
}

// leastInWords has the real lower limit of the fields whose schema accepts 0 only because it equals omitting them.
var leastInWords = map[string]any{
	"Pool.MaxCount":                "`count`",
	"MetalDisk.Position":           1,
	"LifecycleRule.ExpireDays":     1,
	"LifecycleRule.OldVersionDays": 1,
	"LifecycleRule.AbortDays":      1,
}

// rulesInWords returns a sentence for the choices and for each limit in the constraints of the named field. It leaves
// out choices that the description already explains.
func rulesInWords(name, description string) []string {
	var sentences []string
	rules := constraints[name]
	choices, open := choicesOf(rules)
	unnamed := slices.ContainsFunc(choices, func(c string) bool { return !strings.Contains(description, c) })
	if unnamed && len(choices) <= mostChoices {
		if open {
			choices = append(choices, "a newer one")
		}
		sentences = append(sentences, "Write "+alternatives(choices)+".")
	}

	if most, bounded := rules["maximum"]; bounded {
		least := cmp.Or(leastInWords[name], rules["minimum"])
		sentences = append(sentences, fmt.Sprintf("The range is %v to %v.", least, most))
	}
	if most, bounded := rules["maxLength"]; bounded {
		sentences = append(sentences, fmt.Sprintf("It has at most %v characters.", most))
	}
	return sentences
}

// choicesOf returns the known values of a field or of its items, in backquotes. If open, others are accepted too.
func choicesOf(rules map[string]any) (choices []string, open bool) {
	if items, isList := rules["items"].(map[string]any); isList {
		rules = map[string]any{"enum": items["enum"]} // not the offer of zones, which spans all regions
	}
	if offered, isOffer := rules["anyOf"].([]any); isOffer {
		rules, open = offered[0].(map[string]any)
	}

	if known := reflect.ValueOf(rules["enum"]); known.IsValid() {
		for _, value := range known.Seq2() {
			choices = append(choices, fmt.Sprintf("`%v`", value))
		}
	}
	return choices, open
}

func alternatives(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}
