package reclaim

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// tenantLabel is estate.TenantLabel, which this package may not import.
const tenantLabel = "bastide/tenant"

// Unlisted limits the waiting volumes of the tenants that have only the label, and no entry in the file.
type Unlisted struct {
	Quota      int64      // the storage of tenants.quota, in bytes; 0 is no limit
	Namespaces Namespaces // nil if they were not read, and then nothing is limited
}

// Namespaces says of each namespace whether it is a tenant's.
type Namespaces map[string]bool

// ReadNamespaces leaves out those that are being deleted. So what becomes of their last volumes does not depend on
// whether maintain happens to run before the deletion ends.
func ReadNamespaces(ctx context.Context, api *kube.Client) (Namespaces, error) {
	listed, err := api.ListAs[metav1.PartialObjectMetadata](ctx, kube.Namespaces)
	if err != nil {
		return nil, err
	}

	all := Namespaces{}
	for _, n := range listed {
		if n.DeletionTimestamp == nil {
			all[n.Name] = metav1.HasLabel(n.ObjectMeta, tenantLabel)
		}
	}
	return all, nil
}

// quotaOf returns the limit for a volume, or 0 for none.
//
// Once its namespace is gone, only the quota that [Waiting.Date] has recorded shows that a volume was a tenant's. The
// volumes that went with the namespace lack that, and wait for the whole period; they fitted the quota while in use.
func (u Unlisted) quotaOf(w Waiting) int64 {
	labelled, exists := u.Namespaces[w.Spec.ClaimRef.Namespace]
	gone := u.Namespaces != nil && !exists

	switch {
	case gone && !w.Since().IsZero():
		return u.Quota
	case labelled && w.Size() <= u.Quota: // a larger one is from before this quota, so no tenant can create more
		return u.Quota
	}
	return 0
}
