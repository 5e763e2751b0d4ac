package blueprint_test

import (
	"strings"
	"testing"

	"bastide/internal/plan/blueprint"
)

func TestOnlyTopLevelDomainsGetASuffix(t *testing.T) {
	for suffix, names := range map[string]string{"-network": "dev cloud shop prod qa io za ck", "": "staging test dev-1 production"} {
		for name := range strings.FieldsSeq(names) {
			if have := blueprint.NetworkName(name); have != name+suffix {
				t.Errorf("the network of %s is called %s", name, have)
			}
		}
	}
}
