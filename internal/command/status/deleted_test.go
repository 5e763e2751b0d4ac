package status

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons"
	"bastide/internal/backup/loss"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

func TestAServiceKeepsItsAddressIfThatIsLeft(t *testing.T) {
	idle := []scaleway.Lookalike{{Kind: blueprint.KindClusterAddress, Name: "203.0.113.9", ID: "idle"}}
	for name, c := range map[string]struct {
		use      addons.Use
		reserved []string // those that exist
		want     string   // the end of the command
	}{
		"its address is left":      {addons.Use{Addresses: []string{"203.0.113.9"}}, nil, "ip-ids=idle"},
		"its address is gone":      {addons.Use{Addresses: []string{"203.0.113.7"}}, nil, "deleted-load-balancer=old"},
		"a reserved one is left":   {addons.Use{Reserved: []string{"a", "b"}}, []string{"b"}, "ip-ids=b"},
		"its reserved one is gone": {addons.Use{Reserved: []string{"a"}}, nil, "ip-ids-"},
		"the user manages it":      {addons.Use{External: true}, nil, "edit service --namespace shop web"},
	} {
		c.use.Namespace, c.use.Name = "shop", "web"
		p := deletedBalancer(c.use, "old", c.reserved, idle)
		if !strings.HasSuffix(p.Advice.Command.String(), c.want) || !strings.Contains(p.Text(), "shop/web") {
			t.Errorf("%s: %s", name, p)
		}
	}
}

func TestAVolumeOfAnotherProjectHidesOnlyItself(t *testing.T) {
	const foreign, gone = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"
	server := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		code, body := http.StatusNotFound, `{"type": "not_found"}`
		if strings.HasSuffix(r.URL.Path, foreign) {
			code, body = http.StatusForbidden, `{"type": "permissions_denied"}`
		}
		to.Header().Set("Content-Type", "application/json")
		to.WriteHeader(code)
		_, _ = to.Write([]byte(body))
	}))
	defer server.Close()

	w := newWorld(t)
	vars := map[string]string{"SCW_API_URL": server.URL, "SCW_S3_ENDPOINT": server.URL,
		"SCW_ACCESS_KEY": "SCWXXXXXXXXXXXXXXXXX", "SCW_SECRET_KEY": gone, "HOME": t.TempDir()}
	lookup := func(name string) (string, bool) { return vars[name], vars[name] != "" }
	cloud, _, err := scaleway.New(t.Context(), api.Options{Estate: w.Survey.Estate, LookupEnv: lookup})
	if err != nil {
		t.Fatal(err)
	}
	w.Survey.Cloud = cloud

	denied := addons.Use{Kind: blueprint.KindClusterVolume, Name: "foreign", Handle: "fr-par-1/" + foreign}
	w.checkUses(t.Context(), []addons.Use{denied, {Kind: denied.Kind, Name: "gone", Handle: "fr-par-1/" + gone}})
	got := w.wantCauses(problem.VolumeDeleted.String())
	onlyItself := got.Gaps.Hide(problem.VolumeDeleted, subjectOfUse(denied)) && !got.Gaps.HideAll(problem.VolumeDeleted)
	if !onlyItself || !strings.Contains(strings.Join(got.Pending, " "), "another project") {
		t.Errorf("the gaps are %v, and the notes %q", got.Gaps, got.Pending)
	}

	reading := loss.Reading{Claims: make([]core.PersistentVolumeClaim, 1), Volumes: make([]core.PersistentVolume, 1)}
	reading.Volumes[0].Spec.CSI = &core.CSIPersistentVolumeSource{Driver: reclaim.Driver, VolumeHandle: string(denied.Handle)}
	now, err := reading.Present(t.Context(), w.Survey, nil, nil)
	if err != nil || now.Claims[loss.Subject{}].Denied == nil {
		t.Errorf("the claims are %v, and the error is %v", now.Claims, err)
	}
}
