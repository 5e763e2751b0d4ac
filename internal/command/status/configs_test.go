package status

import (
	"slices"
	"testing"
)

// Otherwise a round of maintain in a door's shell would alert the team that its files expire.
func TestConfigsOfADoorNeedNoRenewal(t *testing.T) {
	env := map[string]string{"KUBECONFIG": "a:b"}
	getenv := func(name string) string { return env[name] }
	if got := keptConfigs(getenv, "kubeconfig"); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got %q", got)
	}
	env["BASTIDE_ESTATE"] = "staging"
	if got := keptConfigs(getenv, "kubeconfig"); got != nil {
		t.Errorf("behind a door: %q", got)
	}
}
