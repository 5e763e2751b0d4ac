package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/siderolabs/talos/pkg/machinery/client"
	"github.com/siderolabs/talos/pkg/machinery/client/config"
	talos "github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"go.yaml.in/yaml/v4"
)

// talosSecrets writes the file of `talosctl gen secrets`, for the tiers that have no talosctl.
func talosSecrets(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: talos-secrets FILE")
	}
	bundle, err := secrets.NewBundle(secrets.NewClock(), talos.TalosVersion1_13)
	ts.Check(err)
	text, err := yaml.Marshal(bundle)
	ts.Check(err)
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), text, 0o600))
}

// talosVersion is a program of the scenes, for a door. It asks a node for its version with the certificate of
// a talosconfig. It trusts any node, so it fails only if the node refuses the certificate.
func talosVersion(talosconfig, address string) int {
	tag, err := askVersion(talosconfig, address)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println(tag)
	return 0
}

func askVersion(talosconfig, address string) (string, error) {
	file, err := config.Open(talosconfig)
	if err != nil {
		return "", err
	}
	certificate, err := client.CertificateFromConfigContext(file.Contexts[file.Context])
	if err != nil {
		return "", err
	}
	// Without the function, Go would withhold a certificate whose authority the node does not ask for.
	secure := &tls.Config{InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return certificate, nil
	}}
	c, err := client.New(context.Background(), client.WithTLSConfig(secure), client.WithEndpoints(address))
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	answer, err := c.Version(context.Background())
	if err != nil {
		return "", err
	}
	return answer.GetMessages()[0].GetVersion().GetTag(), nil
}
