//go:build cluster || soak

package addons

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	certs "k8s.io/api/certificates/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

const signingRequests = "/apis/certificates.k8s.io/v1/certificatesigningrequests"

// servingRequest is what a node's kubelet writes for some names and addresses.
func servingRequest(t *testing.T, node, names string, changes ...func(*x509.CertificateRequest)) certs.CertificateSigningRequest {
	asked := x509.CertificateRequest{Subject: pkix.Name{CommonName: "system:node:" + node, Organization: []string{"system:nodes"}}}
	for name := range strings.FieldsSeq(names) {
		if ip := net.ParseIP(name); ip != nil {
			asked.IPAddresses = append(asked.IPAddresses, ip)
		} else {
			asked.DNSNames = append(asked.DNSNames, name)
		}
	}
	for _, change := range changes {
		change(&asked)
	}
	der := must(x509.CreateCertificateRequest(rand.Reader, &asked, must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)))(t)
	return certs.CertificateSigningRequest{ObjectMeta: metav1.ObjectMeta{GenerateName: "csr-"}, Spec: certs.CertificateSigningRequestSpec{
		Request: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), SignerName: certs.KubeletServingSignerName,
		Usages: []certs.KeyUsage{certs.UsageDigitalSignature, certs.UsageServerAuth}}}
}

func TestAKubeletGetsOnlyItsOwnNames(t *testing.T) {
	b := startServer(t).bench(t)
	long := "edge-" + strings.Repeat("x", 58)
	b.estate.Addons.KubeletCertificates.Enabled = new(true)
	b.estate.Scaleway.Zones = []string{"fr-par-1"}
	b.estate.Pools = []estate.Pool{{Name: "w", Count: 10}, {Name: "edge", Count: 2, Names: []string{"edge-01", long}}}
	at := netip.MustParseAddr
	facts := profile.Facts{Public: map[string]netip.Addr{"edge-01": at("203.0.113.9")},
		Own: map[string]netip.Addr{"test-w-1": at("172.16.0.4"), "test-w-10": at("172.16.0.40"), "edge-01": at("172.16.0.7"), long: at("172.16.0.8")}}
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) { return facts, nil }
	ask := func(node string, r certs.CertificateSigningRequest) error {
		return b.api.Could(t.Context(), "system:node:"+node, signingRequests, r)
	}
	until := func(done func() bool) {
		for !done() {
			time.Sleep(50 * time.Millisecond)
		}
	}

	// A request from before the policy.
	asNode := must(kube.New(b.address, calls(func(r *http.Request) (*http.Response, error) {
		r = r.Clone(r.Context())
		r.Header.Set("Impersonate-User", "system:node:test-w-1")
		return b.transport.RoundTrip(r)
	}), time.Hour))(t)
	var early, right certs.CertificateSigningRequest
	succeed(t, asNode.Create(t.Context(), signingRequests, false, servingRequest(t, "test-w-1", "kubernetes"), &early))
	succeed(t, asNode.Create(t.Context(), signingRequests, false, servingRequest(t, "test-w-1", "test-w-1 172.16.0.4"), &right))

	install := func() {
		b.up()
		until(func() bool {
			err := ask("nobody", servingRequest(t, "nobody", "nobody"))
			return err != nil && !strings.Contains(err.Error(), "failed to configure") && !strings.Contains(err.Error(), "not ready")
		})
	}
	install()
	for _, c := range [][2]string{
		{"test-w-1", "test-w-1 172.16.0.4"}, {"test-w-1", "172.16.0.4"}, {"test-w-10", "test-w-10 172.16.0.40"}, {long, long + " 172.16.0.8"},
		{"edge-01", "edge-01 172.16.0.7"}, {"edge-01", "edge-01 172.16.0.7 203.0.113.9"}, {"edge-01", "edge-01 203.0.113.9 172.16.0.7"},
	} {
		for range 6 { // signatures have several lengths, and so the padding differs
			if err := ask(c[0], servingRequest(t, c[0], c[1])); err != nil {
				t.Fatalf("%s does not get %s: %v", c[0], c[1], err)
			}
		}
	}

	const own = "test-w-1 172.16.0.4"
	twoBlocks := servingRequest(t, "test-w-1", "kubernetes")
	twoBlocks.Spec.Request = append(twoBlocks.Spec.Request, servingRequest(t, "test-w-1", own).Spec.Request...)
	for name, r := range map[string]certs.CertificateSigningRequest{
		"the API's name":         servingRequest(t, "test-w-1", own+" kubernetes.default.svc"),
		"the API's address":      servingRequest(t, "test-w-1", own+" 172.16.0.3"),
		"another node's name":    servingRequest(t, "test-w-1", "test-w-10 172.16.0.4"),
		"another node's address": servingRequest(t, "test-w-1", "172.16.0.40"),
		"a longer name":          servingRequest(t, "test-w-1", "test-w-1.example.org 172.16.0.4"),
		"an address of IPv6":     servingRequest(t, "test-w-1", own+" ::1"),
		"another node's subject": servingRequest(t, "test-w-10", own),
		"no name":                servingRequest(t, "test-w-1", ""),
		"two requests in one":    twoBlocks,
		"a mail address":         servingRequest(t, "test-w-1", own, func(r *x509.CertificateRequest) { r.EmailAddresses = []string{"a@example.org"} }),
		"another group": servingRequest(t, "test-w-1", own, func(r *x509.CertificateRequest) {
			r.Subject.Organization = []string{"system:other"}
		}),
		"another extension": servingRequest(t, "test-w-1", own, func(r *x509.CertificateRequest) {
			r.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3}, Value: []byte{5, 0}}}
		}),
	} {
		if err := ask("test-w-1", r); err == nil || !strings.Contains(err.Error(), "the certificate of test-w-1 may name only test-w-1, 172.16.0.4;") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := ask("kubernetes", servingRequest(t, "kubernetes", "kubernetes")); err == nil || !strings.Contains(err.Error(), "only the estate's nodes") {
		t.Errorf("a node that the file does not have: %v", err)
	}
	client := servingRequest(t, "new", "")
	client.Spec.SignerName = certs.KubeAPIServerClientKubeletSignerName
	succeed(t, ask("new", client))

	decide := func(r certs.CertificateSigningRequest, how certs.RequestConditionType) int {
		r.Status.Conditions = []certs.CertificateSigningRequestCondition{{Type: how, Status: "True"}}
		put := must(http.NewRequestWithContext(t.Context(), http.MethodPut, b.address+signingRequests+"/"+r.Name+"/approval",
			bytes.NewReader(must(json.Marshal(r))(t))))(t)
		put.Header.Set("Content-Type", "application/json")
		answer := must(b.transport.RoundTrip(put))(t)
		succeed(t, answer.Body.Close())
		return answer.StatusCode
	}
	got := [3]int{decide(early, certs.CertificateApproved), decide(early, certs.CertificateDenied), decide(right, certs.CertificateApproved)}
	if got != [3]int{422, 200, 200} {
		t.Errorf("approving and denying a wrong request, and approving a right one: %v", got)
	}

	// The policy follows the list, also after its binding was gone.
	succeed(t, b.api.Delete(t.Context(), "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/bastide-kubelet-certificates"))
	until(func() bool { return ask("nobody", servingRequest(t, "nobody", "nobody")) == nil })
	install()

	// A node gets its address, as from the autoscaler.
	next := servingRequest(t, "test-w-2", "test-w-2 172.16.0.5")
	if ask("test-w-2", next) == nil {
		t.Error("a node without an address gets one")
	}
	facts.Own["test-w-2"] = at("172.16.0.5")
	layer, _, live := b.survey(t.Context())
	succeed(t, layer.AnnounceKubelets(t.Context(), live))
	until(func() bool { return ask("test-w-2", next) == nil })

	// The advice of the refusal works, and up leaves it.
	b.edit("kubectl", "/api/v1/namespaces/kube-system/serviceaccounts/"+profile.KubeletList,
		`{"metadata":{"annotations":{"test-w-1_more":"w1.example.org 10.1.2.3"}}}`)
	until(func() bool {
		return ask("test-w-1", servingRequest(t, "test-w-1", own+" w1.example.org 10.1.2.3")) == nil
	})
	if text := b.plan(); text != "" {
		t.Errorf("the plan is\n%s", text)
	}
}
