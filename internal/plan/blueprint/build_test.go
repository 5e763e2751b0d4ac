package blueprint

import (
	"net/netip"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"bastide/internal/estate"
	"bastide/internal/tier"
)

func sample(controlPlanes, workers int) *estate.Estate {
	return &estate.Estate{
		Name:     "staging",
		Scaleway: estate.Scaleway{Region: "fr-par", Zones: []string{"fr-par-1"}},
		Network:  estate.Network{CIDR: estate.Prefix{Prefix: netip.MustParsePrefix("172.16.0.0/22")}},
		Talos:    estate.Talos{Snapshot: "talos"},
		ControlPlane: estate.ControlPlane{Count: controlPlanes, Type: "PLAY2-NANO",
			Disk: estate.Disk{Size: 20e9, IOPS: 5000}},
		Pools: []estate.Pool{{Name: "system", Count: workers, Type: "PLAY2-MICRO",
			Disk: estate.Disk{Size: 20e9, IOPS: 5000}, Ephemeral: &estate.Disk{Size: 40e9, IOPS: 15000}}},
	}
}

func TestStepsComeAfterTheirNeeds(t *testing.T) {
	g, err := Build(sample(3, 2), nil, []string{"ssh-ed25519 AAAA"})
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, s := range g.Steps {
		if seen[s.ID] {
			t.Errorf("%s exists twice", s.ID)
		}
		for _, n := range s.Needs {
			if !seen[n] {
				t.Errorf("%s comes before %s, which it needs", s.ID, n)
			}
		}
		if s.Spec.Kind() != s.Kind {
			t.Errorf("%s has a spec of kind %s", s.ID, s.Spec.Kind())
		}
		seen[s.ID] = true
	}
}

func TestNeedsOfNodes(t *testing.T) {
	e := sample(3, 2)
	e.Backup = &estate.Backup{}
	g, err := Build(e, nil, []string{"ssh-ed25519 AAAA"})
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]string{
		"power/staging-cp-1":        "gateway-network/staging-gateway", // it must not boot before the default route exists
		"private-nic/staging-cp-1":  "address/staging-cp-1",            // booked before it is attached
		"server/staging-system-1":   "volume/staging-system-1-ephemeral",
		"etcd-bootstrap/staging":    "lb-frontend/staging-api", // the other nodes find etcd through it
		"gateway/staging-gateway":   "ssh-key/" + keyName("staging", "ssh-ed25519 AAAA"),
		"lb-attachment/staging-api": "address/staging-api",
		"add-on/backup":             "machine/staging-cp-3", // Talos has to allow it first
	} {
		s, ok := g.Step(id)
		if !ok {
			t.Errorf("no step %s", id)
			continue
		}
		if !strings.Contains(" "+strings.Join(s.Needs, " ")+" ", " "+want+" ") {
			t.Errorf("%s needs %v, want %s among them", id, s.Needs, want)
		}
	}
}

func TestAddressesAreUniqueAndNeverMove(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		before := sample(rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "cp"), rapid.IntRange(0, 20).Draw(t, "workers"))
		booked, err := Assign(before, nil)
		if err != nil {
			t.Fatal(err)
		}
		after := sample(rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "cp2"), rapid.IntRange(0, 20).Draw(t, "workers2"))
		got, err := Assign(after, booked)
		if err != nil {
			t.Fatal(err)
		}
		users := map[netip.Addr]string{}
		for id, addr := range got {
			if other := users[addr]; other != "" {
				t.Fatalf("%s and %s share %s", id, other, addr)
			}
			users[addr] = id
			cidr := after.Network.CIDR.Prefix
			if !cidr.Contains(addr) || addr == cidr.Addr() || addr == cidr.Addr().Next() {
				t.Fatalf("%s got %s, which is reserved in %s", id, addr, cidr)
			}
			if was, ok := booked[id]; ok && was != addr {
				t.Fatalf("%s moved from %s to %s", id, was, addr)
			}
		}
	})
}

func TestAssignRefusesFullNetworks(t *testing.T) {
	small := sample(3, 2)
	small.Network.CIDR.Prefix = netip.MustParsePrefix("172.16.0.0/29")
	if _, err := Assign(small, nil); err == nil || !strings.Contains(err.Error(), "172.16.0.0/29 has no address left") {
		t.Errorf("got %v, want a refusal that names the range", err)
	}
	// Scaleway reserves two addresses at each end: a /28 has 12 left, for 10 nodes, the gateway and
	// the load balancer, unless another resource has one.
	full := sample(3, 7)
	full.Network.CIDR.Prefix = netip.MustParsePrefix("172.16.0.0/28")
	if got, err := Assign(full, nil); err != nil || got["address/staging-system-7"] != netip.MustParseAddr("172.16.0.13") {
		t.Errorf("got %v and %v, want the 12th address for the last node", got, err)
	}
	if _, err := Assign(full, map[string]netip.Addr{"address/172.16.0.7": netip.MustParseAddr("172.16.0.7")}); err == nil {
		t.Error("13 addresses were found in a /28")
	}
	outside := map[string]netip.Addr{"address/staging-cp-1": netip.MustParseAddr("10.0.0.4")}
	if _, err := Assign(sample(3, 2), outside); err == nil || !strings.Contains(err.Error(), "address/staging-cp-1 is booked as 10.0.0.4") {
		t.Errorf("got %v, want a refusal that names the booking", err)
	}
}

// Without a node, the edge has no record.
func TestEdgeWithoutNodes(t *testing.T) {
	e, err := estate.Load("../../../examples/public")
	if err != nil {
		t.Fatal(err)
	}
	for count := range 2 {
		e.Pools[0].Count = count
		g, err := Build(e, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, there := g.Step("dns-record/edge.example.org"); there != (count == 1) {
			t.Errorf("%d nodes: record %v", count, there)
		}
	}
}
