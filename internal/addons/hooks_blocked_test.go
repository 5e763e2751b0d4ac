package addons

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/restored"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

func TestARolloutDoesNotAwaitAHookThatARestoreHasBlocked(t *testing.T) {
	const (
		job = `{"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate", "namespace": "web"},
			"spec": {"selector": {"matchLabels": {"job": "migrate"}}}}`
		pod = `{"metadata": {"name": "migrate-1", "namespace": "web"},
			"spec": {"volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}]}}`
		fenced = `{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"name": "pg", "namespace": "web",
			"annotations": {"cnpg.io/fencedInstances": "[\"*\"]", "bastide/new-server-name": "pg-2"}}}`
	)

	for name, c := range map[string]struct{ database, lostClaim, want string }{
		"a fenced database":    {database: fenced, want: "the database web/pg is fenced"},
		"a lost volume":        {lostClaim: "web/files", want: "cannot get its volume"},
		"a neighbour's volume": {lostClaim: "web/other", want: "cannot get its volume"},
		"another namespace":    {lostClaim: "blog/files", want: "it still runs"},
	} {
		synctest.Test(t, func(t *testing.T) {
			namespace, claim, _ := strings.Cut(c.lostClaim, "/")
			api, err := kube.New("http://cluster", answers{
				"/api/v1/persistentvolumeclaims": `{"items": []}`,
				"/api/v1/persistentvolumes": `{"items": [{"status": {"phase": "Bound"}, "spec": {"csi": {"driver": "csi.scaleway.com"},
					"claimRef": {"namespace": "` + namespace + `", "name": "` + claim + `"}}}]}`,
				"/apis/batch/v1": `{"resources": [{"name": "jobs", "kind": "Job", "namespaced": true}]}`,
				"/apis/batch/v1/namespaces/web/jobs/migrate":          job,
				"/api/v1/namespaces/web/pods":                         `{"items": [` + pod + `]}`,
				"/apis/postgresql.cnpg.io/v1/namespaces/web/clusters": `{"items": [` + c.database + `]}`,
			}, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			objects, err := kube.Decode([]byte(job))
			if err != nil {
				t.Fatal(err)
			}
			r := rollout{Layer: partialLayer(t, siteSettings), api: api}
			r.Step = func(_, _ string) {}
			r.Lost = &restored.LostVolumes{IsDeleted: func(context.Context, string) (bool, error) { return c.lostClaim != "", nil }}

			err = r.awaitHook(t.Context(), "pre-upgrade", chart.Hook{Object: objects[0]})

			if why, _ := outcome.Explain(err); !strings.Contains(why, c.want) {
				t.Errorf("%s: got %q, want %q", name, why, c.want)
			}
		})
	}
}
