// Package edge says why a host of the edge is not served yet: its certificate, its Service, or the load balancer. It
// only reads.
package edge

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/shell"
)

// Trouble is something that the edge lacks.
type Trouble struct {
	Subject, What, Why, Fix string
	Failed                  bool // waiting does not help, or has not helped
}

func (t Trouble) String() string { return t.What + ": " + t.Why + "; " + t.Fix }

// Lines are the troubles as text. An error becomes a line too.
func Lines(all []Trouble, unread error) []string {
	var out []string
	for _, t := range all {
		out = append(out, t.String())
	}
	if unread != nil {
		out = append(out, "could not check the certificates of the edge: "+unread.Error())
	}
	return out
}

// Read asks the cluster. env is the path of the environment, quoted for a command.
func Read(ctx context.Context, connect func() (*kube.Client, error), e *estate.Estate, env string) ([]Trouble, error) {
	troubles, _, err := Look(ctx, connect, e, env)
	return troubles, err
}

// Look is Read with the certificates that are valid.
func Look(ctx context.Context, connect func() (*kube.Client, error), e *estate.Estate, env string) ([]Trouble, []Certificate, error) {
	if !e.Edge.Serves() {
		return nil, nil, nil
	}
	api, err := connect()
	if err != nil {
		return nil, nil, err
	}
	defer api.Close()
	o := orders{quotedEnv: env, now: time.Now()}
	var services []core.Service
	const in = "/v1/namespaces/" + estate.EdgeNamespace
	group, together := errgroup.WithContext(ctx)
	for path, into := range map[string]*[]object{
		"/apis/cert-manager.io/v1/clusterissuers":         &o.issuers,
		"/apis/cert-manager.io" + in + "/certificates":    &o.certificates,
		"/apis/acme.cert-manager.io" + in + "/orders":     &o.orders,
		"/apis/acme.cert-manager.io" + in + "/challenges": &o.challenges,
	} {
		group.Go(func() (err error) {
			if *into, err = kube.List[object](together, api, path, nil); apierrors.IsNotFound(err) { // up has yet to bring the kind
				return nil
			}
			return err
		})
	}
	group.Go(func() (err error) {
		services, err = kube.List[core.Service](together, api, "/api/v1/services", nil)
		return err
	})
	if err := group.Wait(); err != nil {
		return nil, nil, err
	}
	return slices.Concat(balancers(ctx, api, services), o.troubles(e.Edge.Hosts), backends(e.Edge.Hosts, services)), o.valid(e.Edge.Hosts), nil
}

// Ordering says whether cert-manager is working on a certificate that a host lacks.
func Ordering(ctx context.Context, api *kube.Client) (bool, error) {
	all, err := kube.List[object](ctx, api, "/apis/cert-manager.io/v1/namespaces/"+estate.EdgeNamespace+"/certificates", nil)
	return slices.ContainsFunc(all, func(c object) bool { return young(c, time.Now()) }), err
}

// balancers finds a load balancer of the edge that the cloud controller has not created.
func balancers(ctx context.Context, api *kube.Client, services []core.Service) []Trouble {
	var out []Trouble
	for _, s := range services {
		if s.Namespace != estate.EdgeNamespace || s.Spec.Type != core.ServiceTypeLoadBalancer || len(s.Status.LoadBalancer.Ingress) > 0 {
			continue
		}
		t := Trouble{Subject: "the edge", What: "the edge has no load balancer yet", Why: "the cloud controller is creating it",
			Fix: "`kubectl describe service --namespace " + shell.Word(estate.EdgeNamespace) + " " + shell.Word(s.Name) + "` shows how far it is"}
		if warning := reason.Warning(ctx, api, reason.About{Namespace: s.Namespace, UID: s.UID}); warning != "" {
			t.Why, t.Failed = warning, time.Since(s.CreationTimestamp.Time) > forBalancer // it warns while a new one starts, too
		}
		out = append(out, t)
	}
	return out
}

const forBalancer = 10 * time.Minute

// backends finds hosts whose Service is missing. It may come later, such as from git.
func backends(hosts []estate.EdgeHost, services []core.Service) []Trouble {
	var out []Trouble
	for _, h := range hosts {
		b, named := h.Backend()
		if !named {
			continue
		}
		t := Trouble{Subject: h.Name, What: h.Name + " leads nowhere"}
		switch i := slices.IndexFunc(services, func(s core.Service) bool { return s.Namespace == b.Namespace && s.Name == b.Name }); {
		case i < 0:
			t.Why = fmt.Sprintf("there is no Service %s/%s", b.Namespace, b.Name)
			t.Fix = "create it, or correct edge.hosts"
		case !slices.ContainsFunc(services[i].Spec.Ports, func(p core.ServicePort) bool { return int(p.Port) == b.Port }):
			t.Why = fmt.Sprintf("the Service %s/%s has no port %d", b.Namespace, b.Name, b.Port)
			t.Fix = "write its port, not its targetPort, in edge.hosts"
		default:
			continue
		}
		out = append(out, t)
	}
	return out
}
