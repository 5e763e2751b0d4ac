package scaleway

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
)

// WhyParked is why the step of the database is refused while a holder has its endpoint.
const WhyParked = "an upgrade of its engine is unfinished, so no client can reach it"

func endUpgrade() advice.Advice {
	return advice.Sayf("unless a run is at work, run `%s`; it finishes the upgrade, or undoes it if the file has the "+
		"former engine", advice.Up())
}

// engineFacts are what a plan needs to know about an instance to change its engine.
type engineFacts struct {
	state    upgradeState
	offered  []string // the engines to which Scaleway upgrades it
	replicas int
	inUse    bool // applications have got passwords for it
	endpoint string
	region   string
	former   string        // see upgradedFrom
	unpark   advice.Advice // empty unless a holder has the endpoint
}

func engineFactsOf(f *found, i *rdb.Instance) engineFacts {
	facts := engineFacts{state: f.upgrade, replicas: len(i.ReadReplicas), endpoint: privateEndpointOf(i).ID,
		inUse: len(passwordTags(i.Tags)) > 0, region: string(i.Region), former: upgradedFrom(i),
		unpark: unpark(i, f.instances...)}
	for _, v := range i.UpgradableVersion {
		facts.offered = append(facts.offered, orZero(v).Name)
	}
	return facts
}

// isNewer compares engines by their versions. An engine that is not named is neither newer nor older.
func isNewer(engine, than string) bool {
	a, errA := strconv.ParseFloat(strings.TrimPrefix(engine, enginePrefix), 64)
	b, errB := strconv.ParseFloat(strings.TrimPrefix(than, enginePrefix), 64)
	return errA == nil && errB == nil && a > b
}

// upgradeBeside adds an upgrade to the observation of the database. Unless that is allowed, the engine counts as right.
func upgradeBeside(o *plan.Observed, it Item, want blueprint.Postgres, allowed bool) {
	if o.Broken == "" {
		compareEngines(o, it, want, allowed)
	}
	if o.Broken != "" {
		o.Remedy = o.Remedy.And(it.engine.unpark)
	}
}

func compareEngines(o *plan.Observed, it Item, want blueprint.Postgres, allowed bool) {
	have, _ := o.Spec.(blueprint.Postgres)
	if it.engine.state != noUpgrade {
		o.Settled = false
		o.Status = string(it.engine.state)
	}

	switch {
	case it.engine.state == parked && !allowed:
		o.Broken = WhyParked
		o.Remedy = endUpgrade()
	case isNewer(want.Engine, have.Engine) && !allowed:
		have.Engine = want.Engine
		o.Spec = have
	case isNewer(want.Engine, have.Engine):
		o.Broken, o.Remedy = obstacleToUpgrade(it.engine, have.Engine, want.Engine)
		describeUpgrade(o, have, it.engine.state)
	case have.Engine != want.Engine:
		o.Broken = fmt.Sprintf("its engine is %s, the file says %s, and it cannot change", have.Engine, want.Engine)
	case it.engine.state == parked:
		o.Why = "an upgrade is unfinished, and the file no longer asks for it; the database gets its endpoint back"
		o.Cost = plan.None
	}
}

func obstacleToUpgrade(facts engineFacts, from, to string) (why string, fix advice.Advice) {
	keep := advice.Sayf("write engine: %s in services.postgres", from)
	switch {
	case !slices.Contains(facts.offered, to):
		return fmt.Sprintf("Scaleway does not upgrade it from %s to %s; it offers %s", from, to,
			cmp.Or(strings.Join(facts.offered, ", "), "no upgrade")), advice.Sayf("%s, or one of those", keep)
	case facts.replicas > 0:
		return "it has a read replica, which would go on serving the data from before the upgrade",
			advice.Sayf("delete the replica, and create it again after the upgrade; or %s", keep)
	case !facts.inUse: // only the address in the passwords tells the upgraded instance from the former one
		return "bastide has given it no password yet, which has to come before an upgrade",
			advice.Sayf("%s, run `%s`, and then raise the engine", keep, advice.Up())
	}
	return "", advice.Advice{}
}

func describeUpgrade(o *plan.Observed, have blueprint.Postgres, state upgradeState) {
	if state == parked {
		o.Why = "an upgrade is unfinished, so no client can reach the database; it continues"
	}
	o.Cost = plan.Restart
	o.Losses = []plan.Loss{
		{What: "for some minutes, or longer with much data, the database", Nodes: []string{have.Name}, Outage: true},
		{What: "the extensions pgaudit and pg_stat_statements, if installed, of"},
	}
	o.Detail = plan.Notes(
		"Scaleway upgrades a copy, which gets the address and the passwords, and has a new certificate",
		"the copy gets the file's settings, and any standby, before clients can reach it; that lengthens the outage",
		"jobs of pg_cron and logical subscriptions go on writing to the former instance; stop them first",
		fmt.Sprintf("the former instance stays with its data, and costs %s euros a month until you delete it",
			price.Monthly(have).Euros(2)),
		"afterwards, run ANALYZE in each database, create the extensions again, and set the passwords of users that "+
			"the file does not list")
}

// postponedUpgrade tells commands that leave the engine alone that the file asks for another one.
func postponedUpgrade(it Item, step blueprint.Step, allowed bool) []string {
	have, _ := it.Spec.(blueprint.Postgres)
	want, _ := step.Spec.(blueprint.Postgres)
	if allowed || !isNewer(want.Engine, have.Engine) {
		return nil
	}
	return []string{advice.Sayf("the database has %s, and the file says %s; only `%s` upgrades it",
		have.Engine, want.Engine, advice.Up()).Text}
}

// wayBack is the advice for a file with a lower engine. bastide never goes back itself, because a reverted commit would
// then lose data.
func wayBack(it Item, lower string) advice.Advice {
	have, _ := it.Spec.(blueprint.Postgres)
	stay := advice.Sayf("update your checkout, or write engine: %s in services.postgres", have.Engine)
	fits := slices.ContainsFunc(it.copies, func(other Item) bool {
		spec, _ := other.Spec.(blueprint.Postgres)
		return other.CloudID == it.engine.former && spec.Engine == lower
	})
	if !fits || it.engine.endpoint == "" {
		return stay
	}

	migrate := migrateCommand(it.engine.endpoint, it.engine.former, it.engine.region)
	restart := advice.Command{"scw", "rdb", "instance", "restart", it.CloudID, "region=" + it.engine.region}
	return advice.Sayf("%s; going back to the former instance loses everything that was written since the upgrade "+
		"of %s: to do that, run `%s`, end the open connections with `%s`, and then run this command again",
		stay, outcome.Time(it.Created), migrate, restart)
}
