package backlog

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	certificates "k8s.io/api/certificates/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// readCertificateRequests finds the kubelets whose requests the approver ignores or denies.
func readCertificateRequests(ctx context.Context, api *kube.Client) (all []problem.Problem, err error) {
	requests, err := api.ListAs[certificates.CertificateSigningRequest](ctx, kube.CertificateSigningRequests,
		kube.WithFields("spec.signerName="+certificates.KubeletServingSignerName))
	if err != nil {
		return nil, err
	}

	byNode := map[string]attempts{}
	for _, r := range requests {
		node, ofNode := strings.CutPrefix(r.Spec.Username, "system:node:")
		if !ofNode {
			continue
		}

		a := byNode[node]
		at := r.CreationTimestamp.Time
		switch {
		case len(r.Status.Certificate) == 0:
			a.failures = append(a.failures, failure{first: at, last: at, reason: describeRequest(r)})
		case at.After(a.succeeded):
			a.succeeded = at
		}
		byNode[node] = a
	}

	logs := advice.Kubectl("--namespace", "kube-system", "logs", "deployment/"+estate.KubeletCertificatesName)
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		why := byNode[node].lastingReason(time.Now())
		if why == "" {
			continue
		}

		subject := "the kubelet of " + node
		all = append(all, problem.Problem{Cause: problem.ControllerFailing, Subject: subject,
			What: subject + " gets no certificate, which logs and metrics need", Why: why,
			Advice: advice.Run(advice.Up(), "gives the approver the nodes' addresses").
				And(advice.Sayf("`%s` shows its decisions", logs))})
	}
	return all, nil
}

func describeRequest(r certificates.CertificateSigningRequest) string {
	state := "is pending"
	for _, c := range r.Status.Conditions {
		state = "has the condition " + string(c.Type) + ": " + c.Message
	}
	return "its request " + r.Name + " " + state
}
