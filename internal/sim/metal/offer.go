//go:build linux && soak

package metal

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
)

// OfferImage lets the region in a folder serve an image, by the last part of its name. It has every tag, unless the
// name includes one.
func OfferImage(region, name string, img Image) error {
	text, err := json.Marshal(img)
	if err != nil {
		return err
	}

	dir := string(offersIn(region))
	return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, name), text, 0o600))
}

// OfferKubernetes lets that region serve a second release of Kubernetes, and returns its version.
func OfferKubernetes(region string, find func(program string) string) (version string, err error) {
	version = kubernetes(map[string]string{"kubelet": find("kubelet")})
	for _, name := range []string{"kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"} {
		at := "/usr/local/bin/" + name
		if name == "kubelet" {
			at = realKubelet
		}
		err = errors.Join(err, OfferImage(region, name+":"+version, Image{Files: map[string]string{at: find(name)}}))
	}
	return version, err
}
