package config

import (
	"fmt"

	talosx509 "github.com/siderolabs/crypto/x509"
	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/cluster"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/vault"
)

// Masked is a configuration without secrets and without anything else of one bundle, so that
// everyone gets the same bytes for the same file.
func Masked(text []byte) ([]byte, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil, fmt.Errorf("read machine configuration: %w", err)
	}
	shown, err := masked(p)
	if err != nil {
		return nil, err
	}
	return encode(shown)
}

func masked(p config.Provider) (*container.Container, error) {
	shown, err := canonical(p.RedactSecrets(vault.Mask))
	if err != nil {
		return nil, err
	}
	if c := shown.RawV1Alpha1(); c != nil {
		maskIdentity(c)
	}
	for _, d := range shown.Documents() {
		maskDocument(d)
	}
	return shown, nil
}

func maskDocument(d documents.Document) {
	switch doc := d.(type) {
	case *cluster.DiscoveryIdentityConfigV1Alpha1:
		doc.MetaClusterID = vault.Mask
	case *k8s.KubeAggregatorCAConfigV1Alpha1:
		if doc.AggregatorIssuingCA != nil {
			doc.AggregatorIssuingCA.Cert = vault.Mask
		}
	case *k8s.KubeAPIServerCAConfigV1Alpha1:
		if doc.APIIssuingCA != nil {
			doc.APIIssuingCA.Cert = vault.Mask
		}
		for i := range doc.APIAcceptedCAs {
			doc.APIAcceptedCAs[i] = vault.Mask
		}
	}
}

func maskIdentity(c *v1alpha1.Config) {
	var pairs []*talosx509.PEMEncodedCertificateAndKey
	var accepted []*talosx509.PEMEncodedCertificate
	if c.MachineConfig != nil {
		accepted = append(accepted, c.MachineConfig.MachineAcceptedCAs...)
		pairs = append(pairs, c.MachineConfig.MachineCA)
	}
	if c.ClusterConfig != nil {
		if c.ClusterConfig.ClusterID != "" {
			c.ClusterConfig.ClusterID = vault.Mask
		}
		accepted = append(accepted, c.ClusterConfig.ClusterAcceptedCAs...)
		pairs = append(pairs, c.ClusterConfig.ClusterCA, c.ClusterConfig.ClusterAggregatorCA)
		if c.ClusterConfig.EtcdConfig != nil {
			pairs = append(pairs, c.ClusterConfig.EtcdConfig.RootCA)
		}
	}
	for _, pair := range pairs {
		if pair != nil {
			pair.Crt = []byte(vault.Mask)
		}
	}
	for _, ca := range accepted {
		ca.Crt = []byte(vault.Mask)
	}
}

// maskLeaving hides the content of inline manifests that the wanted configuration lacks. Another tool may have
// written them, with API keys inside.
func maskLeaving(shown *container.Container, wanted config.Provider) {
	stays := map[string]bool{}
	for _, m := range wanted.K8sInlineManifestConfigs() {
		stays[m.Name()] = true
	}
	if c := shown.RawV1Alpha1(); c != nil && c.ClusterConfig != nil {
		for i, m := range c.ClusterConfig.ClusterInlineManifests {
			if !stays[m.InlineManifestName] {
				c.ClusterConfig.ClusterInlineManifests[i].InlineManifestContents = vault.Mask
			}
		}
	}
	for _, d := range shown.Documents() {
		if m, ok := d.(*k8s.KubeInlineManifestConfigV1Alpha1); ok && !stays[m.Name()] {
			m.ManifestSpec = vault.Mask
		}
	}
}
