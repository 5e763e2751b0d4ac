package deleted

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/command/up"
	"bastide/internal/estate"
	"bastide/internal/kube/reclaim"
	"bastide/test/dataloss/estatetest"
)

// readWithQuota adds tenants past the validation, which asks for Cilium, and the model has none.
func (c cluster) readWithQuota() *round.Round {
	c.Helper()
	env := c.Open()
	env.Estate.Tenants = &estate.Tenants{Runtime: estate.RuntimeGVisor,
		Quota: &estate.Quota{Storage: map[string]estate.Size{"scw-bssd": 2 * estate.GiB}}}
	st, err := status.Read(c.Context(), env)
	c.Must(err)
	return &round.Round{Env: env, Status: st, Now: time.Now(), Rights: round.AllRights}
}

func TestAnUnlistedTenantsVolumesFitTheQuota(t *testing.T) {
	const bindings = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
	const namespace = "/api/v1/namespaces/acme"

	estatetest.Run(t, func(w *estatetest.World) {
		c := cluster{w}
		_, err := up.Run(c.Context(), c.Open(), up.Options{})
		c.Must(err)
		c.Kubernetes(http.MethodDelete, bindings+"/"+reclaim.PolicyName, "")
		c.Kubernetes(http.MethodPost, bindings, `{"metadata": {"name": "`+reclaim.PolicyName+`",
			"annotations": {"bastide/keep-for": "168h", "bastide/tenant-storage": "2147483648"}}}`)
		c.Kubernetes(http.MethodPost, "/api/v1/namespaces",
			`{"metadata": {"name": "acme", "labels": {"bastide/tenant": ""}}}`)

		// Each volume has 1 GiB, and lives for less time than the one before.
		for _, name := range []string{"first", "second", "third"} {
			c.Kubernetes(http.MethodPost, namespace+"/persistentvolumeclaims", `{"metadata": {"name": "`+name+`"}}`)
			time.Sleep(time.Hour)
		}
		for _, name := range []string{"first", "second", "third"} {
			c.Kubernetes(http.MethodDelete, namespace+"/persistentvolumeclaims/"+name, "")
		}
		time.Sleep(time.Hour)
		c.Must(Keep(c.Context(), c.readWithQuota()))
		c.Kubernetes(http.MethodDelete, namespace, "")
		time.Sleep(time.Hour)

		r := c.readWithQuota()
		c.Want("must fit its storage quota", fmt.Sprint(r.Status.Waiting))
		c.Must(Expire(c.Context(), r))
		c.Want("done: expire 1 volume of a deleted claim (acme/third)", fmt.Sprint(r.Work))

		time.Sleep(6 * day)
		c.Must(Expire(c.Context(), c.readWithQuota()))
		volumes := c.Kubernetes(http.MethodGet, "/api/v1/persistentvolumes", "")
		if kept := strings.Count(volumes, `"claimRef"`); kept != 2 {
			t.Errorf("%d volumes are kept within their week, want 2", kept)
		}
	}, keepForAWeek)
}
