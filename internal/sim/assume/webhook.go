package assume

import (
	"context"
	"errors"
	"slices"

	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// ErrNoPod says that the Service of a webhook has no ready pod.
var ErrNoPod = errors.New("connect: connection refused")

// Webhook is a Service that the API server calls for admission, for conversion, or as an aggregated API.
type Webhook struct {
	book    *Book
	service service
	callers []caller
}

type service struct{ Namespace, Name string }

// clientConfig says where a webhook is, and whose certificate it has.
type clientConfig struct {
	URL      string
	Service  service
	CABundle []byte
}

// caller is an object that names a webhook.
type caller struct {
	group, resource string
	meta            metav1.ObjectMeta
	caBundle        []byte
	trustsAll       bool // it does not verify the certificate
}

// Webhook finds the webhook at an address that the API server calls. It returns nil for any other address.
func (b *Book) Webhook(ctx context.Context, c *kube.Client, host string, port int32) (*Webhook, error) {
	services, err := kube.Items[core.Service](ctx, c, "/api/v1/services")
	if err != nil {
		return nil, err
	}
	if hook, err := b.externalWebhook(ctx, c, services, host); hook != nil || err != nil {
		return hook, err
	}
	s, ready, err := serviceAt(ctx, c, services, host, port)
	if err != nil || s == (service{}) {
		return nil, err
	}
	callers, err := callersOf(ctx, c, s)
	if err != nil || len(callers) == 0 {
		return nil, err
	}
	if !ready {
		return nil, ErrNoPod
	}
	return &Webhook{b, s, callers}, nil
}

// externalWebhook finds, in a sealed region, the webhook behind a Service of the type ExternalName. It needs no pod.
func (b *Book) externalWebhook(ctx context.Context, c *kube.Client, all []core.Service, host string) (*Webhook, error) {
	for _, s := range all {
		if !b.Sealed || s.Spec.ExternalName != host {
			continue
		}
		name := service{s.Namespace, s.Name}
		if callers, err := callersOf(ctx, c, name); err != nil {
			return nil, err
		} else if len(callers) > 0 {
			return &Webhook{b, name, callers}, nil
		}
	}
	return nil, nil
}

// serviceAt finds a Service by its own address or, for --enable-aggregator-routing, by that of a ready pod.
func serviceAt(ctx context.Context, c *kube.Client, services []core.Service, address string, number int32) (
	found service, ready bool, err error,
) {
	portName := ""
	for _, s := range services {
		i := slices.IndexFunc(s.Spec.Ports, func(p core.ServicePort) bool { return p.Port == number })
		if i >= 0 && s.Spec.ClusterIP == address {
			found, portName = service{s.Namespace, s.Name}, s.Spec.Ports[i].Name
		}
	}
	all, err := kube.Items[discovery.EndpointSlice](ctx, c, "/apis/discovery.k8s.io/v1/endpointslices")
	for _, slice := range all {
		owner := service{slice.Namespace, slice.Labels[discovery.LabelServiceName]}
		for _, e := range slice.Endpoints {
			for _, p := range slice.Ports {
				byService := owner == found && p.Name != nil && *p.Name == portName
				byPod := slices.Contains(e.Addresses, address) && p.Port != nil && *p.Port == number
				if (byService || byPod) && (e.Conditions.Ready == nil || *e.Conditions.Ready) {
					return owner, true, nil
				}
			}
		}
	}
	return found, false, err
}

// callersOf finds the configurations of admission that name a Service, or else its aggregated APIs, or else the
// definitions that it converts.
func callersOf(ctx context.Context, c *kube.Client, s service) ([]caller, error) {
	var out []caller
	for _, resource := range []string{"validatingwebhookconfigurations", "mutatingwebhookconfigurations"} {
		const group = "admissionregistration.k8s.io"
		all, err := kube.Items[webhookOwner](ctx, c, "/apis/"+group+"/v1/"+resource)
		if err != nil {
			return nil, err
		}
		for _, o := range all {
			for _, w := range o.Webhooks {
				if w.ClientConfig.Service == s {
					out = append(out, caller{group: group, resource: resource, meta: o.Metadata, caBundle: w.ClientConfig.CABundle})
				}
			}
		}
	}
	if len(out) > 0 {
		return out, nil
	}
	// The API server calls aggregated APIs all the time, and the list of definitions is large.
	if apis, err := aggregatedAPIsOf(ctx, c, s); err != nil || len(apis) > 0 {
		return apis, err
	}
	const group, resource = "apiextensions.k8s.io", "customresourcedefinitions"
	definitions, err := kube.Items[webhookOwner](ctx, c, "/apis/"+group+"/v1/"+resource)
	for _, d := range definitions {
		if to := d.Spec.Conversion.Webhook.ClientConfig; to.Service == s {
			out = append(out, caller{group: group, resource: resource, meta: d.Metadata, caBundle: to.CABundle})
		}
	}
	return out, err
}
