package addons

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/kube"
)

func TestAnIngressOfAnAddOnIsServedOrNamed(t *testing.T) {
	for _, c := range []struct {
		on, hidden        bool
		host, class, note string
	}{
		{on: true, host: "app", class: edgeingress.Class},
		{on: true, host: "other", hidden: true, note: "needs a host of edge.hosts"},
		{host: "app", note: "set edge.ingress to true"},
	} {
		objects, err := kube.Decode([]byte("{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: site}, " +
			"spec: {rules: [{host: " + c.host + "}]}}"))
		if err != nil {
			t.Fatal(err)
		}
		all := []addOn{{name: "site", objects: objects}}
		reviewIngresses(&estate.Estate{Edge: estate.Edge{Ingress: c.on, Hosts: []estate.EdgeHost{{Name: "app"}}}}, all)
		got := all[0].objects[0]
		note := strings.Join(all[0].notes, "")
		if edgeingress.ClassOf(got) != c.class || edgeingress.Hidden(got) != c.hidden || !strings.Contains(note, c.note) ||
			(note == "") != (c.note == "") {
			t.Errorf("%+v: it becomes %v, with the note %q", c, got, note)
		}
	}
}
