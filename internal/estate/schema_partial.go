package estate

import "encoding/json"

// PartialSchema is Schema for a base, or for a file that extends one: no field is required.
func PartialSchema() ([]byte, error) {
	text, err := Schema()
	var root map[string]any
	if err == nil {
		err = json.Unmarshal(text, &root)
	}
	if err != nil {
		return nil, err
	}
	definitions, _ := root["$defs"].(map[string]any)
	loosen(root)
	for _, d := range definitions {
		object, _ := d.(map[string]any)
		loosen(object)
	}
	root["$id"] = "urn:bastide:estate:v1:partial"
	text, err = json.MarshalIndent(root, "", "  ")
	return append(text, '\n'), err
}

// loosen changes the schema of an object for a partial file. It drops the rules that depend on other fields, and
// allows {$patch: delete} in place of each field.
func loosen(object map[string]any) {
	for _, keyword := range []string{"required", "dependentRequired", "oneOf", "anyOf", "allOf", "if", "then", "else"} {
		delete(object, keyword)
	}
	remove := map[string]any{"const": "delete", "description": "takes this away from the base"}
	properties, _ := object["properties"].(map[string]any)
	for key, p := range properties {
		field, _ := p.(map[string]any)
		if entry, is := field["additionalProperties"].(map[string]any); is { // of a map, such as labels
			field["additionalProperties"] = orRemoval(entry)
		}
		properties[key] = orRemoval(field)
	}
	if properties != nil {
		properties[removal] = remove
	}
}

func orRemoval(schema map[string]any) map[string]any {
	return map[string]any{"anyOf": []map[string]any{schema, {"const": map[string]string{removal: "delete"}}}}
}
