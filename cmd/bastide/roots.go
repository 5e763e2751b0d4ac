package main

import (
	"crypto/x509"
	"os"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// supplyRoots gives root certificates to a system that has none, such as the image of maintain's pod. Importing the
// package fallback would parse them at each start, and trust them when the user has chosen an empty list.
func supplyRoots() {
	if _, err := os.Stat("/etc/ssl"); err != nil && os.Getenv("SSL_CERT_FILE") == "" && os.Getenv("SSL_CERT_DIR") == "" {
		x509.SetFallbackRoots(bundledRoots())
	}
}

func bundledRoots() *x509.CertPool {
	pool := x509.NewCertPool()
	for root := range bundle.Roots() {
		if certificate, err := x509.ParseCertificate(root.Certificate); err == nil {
			pool.AddCertWithConstraint(certificate, root.Constraint)
		}
	}
	return pool
}
