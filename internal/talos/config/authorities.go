package config

import (
	"bytes"
	"encoding/json"
	"path"
	"slices"

	talosx509 "github.com/siderolabs/crypto/x509"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// accept adds the other certificate authorities while they are replaced.
func (r *Renderer) accept(docs []documents.Document, n estate.Node) {
	system, kubernetes := r.bundle.Accepted(n.Role == estate.RoleControlPlane)
	if system == nil {
		return
	}
	for _, d := range docs {
		switch doc := d.(type) {
		case *v1alpha1.Config:
			doc.MachineConfig.MachineAcceptedCAs = append(doc.MachineConfig.MachineAcceptedCAs, &talosx509.PEMEncodedCertificate{Crt: system})
			if doc.ClusterConfig.ClusterCA != nil { // Talos 1.14 has a document for it
				doc.ClusterConfig.ClusterAcceptedCAs = append(doc.ClusterConfig.ClusterAcceptedCAs, &talosx509.PEMEncodedCertificate{Crt: kubernetes})
			}
		case *k8s.KubeAPIServerCAConfigV1Alpha1:
			doc.APIAcceptedCAs = append(doc.APIAcceptedCAs, string(kubernetes))
		}
	}
}

// overlap adds what else a control plane node accepts while all secrets are replaced.
func (r *Renderer) overlap(docs []documents.Document, n estate.Node) error {
	if n.Role != estate.RoleControlPlane || !r.bundle.Whole() {
		return nil
	}
	o, err := r.bundle.Overlap()
	if err != nil {
		return err
	}
	for _, d := range docs {
		switch doc := d.(type) {
		case *v1alpha1.Config:
			doc.ClusterConfig.EtcdConfig.RootCA = alsoTrusting(doc.ClusterConfig.EtcdConfig.RootCA, o.Etcd)
			if !r.estate.Talos.Documents() {
				err = r.overlapOlder(doc, o)
			}
		case *k8s.KubeAggregatorCAConfigV1Alpha1:
			if o.Aggregator != nil {
				doc.AggregatorAcceptedCAs = append(doc.AggregatorAcceptedCAs, string(o.Aggregator))
			}
		case *k8s.KubeServiceAccountConfigV1Alpha1:
			if o.Account != nil {
				doc.ServiceAccepted.PublicKeys = append(doc.ServiceAccepted.PublicKeys, string(o.Account))
			}
		}
	}
	return err
}

// alsoTrusting adds a certificate to an authority. Talos signs with the first one, and writes all into the files of
// trust.
func alsoTrusting(ca *talosx509.PEMEncodedCertificateAndKey, other []byte) *talosx509.PEMEncodedCertificateAndKey {
	if other == nil {
		return ca
	}
	return &talosx509.PEMEncodedCertificateAndKey{
		Crt: slices.Concat(bytes.TrimSpace(ca.Crt), []byte("\n"), other), Key: ca.Key,
	}
}

// overlapFolder is in memory: /var/run leads to /run. So no key stays on the disk that has etcd's data.
const overlapFolder = "/var/run/bastide"

// overlapOlder is for Talos 1.13. It has no setting for a second key, and sets the API server's flags for both files
// itself. So the node writes files with both keys when it boots, and the pod mounts them over those of Talos.
func (r *Renderer) overlapOlder(c *v1alpha1.Config, o vault.Overlap) error {
	c.ClusterConfig.ClusterAggregatorCA = alsoTrusting(c.ClusterConfig.ClusterAggregatorCA, o.Aggregator)
	cover := func(name string, content []byte, mounted bool) {
		at := path.Join(overlapFolder, name)
		c.MachineConfig.MachineFiles = append(c.MachineConfig.MachineFiles, &v1alpha1.MachineFile{
			FilePath: at, FileOp: "create", FileContent: string(content), FilePermissions: 0o444}) // the API server is not root
		if mounted {
			api := c.ClusterConfig.APIServerConfig
			api.ExtraVolumesConfig = append(api.ExtraVolumesConfig, v1alpha1.VolumeMountConfig{
				VolumeHostPath: at, VolumeMountPath: path.Join(constants.KubernetesAPIServerSecretsDir, name),
				VolumeReadOnly: true})
		}
	}
	if o.Accounts != nil {
		cover("service-account.pub", o.Accounts, o.Account != nil)
	}
	if r.bundle.OtherKeys() == (vault.DataKeys{}) {
		return nil
	}
	whole := r.encryption()
	whole["apiVersion"], whole["kind"] = "apiserver.config.k8s.io/v1", "EncryptionConfiguration"
	text, err := json.Marshal(whole)
	cover("encryptionconfig.yaml", text, true)
	return err
}
