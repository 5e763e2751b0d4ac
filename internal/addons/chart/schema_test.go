package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnOutsideReferenceAcceptsAnyValue(t *testing.T) {
	const schema = `values.schema.json
{"$defs": {"far": {"$ref": "https://127.0.0.1:1/s.json#/a"}}, "additionalProperties": false, "properties": {
 "count": {"type": "integer"}, "not": {"$ref": "other.json"}, "either": {"oneOf": [{"$ref": "#/$defs/far"}, {"type": "string"}]}}}`
	got, err := Render(chartWith(t, schema, settings("a")), withValues(t, "{count: 1, not: [a], either: a}"))
	if err != nil || len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], "not checked") {
		t.Fatalf("got %v, %v", got, err)
	}
	if _, err = Render(chartWith(t, schema, settings("a")), withValues(t, "count: many")); err == nil || !strings.Contains(err.Error(), "count") {
		t.Errorf("the rest of the schema does not count: %v", err)
	}
}

func TestAReferenceToAnEmbeddedSchemaIsChecked(t *testing.T) {
	const schema = `values.schema.json
{"$defs": {"n": {"$id": "https://127.0.0.1:1/n", "type": "integer"}}, "properties": {"count": {"$ref": "https://127.0.0.1:1/n"}}}`
	if _, err := Render(chartWith(t, schema, settings("a")), withValues(t, "count: many")); err == nil || !strings.Contains(err.Error(), "integer") {
		t.Errorf("got %v", err)
	}
}

func TestASchemaReadsNoLocalFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "refuses-all.json")
	if err := os.WriteFile(file, []byte("false"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Render(chartWith(t, "values.schema.json\n"+`{"$ref": "file://`+file+`"}`, settings("a")), withValues(t, "")); err != nil {
		t.Error(err)
	}
}
