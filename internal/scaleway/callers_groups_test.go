package scaleway_test

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
)

// The new file drops the admin's address. Their rule for Talos's API stays only if it was there before.
func TestPreviewOfAdmitCallerLeavesTheGroupsAsTheyWere(t *testing.T) {
	t.Parallel()
	for _, applied := range []string{"always", estate.TalosAPIOnDemand} {
		t.Run(applied, func(t *testing.T) {
			t.Parallel()
			e := publicEstate(0)
			e.Admin.TalosAPI = applied
			w := newWorld(t, e)
			w.mustUp()
			before := w.ruleIDs()
			w.estate.Admin = onlyCallers()

			w.visitAs("198.51.100.7")

			if after := w.ruleIDs(); !slices.Equal(after, before) {
				t.Errorf("the groups had the rules %v, and now have %v", before, after)
			}
		})
	}
}

// The next command would otherwise find the groups syncing, and its plan would not be empty.
func TestACommandEndsOnlyWhenTheGroupsAreShut(t *testing.T) {
	t.Parallel()
	for name, admin := range map[string]func(*estate.Admin){
		"ranges":  func(a *estate.Admin) { a.TalosAPI = estate.TalosAPIOnDemand },
		"callers": func(a *estate.Admin) { *a = onlyCallers() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := publicEstate(0)
			admin(&e.Admin)
			w := newWorld(t, e)
			w.mustUp()

			if e.Admin.AdmitCaller {
				callers := scaleway.NewCallers(w.cloud())
				must(callers.Admit(w.Context(), netip.MustParseAddr("198.51.100.9")))(w)
				must(callers.Remove(w.Context(), everyCaller))(w)
			} else {
				way := scaleway.NewSwitch(w.cloud())
				w.did(way.Open(w.Context()))
				w.did(way.Shut(w.Context()))
			}

			groups := must(instance.NewAPI(w.console()).ListSecurityGroups(&instance.ListSecurityGroupsRequest{}))(w)
			for _, g := range groups.SecurityGroups {
				if g.State != instance.SecurityGroupStateAvailable {
					t.Errorf("the group %s is %s", g.Name, g.State)
				}
			}
		})
	}
}

// ruleIDs returns the editable rules of all security groups.
func (w *world) ruleIDs() (ids []string) {
	instances := instance.NewAPI(w.console())
	groups := must(instances.ListSecurityGroups(&instance.ListSecurityGroupsRequest{}))(w)
	for _, g := range groups.SecurityGroups {
		request := &instance.ListSecurityGroupRulesRequest{SecurityGroupID: g.ID}
		for _, r := range must(instances.ListSecurityGroupRules(request, scw.WithAllPages()))(w).Rules {
			if r.Editable {
				ids = append(ids, r.ID)
			}
		}
	}

	slices.Sort(ids)
	return ids
}
