package addons

import (
	"path/filepath"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
)

// largestValues is the limit for reading a values file here. It is above the limit that loading the estate
// enforces.
const largestValues = 16 << 20

// plainValues gives the text of a values file for Helm's parser.
func plainValues(text []byte) ([]byte, error) {
	return input.Options{Kubernetes: true}.Plain(input.Whole(text))
}

// checkDefaults limits the aliases in the values.yaml of a chart's folder and of its sub-charts. Helm counts
// aliases, but not their size. For the values.yaml inside a chart's archive, only Helm's limit applies.
func checkDefaults(e *estate.Estate, chart string) error {
	for _, file := range slices.DeleteFunc(e.FilesOf(chart), func(file string) bool {
		return filepath.Base(file) != "values.yaml"
	}) {
		text, _ := input.ReadFile(e.Path(file), largestValues) // Helm says why it cannot be read
		if err := input.CheckAliases(text); err != nil {
			return outcome.Refuse(file+" does not have values for a chart", err.Error(), input.Hint(err))
		}
	}
	return nil
}
