package config

import (
	"bytes"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
)

// OlderForm says whether a configuration lacks the documents of Talos 1.14. It looks for KubeNodeConfig, which
// every node has in the newer form.
func OlderForm(text []byte) bool {
	return !bytes.Contains(text, []byte("kind: "+k8s.KubeNodeConfig+"\n"))
}

// EtcdImage is the image that a patch gives to etcd; empty for that of the node's Talos.
func EtcdImage(text []byte) string {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return ""
	}
	if c := p.RawV1Alpha1(); c != nil && c.ClusterConfig != nil && c.ClusterConfig.EtcdConfig != nil {
		return c.ClusterConfig.EtcdConfig.ContainerImage
	}
	return ""
}
