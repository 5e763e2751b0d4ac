package talos

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/talos/talostest"
)

// What is fixed when a cluster is made is refused on a live one, with both values.
func TestSettingsThatARunningClusterKeeps(t *testing.T) {
	t.Parallel()
	patched := func(patch string) func(*scene) {
		return func(s *scene) {
			s.estate.Talos.Patches.All = []string{talostest.Write(s.t, s.estate, "fixed.yaml", patch)}
		}
	}
	for _, c := range []struct {
		name       string
		change     func(*scene)
		have, want string
	}{
		{"services", func(s *scene) { s.estate.Network.Services = talostest.Prefix("10.112.0.0/16") }, "10.96.0.0/12", "10.112.0.0/16"},
		{"pods", func(s *scene) { s.estate.Network.Pods = talostest.Prefix("10.200.0.0/16") }, "10.244.0.0/16", "10.200.0.0/16"},
		{"domain", patched("cluster: {network: {dnsDomain: corp.example}}\n"), "cluster.local", "corp.example"},
		{"another minor version of Kubernetes", func(s *scene) { s.estate.Kubernetes.Version = "1.35.2" }, "1.36.3", "1.35.2"},
		{"an older patch release of Kubernetes", func(s *scene) { s.estate.Kubernetes.Version = "1.36.1" }, "1.36.3", "1.36.1"},
		{"network plug-in", patched("cluster: {network: {cni: {name: none}}}\n"), "flannel", "Cilium or another"},
	} {
		t.Run(c.name, func(t *testing.T) {
			before := newScene(t).must(controlPlane...)
			c.change(before)
			if refused := before.rerun().refused(); len(refused) > 0 {
				t.Errorf("refused before there is a cluster: %+v", refused)
			}
			s := newScene(t).up()
			if refused := s.refused(); len(refused) > 0 {
				t.Errorf("refused without a change: %+v", refused)
			}
			c.change(s)
			refused := s.rerun().refused()
			if len(refused) != 3 {
				t.Fatalf("%d steps refused, want the three control plane nodes", len(refused))
			}
			for _, a := range refused {
				if !strings.Contains(a.Reason, "is "+c.have+" and the file says "+c.want) || !strings.Contains(a.Remedy.Text, "write "+c.have+" back") {
					t.Errorf("%s: %s; %s", a.Step.ID, a.Reason, a.Remedy.Text)
				}
			}
		})
	}
}

func (s *scene) refused() []plan.Action {
	s.t.Helper()
	live, err := s.observe()
	if err != nil {
		s.t.Fatal(err)
	}
	return plan.Make(s.graph, live).Having(plan.Refuse)
}

// Nothing of the cluster's identity is in a plan, whatever of it is printed. A
// change next to the identity has it in the context of its difference.
func TestPlanShowsNoSecret(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.change("cluster: {apiServer: {certSANs: [a.example.org]}, allowSchedulingOnControlPlanes: true}\nmachine: {nodeLabels: {a: b}, certSANs: [a.example.org]}\n")
	live, err := s.observe()
	if err != nil {
		t.Fatal(err)
	}
	made := plan.Make(s.graph, live)
	if len(made.Having(plan.Update)) < 3 {
		t.Fatal("nothing changes")
	}
	text := fmt.Sprintf("%+v", made)
	m := talostest.Bundle(t).Machine()
	for name, value := range map[string]string{"cluster.id": m.Cluster.ID, "cluster.secret": m.Cluster.Secret, "machine.token": m.TrustdInfo.Token, "cluster.token": m.Secrets.BootstrapToken} {
		if value == "" || strings.Contains(text, value) {
			t.Errorf("the plan shows %s", name)
		}
	}
	for name, crt := range map[string][]byte{"machine.ca": m.Certs.OS.Crt, "cluster.ca": m.Certs.K8s.Crt, "etcd.ca": m.Certs.Etcd.Crt, "aggregatorCA": m.Certs.K8sAggregator.Crt} {
		if strings.Contains(text, base64.StdEncoding.EncodeToString(crt)) {
			t.Errorf("the plan shows %s", name)
		}
	}
	if !strings.Contains(text, "a.example.org") {
		t.Error("the plan shows no difference")
	}
}
