package factory

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// Versions lists the releases of Talos, with the pre-releases of the newest minor version. The Factory leaves out
// those that it marks as broken; broken says whether used is one of them.
func (f *Factory) Versions(ctx context.Context, used string) (all []string, broken bool, err error) {
	if all, err = f.list(ctx, "/versions"); err == nil && len(all) == 0 {
		err = errNonsense
	}
	if err == nil && !slices.Contains(all, used) {
		var marked []string
		marked, err = f.list(ctx, "/versions?broken=true")
		broken = slices.Contains(marked, used)
	}
	if err != nil {
		return nil, false, fmt.Errorf("could not ask the Image Factory %s: %w", f.base, err)
	}
	return all, broken, nil
}

func (f *Factory) list(ctx context.Context, path string) (all []string, err error) {
	text, err := f.call(ctx, http.MethodGet, path, nil)
	if err == nil && json.Unmarshal(text, &all) != nil {
		return nil, errNonsense
	}
	return all, err
}

func prerelease(version string) bool { return strings.Contains(version, "-") }
