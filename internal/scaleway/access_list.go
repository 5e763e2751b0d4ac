package scaleway

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// accessList is that of a public frontend: a rule that allows the file's ranges, and then one that denies everybody.
// It changes rule by rule, because Scaleway does not say that the call which replaces a whole list leaves no gap.
type accessList struct {
	cloud              *Cloud
	balancer, frontend string
}

const (
	allowRule = "bastide-allow"
	denyRule  = "bastide-deny"
)

// isPublicAPI says whether a load balancer is the public endpoint.
func isPublicAPI(c *Cloud, b *lb.LB) bool {
	return stepOf(b.Tags) == blueprint.ID(blueprint.KindLoadBalancer, c.estate.PublicAPIBalancer())
}

// findACLs reads the access list of the public endpoint, and those of the others while a zone is lost.
func (f *found) findACLs(ctx context.Context, c *Cloud) (err error) {
	f.acls = map[string][]*lb.ACL{}
	for _, b := range f.balancers {
		for _, frontend := range f.frontends[b.ID] {
			if !isPublicAPI(c, b) && len(c.estate.Scaleway.LostZones) == 0 {
				continue
			}
			f.acls[frontend.ID], err = c.resources().ListACLs(ctx, frontend.ID)
			if err != nil && !api.NotFound(err) {
				return err
			}
		}
	}
	return nil
}

// InvertedRule follows the action of a rule that matches all addresses outside its ranges. It is part of the format of
// blueprint.LBFrontend.Rules, which status parses.
const InvertedRule = "all but"

// accessRules describes rules in the order in which they apply.
func accessRules(all ...*lb.ACL) (rules []string) {
	byIndex := func(a, b *lb.ACL) int { return cmp.Compare(a.Index, b.Index) }
	for _, a := range slices.SortedStableFunc(slices.Values(all), byIndex) {
		match := orZero(a.Match)
		action := string(orZero(a.Action).Type)
		if match.Invert {
			action += " " + InvertedRule
		}
		var ranges []string
		for _, text := range match.IPSubnet {
			address, bits, _ := strings.Cut(orZero(text), "/")
			ranges = append(ranges, address+"/"+cmp.Or(bits, "32"))
		}
		if match.IPsEdgeServices {
			ranges = append(ranges, "and Edge Services")
		}
		if match.HTTPFilter != "" && match.HTTPFilter != lb.ACLHTTPFilterACLHTTPFilterNone {
			ranges = append(ranges, "with an HTTP filter")
		}
		rules = append(rules, blueprint.AccessRule(action, ranges...))
	}
	return rules
}

// set denies first and allows last, and returns when a reading shows the list.
func (l accessList) set(ctx context.Context, want blueprint.LBFrontend) error {
	c := l.cloud
	for _, change := range []func(context.Context) error{
		func(ctx context.Context) error {
			return l.put(ctx, denyRule, 2, lb.ACLActionTypeDeny, blueprint.Everybody)
		},
		l.deleteOthers,
		func(ctx context.Context) error {
			return l.put(ctx, allowRule, 1, lb.ACLActionTypeAllow, want.Allowed...)
		},
	} {
		if err := c.resources().OnBalancer(ctx, l.balancer, change); err != nil {
			return err
		}
	}
	wait := api.Wait{What: "the access list of " + want.Name, To: "be as the file says", Limit: api.ForVisible}
	read := func(ctx context.Context) ([]*lb.ACL, error) { return c.resources().ListACLs(ctx, l.frontend) }
	return errOf(api.Until(ctx, c.Caller, wait, read, func(all []*lb.ACL) api.Verdict {
		rules := accessRules(all...)
		return api.Verdict{Done: slices.Equal(rules, want.Rules), Status: strings.Join(rules, ", ")}
	}))
}

// put creates or corrects one rule.
func (l accessList) put(ctx context.Context, name string, index int32, do lb.ACLActionType, ranges ...string) error {
	c := l.cloud
	action := &lb.ACLAction{Type: do}
	match := &lb.ACLMatch{IPSubnet: scw.StringSlicePtr(ranges)}
	have, err := api.Ensure(ctx, c.Caller, resources.ForLB, l.named(name), func(ctx context.Context) (*lb.ACL, error) {
		return c.balancers.CreateACL(&lb.ZonedAPICreateACLRequest{Zone: c.Zone, FrontendID: l.frontend, Name: name,
			Index: index, Action: action, Match: match}, scw.WithContext(ctx))
	})
	if err != nil ||
		(have.Index == index && accessRules(have)[0] == accessRules(&lb.ACL{Action: action, Match: match})[0]) {
		return err
	}
	return errOf(c.balancers.UpdateACL(&lb.ZonedAPIUpdateACLRequest{Zone: c.Zone, ACLID: have.ID, Name: name,
		Index: index, Action: action, Match: match}, scw.WithContext(ctx)))
}

func (l accessList) named(name string) func(context.Context) (*lb.ACL, bool, error) {
	return func(ctx context.Context) (*lb.ACL, bool, error) {
		all, err := l.cloud.resources().ListACLs(ctx, l.frontend)
		for _, a := range all {
			if a.Name == name {
				return a, true, err
			}
		}
		return nil, false, err
	}
}

// deleteOthers keeps the first rule with each of the two names.
func (l accessList) deleteOthers(ctx context.Context) error {
	all, err := l.cloud.resources().ListACLs(ctx, l.frontend)
	keep := map[string]bool{allowRule: true, denyRule: true}
	for _, a := range all {
		if err == nil && !keep[a.Name] {
			err = l.delete(ctx, a)
		}
		delete(keep, a.Name)
	}
	return err
}

func (l accessList) delete(ctx context.Context, a *lb.ACL) error {
	err := l.cloud.balancers.DeleteACL(&lb.ZonedAPIDeleteACLRequest{Zone: l.cloud.Zone, ACLID: a.ID}, scw.WithContext(ctx))
	if api.NotFound(err) {
		return nil
	}
	return err
}
