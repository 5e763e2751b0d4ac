package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestPinsAreComparedWithTags(t *testing.T) {
	host := t.TempDir() + "/"
	create := exec.Command("sh", "-ec", `git init -q app; cd app; git -c user.name=a -c user.email=a@example.org commit -qm a --allow-empty
		for tag in v1.2.9 v1.2.10 v1.3.0 v1.4.1 v1.5.0-rc.1 chart-7.0.0 other/v9.0.0; do git tag $tag; done`)
	create.Dir = host
	if out, err := create.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	for _, c := range []struct {
		pin  pin
		says string
	}{
		{pin{repository: "app", version: "v1.4.1"}, ": current"},
		{pin{repository: "app", version: "1.2.10"}, "FAILED: app has released 1.4.1"},
		{pin{repository: "app", version: "7.0.0", prefix: "chart-"}, ": current"},
		{pin{repository: "app", version: "6.0.0", prefix: "chart-"}, "FAILED: app has released 7.0.0"},
		{pin{repository: "app", version: "v1.2.10", declined: "1.4", reason: "it is untested"}, "current; held because it is untested"},
		{pin{repository: "app", version: "v1.2.9", declined: "1.4", reason: "it is untested"}, "FAILED: app has released 1.2.10"},
		{pin{repository: "app", version: "v1.2.10", declined: "1.3", reason: "it is untested"}, "FAILED: app has released 1.4.1"},
		{pin{repository: "app", version: "v1.4.1", prefix: "renamed-"}, "FAILED: " + host + "app has no release"},
		{pin{repository: "gone", version: "v1.4.1"}, "FAILED: could not list"},
	} {
		var out strings.Builder
		current := report(&out, host, []pin{c.pin})
		if !strings.Contains(out.String(), c.says) || current == strings.Contains(c.says, "FAILED") {
			t.Errorf("%+v: current: %t, want %q:\n%s", c.pin, current, c.says, &out)
		}
	}
}

func TestEveryPinHasAnUpstream(t *testing.T) {
	all, err := pins(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for image := range images {
		if !slices.ContainsFunc(all, func(p pin) bool { return p.name == image }) {
			t.Errorf("no add-on has the image %s", image)
		}
	}

	unknown := fstest.MapFS{"internal/addons/profile/new.yaml": {Data: []byte("    image: example.org/new:v1.0.0\n")}}
	if _, err := pins(unknown); err == nil || !strings.Contains(err.Error(), "example.org/new") {
		t.Errorf("an image without an upstream: %v", err)
	}
}
