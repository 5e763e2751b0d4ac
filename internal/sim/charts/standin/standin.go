// Package standin has small replacements for the charts and manifests of the built-in add-ons. The
// region offers one if it lacks the real thing. A stand-in has the real names and selectors of the
// main workloads, and kinds that accept any content. It accepts all values and reads only a few.
package standin

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"fmt"
	"regexp"
)

// mark is among the first bytes of each stand-in. bastide knows it, and keeps stand-ins from real clusters.
const mark = "stand-in of bastide's simulated region"

//go:embed templates/*
var templates embed.FS

// charts are the kinds of each chart, by the host that publishes it and its name.
var charts = map[[2]string][]kind{
	{"helm.cilium.io", "cilium"}:                    nil, // its operator creates them
	{"kubernetes-sigs.github.io", "metrics-server"}: nil,
	{"quay.io", "cert-manager"}:                     certManagerKinds,
	{"argoproj.github.io", "argo-cd"}:               argoCDKinds,
}

var version = regexp.MustCompile(`^v?[0-9]+\.[0-9]+\.[0-9]+[0-9A-Za-z.+-]*$`)

// Chart packs the stand-in for any version of a chart. It returns nil if there is none.
func Chart(host, name, wanted string) ([]byte, error) {
	kinds, has := charts[[2]string{host, name}]
	if !has || !version.MatchString(wanted) {
		return nil, nil
	}
	objects, err1 := templates.ReadFile("templates/" + name + ".yaml")
	helpers, err2 := templates.ReadFile("templates/_helpers.tpl")
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	zipped.Comment = mark
	packed := tar.NewWriter(zipped)
	for _, f := range []struct {
		name string
		text []byte
	}{
		{"Chart.yaml", fmt.Appendf(nil, "{apiVersion: v2, name: %q, version: %q, description: %q}\n", name, wanted, mark)},
		{"kinds.yaml", definitions(kinds, "")},
		{"templates/_helpers.tpl", helpers},
		{"templates/objects.yaml", objects},
	} {
		if err := packed.WriteHeader(&tar.Header{
			Name: name + "/" + f.name, Mode: 0o644, Size: int64(len(f.text)),
		}); err != nil {
			return nil, err
		}
		if _, err := packed.Write(f.text); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(packed.Close(), zipped.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

var gatewayRelease = regexp.MustCompile(
	`^github\.com/kubernetes-sigs/gateway-api/releases/download/([^/]+)/standard-install\.yaml$`)

// Manifest is the stand-in for the file at https://HOST/PATH, given as HOST/PATH. It returns nil if there is none.
func Manifest(address string) []byte {
	match := gatewayRelease.FindStringSubmatch(address)
	if match == nil || !version.MatchString(match[1]) {
		return nil
	}
	// Kubernetes wants the first annotation in its own groups. The real release has a policy that wants
	// the others, and a restored cluster has that policy.
	annotations := fmt.Sprintf(
		`api-approved.kubernetes.io: "unapproved, a stand-in", %[1]s/channel: standard, %[1]s/bundle-version: %q`,
		gateway, match[1])
	return append([]byte("# "+mark+"\n"), definitions(gatewayKinds, annotations)...)
}
