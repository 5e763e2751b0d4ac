package addons

import (
	"bytes"
	"os"
	"slices"

	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"bastide/internal/addons/chart"
	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// outlinesOf returns the outlines of the values files of a chart, which may be that of a built-in add-on.
func outlinesOf(e *estate.Estate, c estate.Chart) ([]chart.ValuesFile, error) {
	files := c.ValuesFiles
	for _, builtIn := range e.BuiltInValues() {
		if builtIn.On && builtIn.Name == c.Name {
			files = slices.Concat(files, *builtIn.Files)
		}
	}
	var outlines []chart.ValuesFile
	for _, file := range files {
		text, err := os.ReadFile(e.Path(file))
		if err != nil {
			return nil, outcome.Refuse("cannot read "+file, err.Error(), "correct valuesFiles of the add-on "+c.Name)
		}
		// Secrets stay out of an outline, so a file that is YAML only with them filled in has none.
		if values, err := decodeValues(file, text); err == nil {
			outlines = append(outlines, chart.Outline(file, values))
		}
	}
	return outlines, nil
}

// decodeValues reads the text of a values file, or inline values as JSON if file is empty.
func decodeValues(file string, text []byte) (values map[string]any, err error) {
	if file != "" {
		if text, err = plainValues(text); err != nil {
			return nil, outcome.Refuse(file+" does not have values for a chart", err.Error(), input.Hint(err))
		}
	}
	if values, err = loader.LoadValues(bytes.NewReader(text)); err != nil {
		return nil,
			outcome.Refuse(file+" does not have values for a chart", mask.Decoding(err.Error()), "correct the file")
	}
	return values, nil
}
