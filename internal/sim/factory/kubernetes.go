package factory

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// KubernetesPath stands for https://dl.k8s.io/release. The real Factory knows nothing of Kubernetes; this only
// shares its port.
const KubernetesPath = "/kubernetes/release"

// getKubernetes serves stable.txt and stable-1.N.txt, each of which has one version.
func getKubernetes(w http.ResponseWriter, r *http.Request) {
	for i, version := range kubernetes {
		minor := version[1:strings.LastIndexByte(version, '.')]
		marker := r.PathValue("marker")
		if marker == "stable-"+minor+".txt" || (marker == "stable.txt" && i == len(kubernetes)-1) {
			_, _ = io.WriteString(w, version)
			return
		}
	}
	http.NotFound(w, r)
}

// getChecksum serves the checksum of a program of a release, for the same range of versions as images of Talos.
func getChecksum(w http.ResponseWriter, r *http.Request) {
	var minor, patch int
	_, err := fmt.Sscanf(r.PathValue("version"), "v1.%d.%d", &minor, &patch)
	if err != nil || minor > minorOf(kubernetes[len(kubernetes)-1])+laterMinors || patch >= mostPatches {
		http.NotFound(w, r)
		return
	}
	_, _ = fmt.Fprintf(w, "%x", sha256.Sum256([]byte(r.URL.Path)))
}

// kubeletPath stands for the repository of Talos's kubelet at ghcr.io.
const kubeletPath = KubernetesPath + "/v2/siderolabs/kubelet"

// getKubelet has an image for each release but the last possible patch, which plays one that is only hours old. Like
// ghcr.io, it wants a token even from anonymous clients.
func getKubelet(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Header.Get("Authorization") != "Bearer anonymous":
		w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+kubeletPath+
			`/token",service="ghcr.io",scope="repository:siderolabs/kubelet:pull"`)
		w.WriteHeader(http.StatusUnauthorized)
	case strings.HasSuffix(r.PathValue("version"), fmt.Sprintf(".%d", mostPatches-1)):
		http.NotFound(w, r)
	default:
		getChecksum(w, r)
	}
}

func getKubeletToken(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, `{"token": "anonymous"}`)
}

// getAddOnImage stands for the registries of the add-ons. Each repository has each tag that does not end in .999.
func getAddOnImage(w http.ResponseWriter, r *http.Request) {
	if path := r.PathValue("path"); !strings.HasPrefix(path, "v2/") || strings.HasSuffix(path, ".999") {
		http.NotFound(w, r)
	}
}
