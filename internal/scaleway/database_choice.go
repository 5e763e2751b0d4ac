package scaleway

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// tagEndpoint has the ID of the endpoint that applications were given. That moves to an upgrade, and not to a clone.
const tagEndpoint = "bastide:endpoint="

// databaseChoice decides which instance is the estate's database: the one that serves the applications. Tags cannot
// tell, because clones and upgrades inherit them, and one update replaces them all.
type databaseChoice struct {
	*Cloud
	instances  []*rdb.Instance // the oldest first
	holders    []*rdb.Instance // see isHolder; they are not among instances
	network    string
	given      string // see givenAddress
	lastDumped string // the instance of the newest restore point; only read if none has the given address
}

// chooseDatabase returns the estate's database, or why that is unclear. Both are nil if it has none. It notes
// in f how far an upgrade is.
func chooseDatabase(ctx context.Context, c *Cloud, f *found) (*rdb.Instance, *doubt, error) {
	d := databaseChoice{Cloud: c, given: f.given}
	d.holders = holdersAmong(c, f.instances)
	d.instances = slices.DeleteFunc(slices.Clone(f.instances), func(i *rdb.Instance) bool {
		return isHolder(i) || api.Leaving(string(i.Status)) || (ofSomeEstate(i.Tags) && !c.marked(i.Tags))
	})
	ours := func(n *vpc.PrivateNetwork) bool { return c.marked(n.Tags) }
	if i := slices.IndexFunc(f.networks, ours); i >= 0 {
		d.network = f.networks[i].ID
	}

	if len(d.instances) > 0 && d.given != "" && !slices.ContainsFunc(d.instances, d.serves) {
		var err error
		if d.lastDumped, err = (DatabaseBackups{c}).LastInstance(ctx); err != nil {
			return nil, nil, err
		}
	}
	chosen, unclear := d.choose()
	f.upgrade = upgradeStateOf(chosen, d.holders, d.serves)
	return chosen, unclear, nil
}

func (d databaseChoice) choose() (*rdb.Instance, *doubt) {
	if serving := d.those(d.serves); len(serving) == 1 && d.isTagged(serving[0]) {
		return serving[0], nil
	} else if len(serving) == 1 {
		return nil, d.untagged(serving[0])
	}
	for _, holder := range d.holders {
		if i := databaseBehind(holder, d.those(d.isTagged)); i != nil {
			return i, nil
		}
	}

	candidates := d.those(func(i *rdb.Instance) bool { return d.isTagged(i) || d.mayHaveLostTags(i) })
	used := d.those(func(i *rdb.Instance) bool { return d.isTagged(i) && !d.isNew(i) && d.isInside(i) })
	fresh := d.those(d.isNew)
	switch known := d.given != ""; {
	case len(candidates) == 0:
		return nil, nil
	case !known && len(used) == 1 && d.hasName(used[0]):
		return used[0], nil
	case !known && len(used) > 0:
	case len(fresh) == 1, !known && len(fresh) > 0: // a lost answer to its creation can make two
		return fresh[0], nil
	}
	// Even the only instance may be stale: one that has lost its endpoint looks like one whose upgrade was deleted.
	return nil, d.unclear(candidates)
}

func (d databaseChoice) those(holds func(*rdb.Instance) bool) []*rdb.Instance {
	return slices.DeleteFunc(slices.Clone(d.instances), func(i *rdb.Instance) bool { return !holds(i) })
}

func (d databaseChoice) serves(i *rdb.Instance) bool {
	e := d.endpoint(i)
	return e != nil && (hostPort(e) == d.given || slices.Contains(i.Tags, tagFormerAddress+d.given))
}

func (d databaseChoice) isInside(i *rdb.Instance) bool { return d.endpoint(i) != nil }

// endpoint returns an instance's endpoint in the estate's network, unless its tags say that applications were given
// another one. Scaleway hands out the first free address, so a copy that is attached later can get the original's.
func (d databaseChoice) endpoint(i *rdb.Instance) *rdb.Endpoint {
	given := tagged(i.Tags, tagEndpoint)
	for _, e := range i.Endpoints {
		if e == nil || e.PrivateNetwork == nil || (given != "" && given != e.ID) {
			continue
		}
		networkLostTags := d.network == "" && d.marked(i.Tags)
		if networkLostTags || e.PrivateNetwork.PrivateNetworkID == d.network {
			return e
		}
	}
	return nil
}

func (d databaseChoice) isTagged(i *rdb.Instance) bool {
	return d.ours(i.Tags, databaseStepOf(d.Cloud))
}

func (d databaseChoice) hasName(i *rdb.Instance) bool { return i.Name == databaseStepOf(d.Cloud).Name }

// isNew reports whether up has just created or imported an instance, or a person has handed it over. A copy would have
// inherited the tags about the passwords. An imported instance may still have its old name.
func (d databaseChoice) isNew(i *rdb.Instance) bool {
	imported := d.given == "" && d.isInside(i)
	return d.isTagged(i) && len(passwordTags(i.Tags)) == 0 && (d.hasName(i) || imported)
}

func (d databaseChoice) mayHaveLostTags(i *rdb.Instance) bool {
	return !slices.Contains(i.Tags, tagCopy) && (d.hasName(i) || i.ID == d.lastDumped)
}

func (d databaseChoice) untagged(i *rdb.Instance) *doubt {
	return &doubt{why: "the instance that applications use has lost the estate's tags: " + describeInstance(i),
		fix: advice.Sayf("give them back with `%s`, then run `%s`", d.handOverCommand(i), advice.Up())}
}

func (d databaseChoice) unclear(candidates []*rdb.Instance) *doubt {
	why := "nothing tells which instance applications use"
	if d.given != "" {
		why = "no instance has the endpoint that applications were given, at " + d.given
	}

	var described []string
	var untag []advice.Command
	do := advice.Sayf("to go on with the data of one, run `%s`", d.handOverCommand(candidates[0]))
	for n, i := range candidates {
		if n > 0 {
			do = advice.Sayf("%s or `%s`", do, d.handOverCommand(i))
		}
		text := describeInstance(i)
		if i.ID == d.lastDumped {
			text += ", from which the newest restore point was taken"
		}
		described = append(described, text)
		it := Item{Kind: blueprint.KindPostgres, CloudID: i.ID, tags: i.Tags}
		untag = append(untag, retagger{d.Cloud}.untagCommand(it))
	}
	return &doubt{why: why + ", and a copy may lack newer data; the candidates are " + strings.Join(described, "; "),
		fix: do.And(advice.Sayf("to go on with a new instance, into which you can restore a point, run `%s`; then run `%s`",
			advice.Sequence(untag...), advice.Up()))}
}

// handOverCommand makes an instance count as new, so up gives it the endpoint and the stored passwords.
func (d databaseChoice) handOverCommand(i *rdb.Instance) advice.Command {
	step := databaseStepOf(d.Cloud)
	tags := append(userTags(i.Tags), blueprint.TagEstate+d.estate.Name, blueprint.TagStep+step.ID)
	it := Item{Kind: blueprint.KindPostgres, CloudID: i.ID}
	return retagger{d.Cloud}.retagCommand(it, tags).With("name=" + step.Name)
}

func databaseStepOf(c *Cloud) blueprint.Step {
	name := blueprint.PostgresName(c.estate.Name)
	return blueprint.Step{ID: blueprint.ID(blueprint.KindPostgres, name), Kind: blueprint.KindPostgres, Name: name}
}

func describeInstance(i *rdb.Instance) string {
	reach := "no endpoint"
	if all := endpointsOf(i, func(*rdb.Endpoint) bool { return true }); len(all) > 0 {
		reach = "at " + strings.Join(all, " and ")
	}
	return fmt.Sprintf("%s (%s, %s, created %s, %s)", i.Name, i.ID, i.Engine,
		outcome.Time(orZero(i.CreatedAt)), reach)
}

// endpointsOf returns the host and port of the chosen endpoints.
func endpointsOf(i *rdb.Instance, chosen func(*rdb.Endpoint) bool) (all []string) {
	for _, e := range i.Endpoints {
		if e != nil && chosen(e) {
			all = append(all, hostPort(e))
		}
	}
	return all
}

func hostPort(e *rdb.Endpoint) string {
	host := orZero(e.Hostname)
	if e.IP != nil {
		host = e.IP.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(int(e.Port)))
}
