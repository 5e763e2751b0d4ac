package estate

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// scalars are the types with a written form of their own.
var scalars = map[reflect.Type]func(*source, *yaml.Node, reflect.Value, string){
	reflect.TypeFor[Size]():   (*source).decodeSize,
	reflect.TypeFor[CPU]():    (*source).decodeCPU,
	reflect.TypeFor[Prefix](): (*source).decodePrefix,

	reflect.TypeFor[Expression](): (*source).decodeExpression,
}

func (s *source) refuseType(n *yaml.Node, path, wanted, hint string) {
	s.refuse(path, "is "+describe(n), "it has to be "+wanted, hint)
}

// describe names a value in words of the file, not of YAML.
func describe(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	}
	switch n.ShortTag() {
	case "!!int", "!!float":
		return "the number " + brief(n.Value)
	case "!!bool":
		return "the boolean " + brief(n.Value)
	case "!!timestamp":
		return "the date " + brief(n.Value)
	case "!!null":
		return "empty"
	default:
		if oldTruth(n) {
			return "the bare word " + n.Value
		}
		return fmt.Sprintf("the text %q", brief(n.Value))
	}
}

func quoteHint(n *yaml.Node) string {
	if n.Kind != yaml.ScalarNode {
		return "write one word"
	}
	return fmt.Sprintf("put it in quotes: %q", brief(n.Value))
}

// oldTruth finds words that YAML 1.1 reads as true or false, and YAML 1.2 as text.
func oldTruth(n *yaml.Node) bool {
	const quoted = yaml.SingleQuotedStyle | yaml.DoubleQuotedStyle | yaml.LiteralStyle | yaml.FoldedStyle |
		yaml.TaggedStyle
	if n.Kind != yaml.ScalarNode || n.Style&quoted != 0 || n.Value == "" || len(n.Value) > len("off") {
		return false
	}
	switch w := n.Value; w {
	case strings.ToLower(w), strings.ToUpper(w), strings.ToUpper(w[:1]) + strings.ToLower(w[1:]):
		return slices.Contains([]string{"y", "n", "yes", "no", "on", "off"}, strings.ToLower(w))
	}
	return false
}

const whyOldTruth = "YAML 1.1 reads it as true or false, so tools disagree about what it is"

// brief shortens a text from the file for a message.
func brief(text string) string {
	const most = 60
	if r := []rune(text); len(r) > most {
		return string(r[:most]) + "…"
	}
	return text
}

// quoted is a text from the file in a message.
func quoted(text string) string { return strconv.Quote(brief(text)) }

// wholeNumber has no leading zero, because 010 is 8 to some, and no three decimals, because 5.000 is 5000 to some.
var wholeNumber = regexp.MustCompile(`^ *([-+]?(?:0|[1-9][0-9]{0,9}|[1-9][0-9]{0,2}(?:_[0-9]{3}){1,2}))(?:\.00?)? *$`)

func (s *source) decodeInt(n *yaml.Node, v reflect.Value, path string, f form) {
	text := n.Value
	if f.spell != nil {
		text = f.spell(text)
	}
	m := wholeNumber.FindStringSubmatch(text)
	switch tag := n.ShortTag(); {
	case m != nil:
		i, _ := strconv.ParseInt(m[1], 0, 64) // at most ten digits
		v.SetInt(i)
	case tag == "!!int", tag == "!!float" && len(n.Value)-strings.IndexByte(n.Value, '.') == len(".000"):
		s.refuse(path, fmt.Sprintf("is written as %q", brief(n.Value)), "other forms are easily misread", "write it in plain decimal digits")
	case f.counts != "" && wholeDuration.MatchString(strings.ToLower(text)):
		s.refuse(path, quoted(text)+" is a time", "it counts "+f.counts+", and a day can have several",
			"write how many stay; to keep one a day for a week, write `daily: 7` beside it")
	default:
		s.refuseType(n, path, "a whole number", "write it in digits, without a unit")
	}
}

func (s *source) decodeBool(n *yaml.Node, v reflect.Value, path string) {
	on, is := truthOf(n.Value)
	if !is {
		s.refuseType(n, path, "a boolean", "write true or false")
		return
	}
	v.SetBool(on)
}

func (s *source) decodeSize(n *yaml.Node, v reflect.Value, path string) {
	if n.Kind != yaml.ScalarNode {
		s.refuseType(n, path, "a size", sizeHint(path))
		return
	}
	parse := ParseSize
	if strings.HasPrefix(path, "tenants.") {
		parse = parseTenantSize
	}
	size, err := parse(n.Value)
	if err != nil {
		s.refuse(path, quoted(n.Value)+" is not a size", err.Error(), sizeHint(path))
		return
	}
	v.SetInt(int64(size))
}

// mappingHint says what to write in place of a value that has to be a mapping.
func mappingHint(n *yaml.Node, path string) string {
	if path == "backup.copies" {
		return copiesHint
	}
	if !strings.HasSuffix(path, ".quota.storage") {
		return "write the keys below it, indented, or {key: value}"
	}
	size := "20Gi"
	if _, err := parseTenantSize(n.Value); err == nil {
		size = n.Value
	}
	return "name the storage class, as in {scw-bssd: " + size + "}"
}

func sizeHint(path string) string {
	if path == "kubernetes.etcd.quota" {
		return "write a whole number and a unit, such as 2GiB"
	}
	if strings.HasSuffix(path, ".quota.objectSize") {
		return "write a number and a unit, such as " + ModestQuota().ObjectSize.String()
	}
	if strings.HasPrefix(path, "tenants.") {
		return "write a number and a unit, such as 512Mi, 4Gi or 4GB"
	}
	return "write a whole number and a unit, such as 20GB" // Scaleway sells disks by the decimal gigabyte
}

func rangeHint(path string) string {
	example := map[string]string{"network.cidr": "172.16.0.0/22", "network.pods": "10.244.0.0/16", "network.services": "10.96.0.0/12"}[path]
	if example == "" { // of those who may come in
		example = "198.51.100.7/32"
	}
	return "write an address, a slash and a prefix length, such as " + example
}

func (s *source) decodePrefix(n *yaml.Node, v reflect.Value, path string) {
	if n.Kind != yaml.ScalarNode || n.ShortTag() != "!!str" {
		s.refuseType(n, path, "an address range", rangeHint(path))
		return
	}
	text := strings.TrimSpace(n.Value)
	if text == "" {
		return // reported as empty where a value is needed
	}
	prefix, err := parseRange(text, !strings.HasPrefix(path, "network."))
	if err != nil {
		s.refuse(path, quoted(text)+" is not an address range", "it has to be in CIDR notation", rangeHint(path))
		return
	}
	if prefix.Masked() != prefix {
		hint := fmt.Sprintf("write %s/%d for the address", prefix.Addr(), prefix.Addr().BitLen())
		if strings.HasPrefix(path, "network.") {
			hint = fmt.Sprintf("write %s", prefix.Masked())
		} else if prefix.Bits() >= 8 { // a wider one is a mistake, and a hint must not suggest it
			hint = fmt.Sprintf("write %s for the range, or %s/%d for the address", prefix.Masked(), prefix.Addr(), prefix.Addr().BitLen())
		}
		s.refuse(path, fmt.Sprintf("%s is not a range", prefix),
			fmt.Sprintf("the /%d range that holds this address begins at %s", prefix.Bits(), prefix.Masked().Addr()), hint)
		return
	}
	v.Set(reflect.ValueOf(Prefix{prefix}))
}

// plainValue decodes a value without a fixed type, such as a piece of kubelet
// configuration, to the Go values of JSON. yes and no are booleans, as for Kubernetes and Helm.
func (s *source) plainValue(n *yaml.Node, path string, f form) any {
	switch n.Kind {
	case yaml.MappingNode:
		m := map[string]any{}
		s.entries(n, path, func(key string, at mark, value *yaml.Node) {
			s.at[keyed(path, key)] = at
			m[key] = s.plainValue(value, keyed(path, key), f)
		})
		return m
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, item := range n.Content {
			s.at[indexed(path, i)] = mark{item.Line, item.Column}
			list[i] = s.plainValue(item, indexed(path, i), f)
		}
		return list
	}
	if oldTruth(n) {
		on, _ := truthOf(n.Value)
		return on
	}
	if isNull(n) && f.helm {
		return nil
	}
	var value any
	switch n.ShortTag() {
	case "!!str", "!!timestamp":
		if !f.helm {
			s.noteVariables(n.Value, path)
		}
		return n.Value
	case "!!int", "!!float", "!!bool":
		if err := n.Decode(&value); err == nil && isPlain(value) {
			return value
		}
	}
	s.refuse(path, "is "+describe(n), "it has to be text, a number, true or false", "write such a value, or remove the line")
	return ""
}

// isPlain refuses infinities and "not a number", which JSON does not have.
func isPlain(value any) bool {
	f, ok := value.(float64)
	return !ok || !strings.ContainsAny(strconv.FormatFloat(f, 'g', -1, 64), "IN")
}
