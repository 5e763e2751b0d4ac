//go:build cluster || soak

package namespace

import (
	"context"

	"bastide/internal/outcome"
)

// newTenant has become one after the snapshot.
type newTenant struct {
	bench   *bench
	refusal error
}

func (newTenant) Labels() map[string]string { return map[string]string{"bastide/tenant": "new"} }

func (n newTenant) Check(context.Context) error { return n.refusal }

func (n newTenant) Enforce(context.Context) error {
	n.bench.says(n.bench.json("v1 Namespace "+n.bench.name), `"bastide/tenant":"new"`)
	return n.bench.change("/confine", func() {})
}

func (b *bench) confinesTenantFirst() {
	const oldQuota = "v1 ResourceQuota bastide-tenant"
	b.Content.objects = append(b.Content.objects, b.object(oldQuota))
	b.Partial = true // which must not waive it
	b.Tenant = newTenant{b, outcome.Refuse("no policies", "", "run up")}
	b.ends(b.try(), outcome.Refused, "no policies")

	b.Tenant = newTenant{bench: b}
	b.kill("before /confine")
	b.edit("v1 Namespace "+b.name, "metadata: {labels: {bastide/tenant: null}}")
	b.restore()
	b.createdInOrder("confine", "persistentvolumeclaims", "ledgers")
	b.lacks(oldQuota)
	b.isWhole()
}
