package news

import (
	"errors"
	"regexp"
	"strings"
	"testing"
)

func TestAvailable(t *testing.T) {
	e := load(t, environment(t, "v1.14.1", "1.36.3"))
	offline := errors.New("offline")

	for want, r := range map[string]Releases{
		`^no newer version`: {Talos: []string{"v1.14.1", "v1.15.0-rc.1"}, Kubernetes: []string{"v1.36.3"}},
		`^Talos v1.14.2 is available: .*upgrade ENV --to v1.14.2.$`: {Talos: []string{"v1.14.2"}},
		`--to 1.36.9.\nKubernetes 1.37.10 is .*--to 1.37.10.$`:      {Kubernetes: kubernetes},
		`^could not check .* Talos: offline\ncould not .*offline$`:  {TalosErr: offline, KubernetesErr: offline},
	} {
		if got := strings.Join(Available(e, r), "\n"); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("want %s, got:\n%s", want, got)
		}
	}
}
