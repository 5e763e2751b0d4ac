package config

import (
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/textdiff"
)

// unmaskedLines returns the lines that differ between two configurations, with their secrets. It omits the context,
// which might contain a private key that does not change.
func unmaskedLines(old, wanted config.Provider) ([]string, error) {
	var texts [2]string
	for i, p := range []config.Provider{old, wanted} {
		ordered, err := canonical(p)
		if err != nil {
			return nil, err
		}

		text, err := encode(ordered)
		if err != nil {
			return nil, err
		}
		texts[i] = string(text)
	}

	diff, err := textdiff.Diff(texts[0], texts[1])
	isContext := func(line string) bool { return !strings.HasPrefix(line, "+") && !strings.HasPrefix(line, "-") }
	return slices.DeleteFunc(lines(diff), isContext), err
}
