package talos

import (
	"errors"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// An image that no node can pull is one error, and its advice continues the upgrade.
func TestUnpulledImagesAreOneError(t *testing.T) {
	r := release{version: "v1.36.99", c: &Cluster{nodes: []estate.Node{{Name: "a-cp-1"}, {Name: "a-cp-2"}, {Name: "a-web-1"}}}}
	r.c.Reach.Nodes = r.c.nodes
	missing := func(node string) error {
		return &unpulled{"kubelet:v1.36.99", outcome.Refuse(node+" is not changed", "not found", advice.Sayf("run `%s` again", advice.Up()))}
	}
	err := r.unpulled([]error{missing("a-cp-1"), missing("a-cp-2"), errors.New("a-web-1 is off")})
	text := err.Error()
	for part, times := range map[string]int{"not found": 1, "a-cp-1, a-cp-2": 1, "`bastide upgrade ENV`": 1, "bastide up ENV`": 0, "a-web-1 is off": 1} {
		if strings.Count(text, part) != times {
			t.Errorf("%q is not %d times in: %s", part, times, text)
		}
	}
	if outcome.CodeOf(err) != outcome.Refused || !errors.Is(err, ErrNotPulled) {
		t.Errorf("the code is %d", outcome.CodeOf(err))
	}
	if err := r.unpulled(make([]error, 3)); err != nil {
		t.Errorf("all have their images: %v", err)
	}
}
