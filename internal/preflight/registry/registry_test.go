package registry

import "testing"

func TestShortNamesAreThoseOfDockerHub(t *testing.T) {
	for image, want := range map[string]string{
		"traefik:v3.7.23":               "docker.io/library/traefik:v3.7.23",
		"docker.io/traefik:v3.7.23":     "docker.io/library/traefik:v3.7.23",
		"scaleway/scaleway-csi:v0.3.6":  "docker.io/scaleway/scaleway-csi:v0.3.6",
		"quay.io/cilium/cilium:v1.20.5": "quay.io/cilium/cilium:v1.20.5",
		"mirror:5000/traefik":           "mirror:5000/traefik",
	} {
		if got := withRegistry(image); got != want {
			t.Errorf("%s is %s, want %s", image, got, want)
		}
	}
}
