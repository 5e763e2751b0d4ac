package talos

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/talostest"
)

func TestAPlanNamesOnlyItsOwnRisks(t *testing.T) {
	const worker, cp = "/staging-system-1 ", "machine/staging-cp-"
	for _, c := range []struct {
		version, creates, updates, words string
		named                            bool
	}{
		{"v1.14.1", "metal-disk" + worker, "", "counts as empty", true},
		{"v1.14.1", "metal-disk" + worker + "metal-server" + worker, "", "counts as empty", false},
		{"v1.14.1", "metal-disk" + worker + "metal-server" + worker, "", "can configure staging-system-1", true},
		{"v1.14.1", "machine" + worker, "", "staging", false},
		{"v1.13.5", "machine" + worker, "", "without its taints", true},
		{"v1.13.5", "machine" + worker + "etcd-bootstrap/staging", "", "without its taints", false},
		{"v1.14.1", cp + "2 " + cp + "3", cp + "1", "the only Kubernetes API", true},
		{"v1.14.1", "", cp + "1", "staging", false},
		{"v1.14.1", "", "talos" + worker, "may not boot again: staging-system-1", true},
	} {
		e := talostest.Estate(t)
		e.Talos.Version = c.version
		e.Pools[0].Taints = []estate.Taint{{Key: "dedicated", Effect: "NoSchedule"}}
		var p plan.Plan
		for op, steps := range map[plan.Op]string{plan.Create: c.creates, plan.Update: c.updates} {
			for id := range strings.FieldsSeq(steps) {
				p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{ID: id}, Op: op, Disruption: plan.Restart})
			}
		}
		if got := strings.Join(Risks(e, p), "\n"); strings.Contains(got, c.words) != c.named {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestAnOldTalosNeedsARebootForALogin(t *testing.T) {
	const login = "version: v1alpha1\nmachine: {type: worker}\ncluster: {controlPlane: {endpoint: 'https://a.example.org'}}\n---\n" +
		"apiVersion: v1alpha1\nkind: RegistryAuthConfig\nname: r.example.org\nusername: ci\npassword: "
	for _, c := range []struct {
		version, password string
		lines             int
	}{{"v1.13.5", "new", 1}, {"v1.13.5", "old", 0}, {"v1.14.1", "new", 0}} {
		change, err := config.Compare([]byte(login+"old"), []byte(login+c.password))
		if got := idleLogins(change, c.version); err != nil || len(got) != c.lines {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}
