package chart

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common/util"
	helm "helm.sh/helm/v4/pkg/chart/v2"
)

var outsideReference = regexp.MustCompile(`"\$ref"\s*:\s*"[^#"]`)

// relaxSchemas lets each reference to another document accept any value, in the schemas of a chart and its
// dependencies. Helm's library loads no such document, and would refuse all values. It returns warnings.
func relaxSchemas(c *helm.Chart) (warnings []string) {
	if relaxed := relaxedSchema(c.Schema); relaxed != nil {
		c.Schema = relaxed
		warnings = append(warnings, "the schema of the chart "+c.Name()+
			" refers to other documents, which bastide does not load; the values that they describe are not checked")
	}
	for _, d := range c.Dependencies() {
		warnings = append(warnings, relaxSchemas(d)...)
	}
	return warnings
}

// relaxedSchema returns nil for a schema that needs no other document, or is not JSON.
func relaxedSchema(text []byte) []byte {
	if !outsideReference.Match(text) {
		return nil
	}
	// An address can also be the $id of a part of this document, so Helm decides.
	err := util.ValidateAgainstSingleSchema(nil, text)
	if err == nil || !strings.Contains(err.Error(), "external schema $ref") {
		return nil
	}
	var schema any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&schema) != nil {
		return nil
	}
	relax(schema)
	relaxed, err := json.Marshal(schema)
	if err != nil {
		return nil
	}
	return relaxed
}

// relax removes the outside references of a schema, or of a list of schemas. It says whether there was any reference,
// because an inner one may lead to an outside one.
func relax(schema any) (refers bool) {
	switch s := schema.(type) {
	case []any:
		for _, item := range s {
			refers = relax(item) || refers
		}
	case map[string]any:
		for keyword := range s {
			refers = relaxKeyword(s, keyword) || refers
		}
		if refers { // the other document may have evaluated them
			delete(s, "unevaluatedProperties")
			delete(s, "unevaluatedItems")
		}
	}
	return refers
}

func relaxKeyword(schema map[string]any, keyword string) (refers bool) {
	value := schema[keyword]
	switch keyword {
	case "$ref":
		if target, _ := value.(string); !strings.HasPrefix(target, "#") {
			delete(schema, keyword)
		}
		return true
	case "const", "enum", "default", "examples": // these hold values
	case "properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas":
		named, _ := value.(map[string]any)
		for _, inner := range named {
			refers = relax(inner) || refers
		}
	case "oneOf", "not", "if": // a part that accepts more would make these accept less
		if refers = relax(value); refers {
			delete(schema, keyword)
		}
	default:
		return relax(value)
	}
	return refers
}
