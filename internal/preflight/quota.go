package preflight

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/offers"
)

// checkQuotas compares what the plan creates, and what the autoscaler may add, with what the account may have.
func checkQuotas(ctx context.Context, in Input) List {
	now := in.demands()
	later := in.autoscaled()
	groups := in.rules()
	if len(now)+len(later)+len(groups) == 0 {
		return nil
	}
	a, err := in.readAccount(ctx, now, len(later) > 0)
	if err != nil {
		return From(err)
	}
	if slices.ContainsFunc(in.servers(), func(s blueprint.Server) bool { return a.exceeds(now[s.Type]).Err() != nil }) {
		ReadRoom(ctx, in.Cloud, a.Quotas, in.zones()).advise(now)
	}
	out := a.compare(now)
	for _, kind := range slices.Sorted(maps.Keys(later)) {
		if now[kind] == nil || len(a.exceeds(now[kind])) == 0 { // one problem for each type
			out = append(out, a.exceeds(later[kind]).blocksIf(false)...)
		}
	}
	return append(out, a.fitsRules(in.Estate.Home(), groups).blocksIf(in.buys())...)
}

const creates = "the plan creates"

func (in Input) demands() demands {
	all := demands{}
	for _, s := range in.servers() {
		all.add(instances(s.Type, creates, otherNodes), s.Zone)
	}
	for _, s := range created[blueprint.MetalServer](in.Plan) {
		all.add(demand{kind: s.Type, noun: "servers of the type " + s.Type, who: creates, less: otherNodes}, s.Zone)
	}
	for _, ip := range created[blueprint.PublicIP](in.Plan) {
		all.add(demand{kind: addresses, noun: addresses, names: offers.AddressQuota, who: creates,
			less: "release addresses that you do not use, or lower a count in the file"}, ip.Zone)
	}
	for _, s := range in.storage() {
		all.addStorage(s, creates, smallerDisks)
	}
	return all
}

// autoscaled are the demands of the types whose pools can still grow, together with the plan's.
func (in Input) autoscaled() demands {
	const who, less = "with pools at their maxCount, bastide creates", "lower maxCount in the file"
	all := demands{}
	for _, n := range in.Estate.ExtraNodes() {
		if !slices.Contains(in.Estate.Extras, n.Name) {
			all.add(instances(n.Type, who, less), n.Zone)
		}
	}
	for _, s := range in.servers() {
		if all[s.Type] != nil {
			all.add(instances(s.Type, who, less), s.Zone)
		}
	}
	return all
}

// readAccount reads only what the demands count for. It also asks for the names of the quotas of Elastic Metal.
// It counts only what this project has in the file's zones.
func (in Input) readAccount(ctx context.Context, all demands, grows bool) (a Account, err error) {
	var mu sync.Mutex
	reads := []func(context.Context) error{func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if quotas, err := in.Cloud.Offers().Quotas(ctx); err == nil { // otherwise the published ones count
			a.Quotas = quotas
		}
		return nil
	}}
	hold := func(wanted bool, list func(context.Context) ([]scaleway.Counted, error)) {
		if !wanted {
			return
		}
		reads = append(reads, func(ctx context.Context) error {
			held, err := list(ctx)
			mu.Lock()
			defer mu.Unlock()
			a.Existing = append(a.Existing, held...)
			return err
		})
	}
	metal := map[string]blueprint.MetalServer{}
	for _, s := range created[blueprint.MetalServer](in.Plan) {
		metal[s.Type] = s
	}
	hold(grows || len(in.servers()) > 0, in.Cloud.CountedServers)
	hold(len(metal) > 0, in.Cloud.CountedMetal)
	hold(all[addresses] != nil, in.Cloud.CountedAddresses)
	hold(all[storage] != nil || all[volumes] != nil, in.Cloud.CountedVolumes)
	hold(all[snapshots] != nil, in.Cloud.CountedSnapshots)
	for _, s := range metal {
		reads = append(reads, func(ctx context.Context) error {
			name, err := in.Cloud.Offers().MetalQuota(ctx, s)
			all[s.Type].names = []string{name}
			return err
		})
	}
	err = api.All(ctx, reads...)
	for _, action := range in.Plan.Actions { // what is replaced, or gets another type, gives its place back
		old := in.Live.Steps[action.Step.ID]
		if s, is := old.Spec.(blueprint.MetalServer); (is && s.Billing != blueprint.Hourly) ||
			action.Step.Kind == blueprint.KindMetalDisk {
			continue // a monthly server may stay until its month ends, and a disk has the ID of its server
		}
		if action.Op == plan.Create || changesType(action) {
			a.Existing = slices.DeleteFunc(a.Existing, func(h scaleway.Counted) bool { return h.ID == old.CloudID })
		}
	}
	return a, err
}

// rules are the sizes of a public estate's security groups, if the plan changes one. Rules name each node, so
// they grow with the estate.
func (in Input) rules() (sizes []int) {
	if !slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindSecurityRules && (a.Op == plan.Create || a.Op == plan.Update)
	}) {
		return nil
	}
	next := netip.MustParseAddr("240.0.0.0") // stands for addresses that Scaleway has not assigned yet; no admin has one
	at := blueprint.PublicAddresses(in.Estate, func(string) netip.Addr {
		next = next.Next()
		return next
	})
	for _, a := range in.Plan.Actions {
		if group, ok := a.Step.Spec.(blueprint.SecurityRules); ok {
			size := len(blueprint.RulesOf(in.Estate, group.Pool, at)) + len(blueprint.OnDemand(in.Estate))
			if in.Estate.Admin.AdmitCaller {
				size += 2 // for the two APIs
			}
			sizes = append(sizes, size)
		}
	}
	return sizes
}

// fitsRules is certain only about one group: Scaleway does not say whether the quota counts all groups together.
func (a Account) fitsRules(zone string, groups []int) List {
	if len(groups) == 0 {
		return nil
	}
	const less = "lower a count or the number of pools in the file; a private estate needs only a few rules"
	sum := 0
	largest := slices.Max(groups)
	for _, n := range groups {
		sum += n
	}
	needs := fmt.Sprintf("the estate's security groups need %d rules, the largest %d", sum, largest)
	switch q, known := a.Quotas.Of(zone, offers.RuleQuota...); {
	case !known:
		return a.guess(rules, sum, needs, less)
	case q.Unlimited || sum <= q.Limit:
		return nil
	case largest > q.Limit:
		return refuse(onlyHas(rules, q), needs, askForMore+", or "+less)
	default:
		return warn(onlyHas(rules, q), needs+"; the quota may count all groups together", askForMore+", or "+less)
	}
}
