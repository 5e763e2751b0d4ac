package scaleway_test

import (
	"slices"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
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
