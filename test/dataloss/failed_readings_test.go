//go:build cluster || soak

package dataloss

import (
	"regexp"
	"slices"
	"testing"
	"time"
)

func TestStatusChecksTheClusterWithoutDisksOrLoadBalancers(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.backUpDaily(2)
		whole := c.whole()
		time.Sleep(time.Hour)

		for _, path := range []string{"/block/**", "/block/*/zones/*/snapshots", "/lb/**"} {
			c.fault(`http: [{path: "` + path + `", status: 503, body: {message: unavailable}}]`)
			said := c.run(4, "status --verbose", "could not be read", "Ready") + c.run(4, "maintain", "could not be read")
			if wrong := regexp.MustCompile(`is broken|lost|does not exist|differs|done:|have no answer`).FindString(said); wrong != "" {
				t.Errorf("without %s, they say %q: %s", path, wrong, said)
			}
		}

		c.fault("{}")
		if left := c.whole(); !slices.Equal(left, whole) {
			t.Fatalf("of the points %v, %v are left", whole, left)
		}
	})
}
