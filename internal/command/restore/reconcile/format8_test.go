package reconcile

import (
	"encoding/json"
	"os"
	"testing"

	core "k8s.io/api/core/v1"
)

// A restore of the eighth release gave the Service the load balancer that has its private address.
func TestStoredServiceHasAdoptedABalancer(t *testing.T) {
	text, err := os.ReadFile("../../../../test/compat/testdata/format8/cluster/adopted-service.json")
	if err != nil {
		t.Fatal(err)
	}

	var stored core.Service
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}

	if !(service{&stored}).wasAdopted() {
		t.Errorf("the annotations %v do not say that bastide has chosen the load balancer", stored.Annotations)
	}
}
