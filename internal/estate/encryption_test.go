package estate

import (
	"os"
	"strings"
	"testing"
)

func TestResourcesToEncrypt(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text = mutate(t, text, "talos.version", "v1.14.1")
	for list, refused := range map[string]string{
		"[]": "", "[secrets, configmaps, certificates.cert-manager.io]": "",
		"[configmap]": "[0]", "[ConfigMaps]": "[0]", "['*.*']": "[0]", "[deployments]": "[0]", "[pods, pods]": "[1]",
		"[namespaces]": "[0]", "[leases.coordination.k8s.io]": "[0]", "[events.events.k8s.io]": "[0]", "[ingresses.extensions]": "[0]",
	} {
		got := strings.Join(refusedPaths(t, mutate(t, text, "kubernetes.encryption", "{resources: "+list+"}")), " ")
		if strings.TrimPrefix(got, "kubernetes.encryption.resources") != refused {
			t.Errorf("%s: refused %q, want %q", list, got, refused)
		}
	}
}
