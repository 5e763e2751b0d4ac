package wizard

import (
	"reflect"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestAnswersInAnySpellingGiveOneFile(t *testing.T) {
	const recipient = "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8"
	file := func(given map[string]string) string {
		w := &wizard{answers: defaults("demo", recipient)}
		for _, s := range Settings {
			if value, has := given[s.Flag]; has {
				if err := w.set(s, value); err != nil {
					t.Fatalf("--%s %s: %v", s.Flag, value, err)
				}
			}
		}
		text, _, err := w.file()
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	got := file(map[string]string{"from": "Public", "zone": "NL-AMS-1", "project": "ABCDEF11-1111-4111-8111-111111111111",
		"control-plane-type": "play2-micro", "worker-type": " pro2-xxs", "workers": " 3"})
	want := file(map[string]string{"from": "public", "zone": "nl-ams-1", "project": "abcdef11-1111-4111-8111-111111111111",
		"control-plane-type": "PLAY2-MICRO", "worker-type": "PRO2-XXS", "workers": "3"})
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// Most types have two equal disks, and a plan refuses a file that does not choose one.
func TestWorkersOnElasticMetalGetADisk(t *testing.T) {
	for _, mode := range []string{"private", "public"} {
		a := defaults("demo", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")
		a.Mode, a.WorkerType = mode, "EM-A116X-SSD"
		if _, e, err := a.file(); err != nil || e.Pools[0].Metal.Disk.Position != 1 {
			t.Errorf("%s: %v", mode, err)
		}
	}
}

// Images, logs and the scratch space of pods share the disk with Talos.
func TestNodesThatRunApplicationsGetALargerDisk(t *testing.T) {
	for workers, want := range map[string]string{"2": "20GB 40GB 40GB", "0": "40GB 40GB"} {
		a := defaults("demo", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")
		a.Workers, a.Tenant = workers, "acme"
		_, e, err := a.file()
		if err != nil {
			t.Fatal(err)
		}

		sizes := []string{e.ControlPlane.Disk.Size.String()}
		for _, pool := range e.Pools {
			sizes = append(sizes, pool.Disk.Size.String())
		}
		if got := strings.Join(sizes, " "); got != want {
			t.Errorf("with %s workers, the control plane and the pools have %s, want %s", workers, got, want)
		}
	}
}

func TestAnEdgeAndATenant(t *testing.T) {
	for _, mode := range []string{"private", "public"} {
		for host, zone := range map[string]string{"a.b.example.org": "example.org", "example.org": "example.org", "app.example.co.uk": "example.co.uk"} {
			a := defaults("demo", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")
			a.Mode = mode
			a.Host = host
			a.Tenant = "123"
			_, e, err := a.file()
			if err != nil {
				t.Fatalf("%s, %s: %v", mode, host, err)
			}
			if e.DNS.Zone != zone || e.Edge.Hosts[0].Name != host || e.Tenants.Names()[0] != "123" || e.Has("web", "siderolabs/gvisor") {
				t.Errorf("%s, %s: %+v, %+v, %+v", mode, host, e.DNS, e.Edge, e.Tenants)
			}
		}
	}
}

func TestATenantGetsAQuotaThatFitsItsNode(t *testing.T) {
	for _, mode := range []string{"private", "public"} {
		for _, worker := range []string{"PLAY2-MICRO", "PLAY2-PICO", "DEV1-S", "EM-A116X-SSD"} {
			a := defaults("demo", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")
			a.Mode = mode
			a.Tenant = "acme"
			a.WorkerType = worker
			_, e, err := a.file()
			if err != nil {
				t.Fatalf("%s, %s: %v", mode, worker, err)
			}
			for _, w := range e.Warnings() {
				if strings.HasPrefix(w.Path, "tenants") {
					t.Errorf("%s, %s: %v", mode, worker, w)
				}
			}
			q := *e.Tenants.Quota
			node, _ := estate.LookupInstanceType(worker)
			if node.Cores > 0 && (2*q.CPU > estate.CPU(node.Cores)*estate.Core || 2*q.Memory > node.Memory) {
				t.Errorf("%s: %+v is more than half of the node", worker, q)
			}
			if (q.Storage[estate.BlockClass] > 0) != e.Addons.Storage.On() {
				t.Errorf("%s: the storage is %v", mode, q.Storage)
			}
			q.Storage = nil
			q.ObjectSize = e.Tenants.ObjectSize(e.Tenants.Namespaces[0].Name)
			if worker == "PLAY2-MICRO" && !reflect.DeepEqual(q, estate.ModestQuota()) {
				t.Errorf("the default worker gets %+v, and not the defaults of the manual", q)
			}
		}
	}
}

func TestPointsHaveTheOfferedDatabase(t *testing.T) {
	a := defaults("demo", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")
	text, plain, err := a.file()
	if err != nil {
		t.Fatal(err)
	}
	offered := strings.Replace(string(text), "#services:\n#", "services:\n", 1)
	e, err := estate.Parse("x", []byte(offered))
	if err != nil || !e.DumpsDatabases() {
		t.Fatalf("points lack the database: %v", err)
	}
	for _, w := range append(plain.Warnings(), e.Warnings()...) {
		if strings.HasPrefix(w.Path, "backup") {
			t.Error(w)
		}
	}
}
