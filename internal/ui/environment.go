package ui

import (
	"encoding/json"

	"bastide/internal/outcome/shell"
)

// asArgument quotes the environment for advice.Fill.
func asArgument(environment string) string {
	if environment == "" {
		return ""
	}
	return shell.Path(environment)
}

// escaped is a text as it appears inside a JSON string.
func escaped(s string) string {
	quoted, err := json.Marshal(s)
	if err != nil {
		return s // cannot happen for a string
	}
	return string(quoted[1 : len(quoted)-1])
}
