package config

import (
	"encoding/base64"
	"fmt"
	"slices"

	talosx509 "github.com/siderolabs/crypto/x509"
	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/cluster"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/textdiff"
	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome/mask"
	"bastide/internal/vault"
)

// Masked is a configuration with only harmless values, and nothing of one bundle, so that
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
	if text, err = encode(shown); err != nil {
		return nil, err
	}
	docs := documentsOf(text)
	for _, f := range hide(harmlessEncoded, docs) {
		if f.Was == encodedMask {
			f.Node.Value = f.Was
		}
	}
	return mask.Encode(docs)
}

// encodedMask is the mask in a field of bytes. It stays, so that Talos can still read the result.
var encodedMask = base64.StdEncoding.EncodeToString([]byte(vault.Mask))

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

// differences is a unified diff without hidden values. It marks those that change.
func differences(old, wanted config.Provider, filled []string) (string, error) {
	var both [2][]*yaml.Node
	for i, p := range []config.Provider{old, wanted} {
		ordered, err := canonical(p)
		if err != nil {
			return "", err
		}
		text, err := encode(ordered)
		if err != nil {
			return "", err
		}
		both[i] = documentsOf(text)
	}
	var texts [2]string
	before := map[string][]string{}
	rules := hiding(harmlessEncoded, filled, slices.Concat(both[:]...))
	for i, docs := range both {
		for _, f := range hide(rules, docs) {
			was, there := before[f.Place]
			if i == 0 {
				before[f.Place] = append(was, f.Was)
			} else if there && !slices.Contains(was, f.Was) {
				f.Node.Value += mask.Changed
			}
		}
		text, err := mask.Encode(docs)
		if err != nil {
			return "", err
		}
		texts[i] = string(text)
	}
	return textdiff.Diff(texts[0], texts[1])
}
