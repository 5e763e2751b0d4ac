package pod

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	certs "k8s.io/api/certificates/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/container"
	"bastide/internal/sim/kube"
)

// Approver is the image that Approve plays.
const Approver = "ghcr.io/alex1989hu/kubelet-serving-cert-approver"

// forServing selects the requests for serving certificates.
const forServing = "spec.signerName=" + certs.KubeletServingSignerName

// approve also answers the probes of a real kubelet.
func approve(ctx context.Context, p container.Process) error {
	ctx, stop := context.WithCancelCause(ctx)
	probes := &http.Server{Addr: ":8080", Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	defer func() { _ = probes.Close() }()
	go func() { stop(probes.ListenAndServe()) }()
	_ = Approve(ctx, p)
	return context.Cause(ctx)
}

// Approve approves kubelets' requests for serving certificates. Like the real program, it looks at no
// name or address in them, and denies nothing.
func Approve(ctx context.Context, p container.Process) error {
	api, err := kube.New(p.Kubernetes)
	if err != nil {
		return err
	}

	news := api.News(ctx, kube.Selection{Path: "/apis/certificates.k8s.io/v1/certificatesigningrequests",
		Fields: forServing})
	for {
		var retry <-chan time.Time
		if err := approveAll(ctx, api); err != nil && ctx.Err() == nil {
			p.Log(err.Error())
			retry = time.After(time.Second)
		}

		select {
		case <-ctx.Done():
			return nil
		case <-news:
		case <-retry:
		}
	}
}

func approveAll(ctx context.Context, api *kube.Client) error {
	all, err := api.SigningRequests().List(ctx, metav1.ListOptions{FieldSelector: forServing})
	if err != nil {
		return err
	}
	var failed error
	for _, r := range all.Items {
		if len(r.Status.Conditions) > 0 || !conforms(r.Spec) {
			continue
		}
		r.Status.Conditions = append(r.Status.Conditions, certs.CertificateSigningRequestCondition{
			Type: certs.CertificateApproved, Status: core.ConditionTrue, Reason: "AutoApproved", Message: "it is a kubelet of this cluster"})
		_, err := api.SigningRequests().Approve(ctx, &r)
		failed = errors.Join(failed, err) // a refused approval delays no other
	}
	return failed
}

// conforms has the conditions of version 0.12.1.
func conforms(r certs.CertificateSigningRequestSpec) bool {
	block, _ := pem.Decode(r.Request)
	if block == nil || block.Type != "CERTIFICATE REQUEST" {
		return false
	}
	asked, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return false
	}
	otherUsage := slices.ContainsFunc(r.Usages, func(u certs.KeyUsage) bool {
		return u != certs.UsageDigitalSignature && u != certs.UsageServerAuth && u != certs.UsageKeyEncipherment
	})
	return !otherUsage && slices.Equal(asked.Subject.Organization, []string{"system:nodes"}) &&
		strings.HasPrefix(r.Username, "system:node:") && asked.Subject.CommonName == r.Username &&
		len(asked.EmailAddresses)+len(asked.URIs) == 0 && len(asked.DNSNames)+len(asked.IPAddresses) > 0
}
