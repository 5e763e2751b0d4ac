package scaleway_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"bastide/internal/scaleway"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/scw"
)

func TestAGroupOnAPrivateInterfaceIsReported(t *testing.T) {
	t.Parallel()
	const node, check = "staging-cp-1", "filtered-interfaces"
	const listing = "/instance/v2alpha1/zones/fr-par-1/private-network-interfaces"
	w := newWorld(t, oneNode())
	w.mustUp()
	nic := w.find("private-nic/" + node).CloudID
	group := w.find("security-group/staging-nodes").CloudID
	set := func(group string) {
		r := &scw.ScalewayRequest{Method: http.MethodPatch, Path: listing + "/" + nic}
		w.did(r.SetBody(map[string]string{"security_group_id": group}))
		w.did(w.console().Do(r, &struct{}{}))
		w.settled()
	}
	// The plan stays empty: the group may be there on purpose.
	reported := func(words string, findings int, unread bool) {
		t.Helper()
		inv, p, _, err := w.plan(t.Context(), w.cloud())
		w.did(err)
		for _, text := range []string{strings.Join(p.Pending, "\n"), inv.NICGroup(node).Describe(node)} {
			if !p.Empty() || !strings.Contains(text, words) || (words == "" && text != "") {
				t.Errorf("%q, want %q; the plan is empty: %t", text, words, p.Empty())
			}
		}
		all := w.checks()
		c := all[slices.IndexFunc(all, func(c scaleway.Check) bool { return c.Name == check })]
		if len(c.Findings) != findings || (c.Unread != "") != unread {
			t.Errorf("%+v", c)
		}
	}
	set(group)
	reported(node+" has the security group "+group, 1, false)
	set("")
	reported("", 0, false)

	// The answers as the SDK describes them: only the server has the field.
	answer := func(path string, entry map[string]string) fault.HTTPRule {
		return fault.HTTPRule{Method: http.MethodGet, Path: path, Status: http.StatusOK,
			Body: map[string]any{"id": "a", "total_count": 1, "private_network_interfaces": []map[string]string{entry}}}
	}
	w.did(w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{answer(listing, map[string]string{"id": nic}),
		answer("/instance/v2alpha1/zones/*/servers/*", map[string]string{"id": nic, "security_group_id": group})}}))
	reported(group, 1, false)

	w.did(w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{{Path: listing, Status: http.StatusBadRequest}}}))
	reported("are unknown", 0, true)
}
