package addons

import (
	"context"
	"fmt"
	"strings"

	apps "k8s.io/api/apps/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// prefixWarnings warns if the cloud controller gets another prefix while Services have load balancers. The
// controller renames no load balancer, and deletes only those with the name that it would give them, so the old
// ones would stay.
func (l *Layer) prefixWarnings(ctx context.Context, api *kube.Client, known inventories) ([]string, error) {
	want := l.Estate.Addons.CloudController
	if _, on := known[estate.CloudControllerName]; !on || !want.On() {
		return nil, nil
	}
	all, err := api.List[apps.Deployment](ctx, kube.In("kube-system"))
	if err != nil {
		return nil, err
	}
	have, runs := prefixOf(all)
	if !runs || have == want.Prefix {
		return nil, nil
	}
	services, err := ListServices(ctx, api)
	if err != nil || len(services) == 0 {
		return nil, err
	}
	var names []string
	for _, s := range services {
		names = append(names, s.String())
	}
	return []string{fmt.Sprintf(
		"with another addons.cloudController.prefix, the load balancers of the Services %s stay and cost money "+
			"after their Service is deleted; write prefix: %q again, or delete these Services first",
		strings.Join(names, ", "), have)}, nil
}

// prefixOf returns the prefix with which the cloud controller runs, and whether it is among the Deployments at all.
func prefixOf(all []apps.Deployment) (prefix string, runs bool) {
	for _, d := range all {
		if d.Name != "scaleway-"+estate.CloudControllerName {
			continue
		}
		for _, c := range d.Spec.Template.Spec.Containers {
			for _, v := range c.Env {
				if v.Name == "SCW_CCM_PREFIX" {
					return v.Value, true
				}
			}
		}
		return "", true
	}
	return "", false
}
