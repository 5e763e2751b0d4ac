package price

import (
	"encoding/json"
	"fmt"
	"strings"

	"bastide/internal/plan/blueprint"
)

// Part is one billed item of a resource. Most resources have one, a database has several.
type Part struct {
	Role  string // which part of the resource; empty if there is only one
	What  string // in words, such as "PLAY2-NANO" or "20 GB at 5000 IOPS"
	Item  Item
	Count int64 // number of items; what is billed by the GB has Bytes instead
	Bytes int64
	// Open says why the quantity is unknown. Such a part has no total, only a price per unit.
	Open string
	Note string
}

// Parts returns what is billed for a resource. billed is false if it is free. A kind that is
// neither free nor listed here gets a line that says so, so that nothing looks free by mistake.
func Parts(spec blueprint.Spec) (parts []Part, billed bool) {
	switch s := spec.(type) {
	case blueprint.Server:
		return one(strings.ToUpper(s.Type), "instance/"+strings.ToUpper(s.Type)), true
	case blueprint.MetalServer:
		return metal(s), true
	case blueprint.Volume:
		return []Part{volume("", "block", int64(s.Size), s.IOPS)}, true
	case blueprint.Snapshot:
		return []Part{snapshot(s)}, true
	case blueprint.ImageObject:
		return []Part{{What: "image file", Item: "object-storage",
			Open: "its size is not known yet; compressed images have 100 to 300 MB, and the file is larger"}}, true
	case blueprint.GatewayIP, blueprint.EdgeIP, blueprint.PublicIP:
		return one("public IPv4 address", "ipv4"), true
	case blueprint.Gateway:
		return one(strings.ToUpper(s.Type), "gateway/"+strings.ToUpper(s.Type)), true
	case blueprint.LoadBalancer:
		return one(strings.ToUpper(s.Type), "load-balancer/"+strings.ToUpper(s.Type)), true
	case blueprint.Postgres:
		return postgres(s), true
	case blueprint.PostgresSecret:
		parts = one("1 version of a password", "secret-version")
		parts[0].Note = "counted once; after a new password the previous version is billed too"
		return parts, true
	case blueprint.Secret:
		return []Part{{What: "versions of the secret", Item: "secret-version",
			Open: "the price depends on the number of versions"}}, true
	case blueprint.Bucket:
		return []Part{
			{Role: "content", What: "objects", Item: "object-storage", Open: "the price depends on how much you store"},
			{Role: "egress", What: "traffic to the Internet", Item: "object-egress",
				Open: "the price depends on how much is downloaded"},
		}, true
	case blueprint.Registry:
		if s.ForPod {
			return []Part{{What: "image of maintain", Item: "registry", Bytes: 100e6,
				Note: "an estimate for the current and the previous image"}}, true
		}
		if s.Public {
			return []Part{{What: "public images", Item: "registry-public",
				Open: "the price depends on how much you store"}}, true
		}
		return []Part{{What: "private images", Item: "registry", Open: "the price depends on how much you store"}}, true
	}
	if spec.Kind().Facts().Free {
		return nil, false
	}
	return []Part{{What: string(spec.Kind()), Open: unknownKind}}, true
}

const unknownKind = "this version of bastide does not know its price"

// parts is Parts, with the file sizes that the book knows.
func (b Book) parts(spec blueprint.Spec) ([]Part, bool) {
	if file, ok := spec.(blueprint.ImageObject); ok && b.Files[file.Key] > 0 {
		size := b.Files[file.Key]
		return []Part{{What: fmt.Sprintf("image file of %d MB", (size+999_999)/1_000_000), Item: "object-storage", Bytes: size}}, true
	}
	return Parts(spec)
}

func one(what, item string) []Part { return []Part{{What: what, Item: Item(item), Count: 1}} }

// Metal, MonthlyMetal and MetalSetup are the prices of a type of Elastic Metal: by the hour, by the
// month, and the fee of monthly billing.
func Metal(kind string) Item        { return Item("metal/" + kind) }
func MonthlyMetal(kind string) Item { return Item("metal-monthly/" + kind) }
func MetalSetup(kind string) Item   { return Item("metal-setup/" + kind) }

// MetalNetwork is its option for private networks.
func MetalNetwork(kind string) Item { return Item("metal-network/" + kind) }

// MetalBandwidth is one of its options for more public bandwidth.
func MetalBandwidth(kind, speed string) Item { return Item("metal-bandwidth/" + kind + "/" + speed) }

func metal(s blueprint.MetalServer) []Part {
	parts := []Part{{What: s.Type + " by the hour", Item: Metal(s.Type), Count: 1}}
	if s.Billing == "monthly" {
		parts = []Part{{What: s.Type + " by the month", Item: MonthlyMetal(s.Type), Count: 1},
			{Role: "setup", What: "setting up " + s.Type, Item: MetalSetup(s.Type), Count: 1}}
	}
	if s.Private {
		parts = append(parts, Part{Role: "network", What: "option for private networks", Item: MetalNetwork(s.Type), Count: 1})
	}
	if s.Bandwidth != "" {
		parts = append(parts,
			Part{Role: "bandwidth", What: "option for " + s.Bandwidth, Item: MetalBandwidth(s.Type, s.Bandwidth), Count: 1})
	}
	return parts
}

func volume(role, item string, bytes int64, iops int) Part {
	return Part{Role: role, What: fmt.Sprintf("%s GB at %d IOPS", gigabytes(bytes), iops),
		Item: Item(fmt.Sprintf("%s/%d", item, iops)), Bytes: bytes}
}

// talosDisk is the size of a Talos disk as block storage counts it.
const talosDisk = 5_000_000_000

func snapshot(s blueprint.Snapshot) Part {
	p := Part{Item: "snapshot", Bytes: int64(s.Size)}
	if p.Bytes == 0 {
		p.Bytes = talosDisk
	}
	p.What = gigabytes(p.Bytes) + " GB of snapshot"
	return p
}

// gigabytes formats bytes in decimal GB, as Scaleway bills them, with at most two decimals.
func gigabytes(bytes int64) string {
	const hundredth = 10_000_000
	return Amount((bytes + hundredth/2) / hundredth * hundredth).String()
}

// postgres returns the nodes (two for high availability), their management, the storage and the
// backups.
func postgres(s blueprint.Postgres) []Part {
	kind := strings.ToUpper(s.Type)
	node := Part{Role: "node", What: kind, Item: Item("database/" + kind), Count: 1}
	if s.HighAvailability {
		node.Count, node.What, node.Note = 2, "2 "+kind, "one of them is the standby"
	}
	parts := []Part{node}
	if _, has := table()[Item("database-management/"+kind)]; has {
		parts = append(parts, Part{Role: "management", What: "management of " + kind, Item: Item("database-management/" + kind), Count: 1})
	}
	storage := volume("storage", "database-storage", int64(s.Size), s.IOPS)
	if s.HighAvailability {
		storage.Note = "billed once; we do not know whether the standby's copy is billed too"
	}
	parts = append(parts, storage)
	if !s.Backup.Disabled {
		parts = append(parts, Part{Role: "backups", What: "backups, " + s.Backup.String(), Item: "database-backup",
			Open: "their size is not known yet"})
	}
	return parts
}

// Cost is what something costs. Hourly prices are multiplied by 730 for the month; monthly prices
// are divided by 730 for the hour.
type Cost struct {
	Hour  Amount
	Month Amount
	Once  Amount // for setting up
}

func (c Cost) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Hour  Amount `json:"hour"`
		Day   Amount `json:"day"`
		Month Amount `json:"month"`
		Once  Amount `json:"once"`
	}{c.Hour, c.Day(), c.Month, c.Once})
}

func (c Cost) Day() Amount { return 24 * c.Hour }

func (c Cost) plus(d Cost) Cost { return Cost{c.Hour + d.Hour, c.Month + d.Month, c.Once + d.Once} }

func (c Cost) minus(d Cost) Cost { return Cost{c.Hour - d.Hour, c.Month - d.Month, c.Once - d.Once} }

// gigabyte is the billed unit of storage, in bytes.
const gigabyte = 1e9

// cost returns the price of a part, or why it has none.
func (b Book) cost(p Part) (c Cost, source, why string) {
	unit, known := b.Find(p.Item)
	switch {
	case p.Open != "" && known:
		return c, unit.Source, p.Open + "; " + rate(unit)
	case p.Open != "":
		return c, "", p.Open
	case !known:
		return c, "", fmt.Sprintf("neither the catalogue nor the table has a price for %s", p.Item)
	}
	switch unit.Unit {
	case Hour:
		c.Hour = unit.Amount * Amount(p.Count)
	case GBHour:
		c.Hour = unit.Amount.share(uint64(p.Bytes), gigabyte)
	case Month:
		c.Month = unit.Amount * Amount(p.Count)
		c.Hour = c.Month.share(1, HoursAMonth)
		return c, unit.Source, ""
	case Once:
		c.Once = unit.Amount * Amount(p.Count)
	default:
		return c, unit.Source, "it is billed by use; " + rate(unit)
	}
	c.Month = c.Hour * HoursAMonth
	return c, unit.Source, ""
}

// rate describes the price of one unit.
func rate(p Price) string {
	switch p.Unit {
	case GBHour:
		return fmt.Sprintf("each GB costs %s euros a month", (p.Amount * HoursAMonth).Euros(4))
	case GB:
		return fmt.Sprintf("each GB costs %s euros", p.Amount)
	case Hour:
		return fmt.Sprintf("each costs %s euros a month", (p.Amount * HoursAMonth).Euros(4))
	}
	return fmt.Sprintf("each costs %s euros", p.Amount)
}
