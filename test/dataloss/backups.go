package dataloss

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// These are the paths of calls that can change a list of backups. A bucket's own path deletes several objects.
var (
	partsOfPoints = regexp.MustCompile(`^/staging-[^/]*/?$|^/staging-[^/]*/(points|etcd)/|/snapshots|/backups`)
	partsOfCopies = regexp.MustCompile(script.Calls["replica"])
)

// readAfter reads the estate after a command. It lists the backups again only if those or the checkout have changed.
func (p *Player) readAfter(ctx context.Context) (now ledger.Reading, err error) {
	now = p.stores.read(ctx, p.ledger.Last())
	moved := p.Env != p.checkouts.current().dir
	p.Env = p.checkouts.current().dir
	copiesChanged := moved || p.MayHaveChanged(partsOfCopies)

	if moved || p.MayHaveChanged(partsOfPoints) {
		now.Points, err = p.list(ctx)
	}
	if err == nil && copiesChanged {
		now.Copies, err = p.list(ctx, "--from", "replica")
	}
	return now, err
}

func (p *Player) list(ctx context.Context, flags ...string) (all []ledger.Point, err error) {
	o, err := p.run(ctx, append([]string{"backup", "list", p.Env}, flags...), script.Fault{})
	if err != nil || o.exit != 0 {
		return nil, errors.Join(err, errors.New("backup list has failed: "+o.stderr))
	}
	for _, copied := range o.result.Copies {
		o.result.Points = append(o.result.Points, listedPoint{ID: copied.ID, State: copied.State})
	}
	for _, listed := range o.result.Points {
		point := ledger.Point{ID: listed.ID, Stores: []ledger.Store{ledger.Etcd}, Whole: listed.State == "whole",
			Undo: listed.Undoes.Point != ""}
		for _, v := range listed.Volumes {
			point.Stores = append(point.Stores, ledger.Store(strings.Split(v.Claim, "-")[1]))
		}
		for _, db := range listed.Databases {
			point.Databases = append(point.Databases, db.Name)
		}
		if slices.Contains(point.Databases, database) {
			point.Stores = append(point.Stores, ledger.Database)
		}
		if listed.State != "unfinished" {
			all = append(all, point)
		}
	}
	return all, nil
}
