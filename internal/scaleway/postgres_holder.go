package scaleway

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// A holder is an empty instance on which an upgrade parks the database's endpoint, so that no client can write. It has
// none of the estate's usual tags, so that no build of bastide takes it for the database. It is deleted last, and until
// then the endpoint's place says how far the upgrade is.

const (
	tagHolderOf = "bastide:holder-of=" // on a holder: the estate's name
	tagHolds    = "bastide:holds="     // on a holder: the ID of the instance whose endpoint it takes
	// tagUpgrade has the ID of a holder. The database gets it when that has the endpoint, so a copy that inherits it
	// has every write. Therefore no holder gets the endpoint twice.
	tagUpgrade = "bastide:upgrade="
	// tagFormerAddress is on a holder, and stays on the database if its endpoint has lost that address on the way.
	// Applications have it until their passwords are written again.
	tagFormerAddress = "bastide:former-address="
	// tagUpgradedFrom has the IDs of the former instance and of the upgraded one, as FORMER/OWN. The second part voids
	// the tag on a copy that inherits it.
	tagUpgradedFrom = "bastide:upgraded-from="
)

// upgradedFrom returns the ID of the instance from which bastide has upgraded this one. It is empty if there is none.
func upgradedFrom(i *rdb.Instance) string {
	former, own, _ := strings.Cut(tagged(i.Tags, tagUpgradedFrom), "/")
	if own != i.ID {
		return ""
	}
	return former
}

// upgradeState says what an interrupted upgrade has left. It is the observed status of the database, so that its step
// ends the upgrade.
type upgradeState string

const (
	noUpgrade  upgradeState = ""
	holderLeft upgradeState = "waiting for the cleanup of an upgrade"
	parked     upgradeState = "cut off by an unfinished upgrade"
)

func isHolder(i *rdb.Instance) bool { return tagged(i.Tags, tagHolderOf) != "" }

func isHolderOf(c *Cloud, i *rdb.Instance) bool { return tagged(i.Tags, tagHolderOf) == c.estate.Name }

// holdersAmong returns the estate's holders, the newest first.
func holdersAmong(c *Cloud, all []*rdb.Instance) (holders []*rdb.Instance) {
	for _, i := range slices.Backward(all) {
		if isHolderOf(c, i) && !api.Leaving(string(i.Status)) {
			holders = append(holders, i)
		}
	}
	return holders
}

func hasPrivateEndpoint(i *rdb.Instance) bool { return privateEndpointOf(i).ID != "" }

// parks reports whether a holder has the endpoint of an instance.
func parks(holder, i *rdb.Instance) bool {
	return tagged(holder.Tags, tagHolds) == i.ID && hasPrivateEndpoint(holder)
}

func migrateCommand(endpoint, to, region string) advice.Command {
	return advice.Command{"scw", "rdb", "endpoint", "migrate", "endpoint-id=" + endpoint, "instance-id=" + to,
		"region=" + region}
}

// unpark says how to undo an upgrade by hand, because any other step can block up. After the commit, the same command
// would lose writes. The advice is empty unless one of the instances holds the endpoint of the database.
func unpark(database *rdb.Instance, instances ...*rdb.Instance) advice.Advice {
	at := slices.IndexFunc(instances, func(holder *rdb.Instance) bool { return parks(holder, database) })
	if at < 0 || hasPrivateEndpoint(database) {
		return advice.Advice{}
	}
	holder := instances[at]
	migrate := migrateCommand(privateEndpointOf(holder).ID, database.ID, string(database.Region))
	return advice.Sayf("if up is blocked, give the endpoint back with `%s`, which loses nothing as long as %s has it "+
		"and no run is at work", migrate, holder.Name)
}

// databaseBehind returns the instance whose endpoint a holder has, or the one to which it has passed the endpoint on.
// It does not rely on the endpoint's ID or address. The result is nil if there is not exactly one.
func databaseBehind(holder *rdb.Instance, instances []*rdb.Instance) *rdb.Instance {
	found := slices.DeleteFunc(slices.Clone(instances), func(i *rdb.Instance) bool {
		if hasPrivateEndpoint(holder) {
			return !parks(holder, i)
		}
		takesPart := tagged(holder.Tags, tagHolds) == i.ID || tagged(i.Tags, tagUpgrade) == holder.ID
		return !takesPart || !hasPrivateEndpoint(i)
	})
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

func upgradeStateOf(database *rdb.Instance, holders []*rdb.Instance, serves func(*rdb.Instance) bool) upgradeState {
	switch {
	case database == nil || len(holders) == 0:
		return noUpgrade
	case !serves(database) && slices.ContainsFunc(holders, func(h *rdb.Instance) bool { return parks(h, database) }):
		return parked
	}
	return holderLeft
}

// holderItem lists a holder among the copies. database is nil if the estate has none, and then no step deletes it.
func holderItem(c *Cloud, f *found, holder, database *rdb.Instance) Item {
	return Item{Kind: blueprint.KindPostgres, Step: databaseStepOf(c).ID, Name: holder.Name, CloudID: holder.ID,
		Created: orZero(holder.CreatedAt), tags: holder.Tags, Spec: specInNetwork(c, f, holder),
		todo: holderLine(c, holder, database)}
}

func holderLine(c *Cloud, holder, database *rdb.Instance) string {
	name := fmt.Sprintf("the empty instance %s (%s)", holder.Name, holder.ID)
	unfinished := name + " is part of an unfinished upgrade of the database"
	remove := deleteInRegion("rdb", "instance")(holder.ID, string(c.Region))
	switch {
	case database == nil:
		return fmt.Sprintf("%s; delete it with `%s`", unfinished, remove)
	case !hasPrivateEndpoint(database):
		return advice.Say(unfinished + "; up deletes it").And(unpark(database, holder)).Text
	}

	end := "up deletes it"
	if tagged(database.Tags, tagEndpoint) == privateEndpointOf(database).ID { // so it is found without the holder
		end = fmt.Sprintf("up tries to delete it, or run `%s`", remove)
	}
	if upgradedFrom(database) == tagged(holder.Tags, tagHolds) {
		return fmt.Sprintf("the database has been upgraded to %s, but %s is left; %s", database.Engine, name, end)
	}
	return fmt.Sprintf("the database serves with %s, but an upgrade has left %s; %s", database.Engine, name, end)
}
