package talos

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"bastide/internal/kube"
	"bastide/internal/talos/reach"
)

func TestWaitsForObjectsSayWhy(t *testing.T) {
	const dns = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"dns","namespace":"shop"},"spec":{"replicas":1},
		"status":{"conditions":[{"type":"ReplicaFailure","status":"True","reason":"FailedCreate","message":"exceeded quota"}]}}`
	answers := map[string]string{
		"/apis/apps/v1": `{"resources":[{"name":"deployments","kind":"Deployment","namespaced":true}]}`,
		"/apis/apps/v1/namespaces/shop/deployments/dns": dns,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, cmp.Or(answers[r.URL.Path], "{}"))
	}))
	defer server.Close()
	api, err := kube.New(server.URL, server.Client().Transport, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	objects, err := kube.Decode([]byte(dns))
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Reach: reach.Client{Limits: reach.Limits{Reboot: time.Millisecond}.WithDefaults(), Note: func(string, string) {}}}
	wantWords(t, fmt.Sprint(c.rolledOut(t.Context(), api, manifested{Object: objects[0]})), "FailedCreate: exceeded quota")
}
