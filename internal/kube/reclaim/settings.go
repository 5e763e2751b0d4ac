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
}

// ReadSettings reads those that up has applied.
func ReadSettings(ctx context.Context, api *kube.Client) (none Settings, _ error) {
	var binding metav1.PartialObjectMetadata
	switch err := api.Get(ctx, kube.ValidatingAdmissionPolicyBindings.Named(PolicyName), &binding); {
	case apierrors.IsNotFound(err):
		return none, nil
	case err != nil:
		return none, err
	}

	period, _ := time.ParseDuration(binding.Annotations[periodAnnotation]) // it holds volumes without that too
	s := Settings{Period: max(period, time.Hour), Tenants: map[string]int64{}}
	for key, value := range binding.Annotations {
		if tenant, is := strings.CutPrefix(key, "tenant-storage.bastide/"); is {
			s.Tenants[tenant], _ = strconv.ParseInt(value, 10, 64) // in doubt, it has no limit
		}
	}
	return s, nil
}

// Or returns settings that keep whatever one of two keeps.
func (s Settings) Or(other Settings) Settings {
	both := Settings{Period: max(s.Period, other.Period), Tenants: map[string]int64{}}
	for tenant, quota := range s.Tenants {
		both.Tenants[tenant] = looserQuota(quota, other.Tenants[tenant])
	}
	return both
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
	return s.Period > 0 && OfDriver(&b.Volume) && !ofTenant && !Retains(&b.Volume)
}
