package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Tenants are the namespaces with the label of tenants. If the file has tenants.drainTimeout, their objects delay the
// drain of a node for that time, and never stop a run. Otherwise they count as the owner's objects do.
type Tenants struct {
	namespaces []string
	timeout    time.Duration // 0 if the file has none
}

// ReadTenants lists the namespaces of tenants.
func (dr *Drainer) ReadTenants(ctx context.Context, api *kube.Client) (Tenants, error) {
	if dr.Tenants == nil {
		return Tenants{}, nil
	}
	t := Tenants{timeout: dr.Tenants.Drain()}
	all, err := api.List[core.Namespace](ctx, kube.WithLabels(estate.TenantLabel))
	if err != nil && t.timeout > 0 { // without a timeout, the list only improves advice
		return t, err
	}
	for _, n := range all {
		t.namespaces = append(t.namespaces, n.Name)
	}
	return t, nil
}

// Limited says that the objects of a namespace can only delay a drain.
func (t Tenants) Limited(namespace string) bool {
	return t.timeout > 0 && slices.Contains(t.namespaces, namespace)
}

// timeoutAdvice is the lasting remedy if an object in one of these namespaces stops a drain. It is empty unless one of
// them is a tenant's, and the file has no tenants.drainTimeout.
func (t Tenants) timeoutAdvice(namespaces ...string) advice.Advice {
	if t.timeout > 0 ||
		!slices.ContainsFunc(namespaces, func(name string) bool { return slices.Contains(t.namespaces, name) }) {
		return advice.Advice{}
	}
	return advice.Say("to keep tenants from stopping drains, set tenants.drainTimeout in the file, for example to 5m")
}

// planLines say what a drain does with the tenants among some pods.
func (t Tenants) planLines(leaving []pod) []string {
	var namespaces []string
	for _, p := range leaving {
		if t.Limited(p.Namespace) && !p.stays() && !p.finished() {
			namespaces = append(namespaces, p.Namespace)
		}
	}
	if len(namespaces) == 0 {
		return nil
	}
	slices.Sort(namespaces)
	return []string{fmt.Sprintf(
		"the pods of these tenants get %s to leave, and are then deleted whatever their budgets say: %s",
		t.timeout, strings.Join(slices.Compact(namespaces), ", "))}
}
