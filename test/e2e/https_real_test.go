//go:build linux && soak

package e2e

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/metal"
	"bastide/internal/tier"
)

// Talos, Cilium, Traefik and cert-manager are the real programs, and Pebble plays Let's Encrypt.
func TestHTTPSOnRealNodes(t *testing.T) {
	for _, example := range []string{"private", "public"} {
		t.Run(example, func(t *testing.T) {
			needs := metal.EdgePrograms
			if example == "private" {
				needs = append(needs, metal.GVisorPrograms...)
			}
			r, e := withRealCilium(t, forRealNodes(t, "../../examples/"+example), needs...)
			host := e.Edge.Hosts[0].Name
			r.waitForCertificate(host)
			r.part("a stranger gets the page", func(r *real) {
				r.says(r.visit("https://"+host+"/"), "hello")
				r.says(r.visit("--head", "http://"+host+"/a?b"), "Location: https://"+host+"/a?b")
			})
			r.part("verify", func(r *real) { r.verifies(e) })
			r.part("a new certificate replaces the old one", func(r *real) { r.renews(host) })
			r.bastide(0, "plan", r.Stage.Env, "--exit-code")
			r.bastide(0, "status", r.Stage.Env)
			r.bastide(0, wipe(r.Play, e)...)
			if left, err := r.Owned(t.Context()); err != nil || len(left) > 0 {
				t.Errorf("left over: %v (%v)", left, err)
			}
		})
	}
}

// forRealNodes is an example with one control plane node, with the charts at hand, and without the programs that
// real nodes lack.
func forRealNodes(t testing.TB, example string) string {
	t.Helper()
	_, cilium := tier.Chart(t, "cilium")
	_, certManager := tier.Chart(t, "cert-manager")
	return changed(t, example, func(text []byte) []byte {
		text = regexp.MustCompile(`(?m)^(controlPlane:.*\n  count:) 3`).ReplaceAll(text, []byte("$1 1"))
		text = regexp.MustCompile(`(?m)^  (cilium:\n.*|gateway: .*|metricsServer: .*)\n`).ReplaceAll(text, nil)
		text = regexp.MustCompile(`(?m)^maintenance:.*\n(  .*\n)*`).ReplaceAll(text, nil)
		text = append(text, "backup: {enabled: false}\nmaintenance: {inCluster: false}\n"...)
		addOns := regexp.MustCompile(`(?m)^addons:.*\n`)
		return addOns.ReplaceAll(text,
			[]byte("addons:\n  cilium: {version: "+cilium+"}\n  gateway: {version: "+tier.GatewayAPI(t)+"}\n  certManager: {version: "+certManager+"}\n"))
	})
}

func (r *real) waitForCertificate(host string) {
	r.t.Helper()
	r.kubectl("wait", "--namespace", estate.EdgeNamespace, "--for=condition=Ready", "certificate/"+host, "--timeout=20m")
}

// visit asks for a page as a stranger. It repeats the request until the proxy has read its certificate.
func (r *real) visit(args ...string) string {
	r.t.Helper()
	addresses, err := r.lookUp(strings.Split(args[len(args)-1], "/")[2])
	succeeds(r.t, err)
	page, err := r.curl(addresses[0], append([]string{"--retry", "30", "--retry-delay", "2", "--retry-all-errors"}, args...)...)
	succeeds(r.t, err)
	return page
}

// inRegion runs a program in the region's network.
func (r *real) inRegion(argv ...string) (string, error) {
	out, err := exec.CommandContext(r.t.Context(), "nsenter", append([]string{"--net=" + r.Access.Network}, argv...)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", argv[0], err, out)
	}
	return string(out), err
}

// lookUp asks the region's name servers.
func (r *real) lookUp(host string) (addresses []string, _ error) {
	answer, err := r.inRegion("busybox", "nslookup", "-type=a", host, "1.1.1.1")
	for _, found := range regexp.MustCompile(`Address: (198\.19\S+)`).FindAllStringSubmatch(answer, -1) {
		addresses = append(addresses, found[1])
	}
	if len(addresses) == 0 {
		return nil, errors.Join(fmt.Errorf("%s has no address:\n%s", host, answer), err)
	}
	return addresses, nil
}

// curl calls one address, and trusts only Pebble.
func (r *real) curl(address string, args ...string) (string, error) {
	return r.inRegion(append([]string{"curl", "--disable", "--silent", "--show-error", "--fail", "--noproxy", "*",
		"--interface", fabric.Stranger.String(), "--resolve", "*:80:" + address, "--resolve", "*:443:" + address,
		"--cacert", filepath.Join(r.Stage.Region, metal.ACMERoot)}, args...)...)
}

// verifies leaves out the check of volumes: none reaches a real node.
func (r *real) verifies(e *estate.Estate) {
	checks := "pod,dns,service,edge"
	if e.Tenants != nil {
		checks += ",sandbox,tenants"
	}
	r.t.Log(r.bastide(0, "verify", r.Stage.Env, "--check", checks))
}

func (r *real) renews(host string) {
	serial := func() string {
		return regexp.MustCompile(`Serial Number:\s*\S+`).FindString(r.visit("--write-out", "%{certs}", "https://"+host+"/"))
	}
	before := serial()
	if before == "" {
		r.t.Fatal("curl does not show the certificate")
	}
	r.kubectl("patch", "--namespace", estate.EdgeNamespace, "certificate/"+host, "--subresource=status", "--type=json",
		// as cmctl renew does
		`--patch=[{"op": "add", "path": "/status/conditions/-", "value": {"type": "Issuing", "status": "True", "reason": "ManuallyTriggered"}}]`)
	for serial() == before {
		<-time.After(2 * time.Second)
	}
}
