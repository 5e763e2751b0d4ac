package talos

import (
	"fmt"
	"testing"

	"bastide/internal/kube"
)

func TestWaitsForObjectsSayWhy(t *testing.T) {
	k := newKube(t)
	const dns = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"dns","namespace":"shop"},"spec":{"replicas":1},
		"status":{"conditions":[{"type":"ReplicaFailure","status":"True","reason":"FailedCreate","message":"exceeded quota"}]}}`
	k.answers["/apis/apps/v1/namespaces/shop/deployments/dns"] = dns
	objects, err := kube.Decode([]byte(dns))
	if err != nil {
		t.Fatal(err)
	}
	c, api := k.run(instant)
	c.limits.Reboot, c.note = instant, func(string, string) {}
	wantWords(t, fmt.Sprint(c.rolledOut(t.Context(), api, manifested{Object: objects[0]})), "FailedCreate: exceeded quota")
}
