package reclaim

import (
	"context"
	"strconv"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// PolicyName is the name of the admission policy that holds volumes, and of its binding.
const PolicyName = "bastide-keep-deleted"

// Settings say how long and how many volumes wait.
type Settings struct {
	Period  time.Duration    // addons.storage.keepDeleted; 0 if no volume is held
	Tenants map[string]int64 // the storage quota of each, in bytes; 0 is no limit

	Unlisted Unlisted
}

// ReadSettings reads those that up has applied.
func ReadSettings(ctx context.Context, api *kube.Client) (none Settings, _ error) {
	s, err := readBinding(ctx, api)
	if err != nil || s.Unlisted.Quota == 0 {
		return s, err
	}

	if s.Unlisted.Namespaces, err = ReadNamespaces(ctx, api); err != nil {
		return none, err
	}
	return s, nil
}

func readBinding(ctx context.Context, api *kube.Client) (none Settings, _ error) {
	var binding metav1.PartialObjectMetadata
	switch err := api.Get(ctx, kube.ValidatingAdmissionPolicyBindings.Named(PolicyName), &binding); {
	case apierrors.IsNotFound(err):
		return none, nil
	case err != nil:
		return none, err
	}

	period, _ := time.ParseDuration(binding.Annotations[periodAnnotation]) // it holds volumes without that too
	s := Settings{Period: max(period, time.Hour), Tenants: map[string]int64{}}
	s.Unlisted.Quota, _ = strconv.ParseInt(binding.Annotations[quotaAnnotation], 10, 64) // in doubt, no limit
	for key, value := range binding.Annotations {
		if tenant, is := strings.CutPrefix(key, "tenant-storage.bastide/"); is {
			s.Tenants[tenant], _ = strconv.ParseInt(value, 10, 64) // in doubt, it has no limit
		}
	}
	return s, nil
}

// Or returns settings that keep whatever one of two keeps. They have the namespaces of other.
func (s Settings) Or(other Settings) Settings {
	both := Settings{Period: max(s.Period, other.Period), Tenants: map[string]int64{}}
	both.Unlisted = Unlisted{looserQuota(s.Unlisted.Quota, other.Unlisted.Quota), other.Unlisted.Namespaces}
	for tenant := range other.Tenants {
		both.Tenants[tenant] = 0 // or it would get the quota of unlisted tenants, which can be lower than its own
	}
	for tenant, quota := range s.Tenants {
		both.Tenants[tenant] = looserQuota(quota, other.Tenants[tenant])
	}
	return both
}

// quotaOf returns the present quota of a volume's tenant, or 0 for no limit.
func (s Settings) quotaOf(w Waiting) int64 {
	if quota, listed := s.Tenants[w.Spec.ClaimRef.Namespace]; listed {
		return quota
	}
	return s.Unlisted.quotaOf(w)
}

func looserQuota(a, b int64) int64 {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}

// KeepsWaiting reports whether the admission policy will hold the volume of a claim, whatever its age.
func (s Settings) KeepsWaiting(b Binding) bool {
	_, ofTenant := s.Tenants[b.Claim.Namespace]
	ofTenant = ofTenant || s.Unlisted.Namespaces[b.Claim.Namespace] // its quota can end the wait at once
	return s.Period > 0 && OfDriver(&b.Volume) && !ofTenant && !Retains(&b.Volume)
}
