package scaleway_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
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

func TestAGroupThatDoesNotSyncKeepsNoOtherZoneOpen(t *testing.T) {
	t.Parallel()
	e := publicEstate(0)
	e.Admin.TalosAPI = estate.TalosAPIOnDemand
	w := newSpreadWorld(t, e)
	w.mustUp()
	before := w.ruleIDs()
	w.did(scaleway.NewSwitch(w.cloud()).Open(w.Context()))

	var mu sync.Mutex
	shutZones := map[string]bool{}
	failSync := func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			if req.Method == http.MethodDelete {
				mu.Lock()
				defer mu.Unlock()
				shutZones[strings.Split(req.URL.Path, "/")[4]] = true
			}
			if req.Method != http.MethodGet || path.Base(path.Dir(req.URL.Path)) != "security_groups" {
				return next.RoundTrip(req)
			}

			return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}},
				Body: io.NopCloser(strings.NewReader(`{"security_group": {"id": "` + path.Base(req.URL.Path) + `", "state": "syncing_error"}}`))}, nil
		})
	}

	err := scaleway.NewSwitch(w.cloud(failSync)).Shut(w.Context())
	if err == nil || !strings.Contains(err.Error(), "could not apply it") {
		t.Errorf("got %v, want an error about the group", err)
	}
	if len(shutZones) != 3 || !slices.Equal(w.ruleIDs(), before) {
		t.Errorf("rules were deleted in %v, want all three zones to be shut", shutZones)
	}
}

func TestARepeatedRemovalFailsWhileAGroupDoesNotSync(t *testing.T) {
	t.Parallel()
	e := publicEstate(0)
	e.Admin = onlyCallers()
	w := newWorld(t, e)
	w.mustUp()
	must(scaleway.NewCallers(w.cloud()).Admit(w.Context(), netip.MustParseAddr("198.51.100.9")))(w)

	for attempt := range 2 {
		cloud := w.cloud(groupsFailToSync)
		if _, err := scaleway.NewCallers(cloud).Remove(w.Context(), everyCaller); !errors.Is(err, scaleway.ErrUnsynced) {
			t.Errorf("removal %d: got %v, want an error about the group", attempt+1, err)
		}
		if err := scaleway.NewSwitch(cloud).Shut(w.Context()); !errors.Is(err, scaleway.ErrUnsynced) {
			t.Errorf("shutting %d: got %v, want an error about the group", attempt+1, err)
		}
	}

	must(scaleway.NewCallers(w.cloud()).Remove(w.Context(), everyCaller))(w)
}

// groupsFailToSync makes Scaleway report that it could not apply any security group.
func groupsFailToSync(next http.RoundTripper) http.RoundTripper {
	state := regexp.MustCompile(`"state": ?"(available|syncing)"`)

	return transport(func(req *http.Request) (*http.Response, error) {
		answer, err := next.RoundTrip(req)
		if err != nil || !strings.Contains(req.URL.Path, "/security_groups") {
			return answer, err
		}

		text, err := io.ReadAll(answer.Body)
		err = errors.Join(err, answer.Body.Close())
		answer.Body = io.NopCloser(bytes.NewReader(state.ReplaceAll(text, []byte(`"state": "syncing_error"`))))
		return answer, err
	})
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
