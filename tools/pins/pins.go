package main

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// defaults are the upstreams of estate.Programs, by field.
var defaults = map[string]pin{
	"addons.cilium.version":        {repository: "cilium/cilium"},
	"addons.gateway.version":       {repository: "kubernetes-sigs/gateway-api"},
	"edge.traefik.version":         {repository: "traefik/traefik"},
	"addons.metricsServer.version": {repository: "kubernetes-sigs/metrics-server", prefix: "metrics-server-helm-chart-"},
	"gitops.version":               {repository: "argoproj/argo-helm", prefix: "argo-cd-"},
	"addons.certManager.version": {repository: "cert-manager/cert-manager",
		declined: "1.22", reason: "no test has run 1.22, which changes the default size of keys"},
}

// images are the upstreams of the images in bastide's own add-ons. The storage driver's sidecars follow the driver.
var images = map[string]string{
	"scaleway/scaleway-cloud-controller-manager":       "scaleway/scaleway-cloud-controller-manager",
	"scaleway/scaleway-csi":                            "scaleway/scaleway-csi",
	"ghcr.io/alex1989hu/kubelet-serving-cert-approver": "alex1989hu/kubelet-serving-cert-approver",
	"ghcr.io/siderolabs/talos-backup":                  "siderolabs/talos-backup",
}

var imageLine = regexp.MustCompile(`(?m)^ +image: ([a-z][^\s:]+):(v?\d\S*)`)

// pins reads the versions from the product itself. A program without a known upstream is an error.
func pins(repository fs.FS) (all []pin, _ error) {
	for _, program := range estate.Programs {
		p, known := defaults[program.Field]
		if !known {
			return nil, fmt.Errorf("add the upstream of %s to tools/pins/pins.go", program.Field)
		}
		p.name, p.version = program.Field, program.Recommended
		all = append(all, p)
	}
	all = append(all, pin{name: "Traefik for Ingresses and cidrs", version: estate.OlderTraefik,
		repository: "traefik/traefik", declined: "3.8", reason: "3.8.3 drops the HTTPRoutes of their hosts"})

	newest := estate.TalosMinors[len(estate.TalosMinors)-1]
	for _, m := range estate.TalosMinors {
		p := pin{name: "Talos", version: m.Newest, repository: "siderolabs/talos"}
		if m.Minor != newest.Minor {
			p.declined = fmt.Sprint("1.", newest.Minor)
			p.reason = "later minor versions have rows of their own"
		}
		all = append(all, p)
	}

	inAddOns, err := imagePins(repository)
	return append(all, inAddOns...), err
}

func imagePins(repository fs.FS) (all []pin, _ error) {
	const templates = "internal/addons/profile/*.yaml"
	files, _ := fs.Glob(repository, templates) // the pattern is valid
	for _, file := range files {
		text, err := fs.ReadFile(repository, file)
		if err != nil {
			return nil, err
		}
		for _, m := range imageLine.FindAllStringSubmatch(string(text), -1) {
			p := pin{name: m[1], version: m[2], repository: images[m[1]]}
			switch {
			case strings.Contains(p.name, "/sig-storage/"), slices.Contains(all, p):
			case p.repository == "":
				return nil, fmt.Errorf("add the upstream of %s to tools/pins/pins.go", p.name)
			default:
				all = append(all, p)
			}
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("found no image in %s; run this in the root of the repository", templates)
	}
	return all, nil
}
