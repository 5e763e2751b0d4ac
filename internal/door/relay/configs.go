package relay

import (
	"encoding/base64"
	"encoding/pem"
	"errors"

	talosconfig "github.com/siderolabs/talos/pkg/machinery/client/config"
	"k8s.io/client-go/tools/clientcmd"
)

// Kubeconfig points the user's kubeconfig at a relay, and replaces its credentials with the relay's. Names and
// impersonation stay.
func (k *Keys) Kubeconfig(own []byte, address string) ([]byte, error) {
	c, err := clientcmd.Load(own)
	if err != nil {
		return nil, err
	}
	for _, cluster := range c.Clusters {
		cluster.Server = "https://" + address
		cluster.CertificateAuthorityData = []byte(k.text.Authority)
	}
	for _, user := range c.AuthInfos {
		user.ClientCertificateData = []byte(k.text.Client)
		user.ClientKeyData = []byte(k.text.ClientKey)
	}
	return clientcmd.Write(*c)
}

// Talosconfig points the user's talosconfig at a relay, and replaces its credentials with the relay's.
func (k *Keys) Talosconfig(own []byte, address string) ([]byte, error) {
	c, context, err := withEndpoint(own, address)
	if err != nil {
		return nil, err
	}
	context.CA = toBase64(k.text.Authority)
	context.Crt = toBase64(k.text.Client)
	context.Key = toBase64(k.text.ClientKey)
	return c.Bytes()
}

// BareTalosconfig names the nodes, and has neither endpoints nor credentials. Keys.Talosconfig adds those of a relay.
func BareTalosconfig(cluster string, nodes []string) ([]byte, error) {
	c := talosconfig.Config{Context: cluster, Contexts: map[string]*talosconfig.Context{cluster: {Nodes: nodes}}}
	return c.Bytes()
}

// Through points the user's talosconfig at a relay, but keeps its credentials, so that --endpoints can still name a
// node. client is the user's certificate, which Serve has to accept.
func (k *Keys) Through(own []byte, address string) (text, client []byte, err error) {
	c, context, err := withEndpoint(own, address)
	if err != nil {
		return nil, nil, err
	}
	authorities, authoritiesErr := base64.StdEncoding.DecodeString(context.CA)
	certificate, certificateErr := base64.StdEncoding.DecodeString(context.Crt)
	block, _ := pem.Decode(certificate)
	if authoritiesErr != nil || certificateErr != nil || block == nil {
		return nil, nil, errors.New("the talosconfig lacks a certificate")
	}
	context.CA = toBase64(k.text.Authority + string(authorities))
	text, err = c.Bytes()
	return text, block.Bytes, err
}

// withEndpoint parses a talosconfig, and makes an address the only endpoint of its current context.
func withEndpoint(own []byte, address string) (*talosconfig.Config, *talosconfig.Context, error) {
	c, err := talosconfig.FromBytes(own)
	if err != nil {
		return nil, nil, err
	}
	context := c.Contexts[c.Context]
	if context == nil {
		return nil, nil, errors.New("the talosconfig lacks its context")
	}
	context.Endpoints = []string{address}
	return c, context, nil
}

func toBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
