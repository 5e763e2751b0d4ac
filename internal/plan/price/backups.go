package price

import (
	"fmt"

	"bastide/internal/estate"
	"bastide/internal/plan"
)

// Data is what a plan does not read of the cluster's data and its backups.
type Data struct {
	Dumps     []plan.Stray // the backups of databases in restore points, and their twins
	PointSize int64        // bytes of the volumes and dumps of the newest point
	Detached  []plan.Stray // volumes of the cluster that no server has
}

// AddData completes a bill for the command cost.
func (b *Bill) AddData(e *estate.Estate, d Data, book Book) {
	before := b.Left
	for _, s := range d.Dumps {
		b.stray(s, s.Why, book)
	}
	if b.Have != nil {
		*b.Have = b.Have.plus(b.Left.minus(before))
	}
	if e.DumpsDatabases() {
		each, _, _ := book.cost(Part{Item: "snapshot", Bytes: 100 * gigabyte})
		note := "each restore point also costs " + each.Month.Euros(2) + " euros a month for each 100 GB of dumps"
		if e.CopiesPoints() {
			note += ", and twice that until it or a newer one is copied"
		}
		b.Notes = append(b.Notes, note)
	}
	if e.CopiesPoints() {
		b.copies(uint64(e.Backup.CopyPeriod().Hours()), d.PointSize, book)
		b.Notes = append(b.Notes, gatewayNotes(e)...)
	}
	var idle Amount
	for _, s := range d.Detached {
		idle += book.Monthly(s.Spec)
	}
	if idle > 0 {
		b.Notes = append(b.Notes, "the price includes "+idle.Euros(2)+" for unattached volumes; "+
			"status and doctor list those left by a deleted claim or a restore")
	}
}

// copies adds their traffic. It has only a rate, because nobody knows how full the volumes are.
func (b *Bill) copies(everyHours uint64, size int64, book Book) {
	if everyHours == 0 { // cost also takes a file whose section backup is wrong
		return
	}
	unit, _ := book.Find("object-egress")
	month := func(bytes int64) string {
		return unit.Amount.share(uint64(bytes), gigabyte).share(HoursAMonth, everyHours).Euros(2)
	}
	why := fmt.Sprintf("a copy every %dh costs %s euros a month for each 100 GB that leave Scaleway", everyHours,
		month(100*gigabyte))
	if size > 0 {
		why += fmt.Sprintf(", so up to %s for the %s GB of the newest point", month(size), gigabytes(size))
	}
	b.Lines = append(b.Lines,
		Line{Step: "copies/traffic", Kind: "copies", Name: b.Estate, What: "traffic", Source: unit.Source, NotPriced: why},
		Line{Step: "copies/storage", Kind: "copies", Name: b.Estate, What: "storage",
			NotPriced: "the replica's provider bills it; each copy is a full copy"})
}

// gatewayMegabits is the bandwidth of each type of gateway, in Mbit/s.
var gatewayMegabits = map[string]int64{"VPC-GW-S": 100, "VPC-GW-M": 1000, "VPC-GW-L": 3000, "VPC-GW-XL": 10000}

// GatewayMegabits returns the bandwidth of a type of gateway in Mbit/s, or 0 for an unknown type.
func GatewayMegabits(kind string) int64 { return gatewayMegabits[kind] }

// gatewayNotes say how long the pod needs for a copy, whose data passes the gateway.
func gatewayNotes(e *estate.Estate) []string {
	kind := e.Network.Gateway.Type
	rate := gatewayMegabits[kind]
	if rate == 0 || e.Public() || !e.Maintenance.InCluster {
		return nil
	}

	const megabits = 100 * 8000
	minutes := max(1, megabits/rate/60)
	note := fmt.Sprintf("the pod needs at least %d min to copy 100 GB through the gateway %s (%d Mbit/s)", minutes, kind,
		rate)
	if kind == "VPC-GW-S" {
		note += "; network.gateway.type: VPC-GW-M is ten times as fast"
	}
	return []string{note}
}
