package estate

import (
	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// TextError is input.Error.
type TextError = input.Error

// Documents is input.Documents.
func Documents(text []byte) ([]*yaml.Node, error) { return input.Documents(text) }
