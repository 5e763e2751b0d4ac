package rehearsal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"bastide/internal/estate"
	"bastide/internal/sim"
)

// Records are numbered records in each kind of store that the restore points of an estate hold. Every call finds the
// stores again, so they may have moved to other volumes or another database instance meanwhile.
type Records struct {
	Skipped []SkippedStore

	stores []recordStore
}

// SkippedStore is a kind of store that gets no records.
type SkippedStore struct{ What, Why, Do string }

type recordStore interface {
	fmt.Stringer
	create(context.Context, openDoor) error
	write(_ context.Context, _ openDoor, records []string) error
	read(context.Context, openDoor) ([]string, error)
	damage(context.Context, openDoor) error
}

// NewRecords chooses the stores. It makes no call.
func NewRecords(e *estate.Estate) *Records {
	r := &Records{stores: []recordStore{configMapRecords{}}}
	if why, do := whyNoVolumes(e); why != "" {
		r.Skipped = append(r.Skipped, SkippedStore{"the restore of volumes", why, do})
	} else {
		r.stores = append(r.stores, volumeRecords("first"), volumeRecords("second"))
	}
	if why, do := whyNoTable(e, sim.HasPostgres()); why != "" {
		r.Skipped = append(r.Skipped, SkippedStore{"the restore of PostgreSQL", why, do})
	} else {
		r.stores = append(r.stores, tableOf(e))
	}
	return r
}

// Stores names those that get records.
func (r *Records) Stores() (names []string) {
	for _, s := range r.stores {
		names = append(names, s.String())
	}
	return names
}

// Create creates the stores without records.
func (r *Records) Create(ctx context.Context, p *Play) error {
	return r.each(ctx, p, func(s recordStore, d openDoor) error { return s.create(ctx, d) })
}

// Write gives each store the records from 1 to last.
func (r *Records) Write(ctx context.Context, p *Play, last int) error {
	return r.each(ctx, p, func(s recordStore, d openDoor) error { return s.write(ctx, d, numbered(last)) })
}

// Damage deletes the ConfigMap, overwrites the volumes and drops the table.
func (r *Records) Damage(ctx context.Context, p *Play) error {
	return r.each(ctx, p, func(s recordStore, d openDoor) error { return s.damage(ctx, d) })
}

// Check fails unless each store has exactly the records from 1 to last.
func (r *Records) Check(ctx context.Context, p *Play, last int) error {
	return r.each(ctx, p, func(s recordStore, d openDoor) error {
		have, err := s.read(ctx, d)
		if err == nil && !slices.Equal(have, numbered(last)) {
			return fmt.Errorf("it has %q in place of the records 1 to %d", have, last)
		}
		return err
	})
}

func (r *Records) each(ctx context.Context, p *Play, do func(recordStore, openDoor) error) error {
	return p.throughDoor(ctx, func(kubeconfig, proxy string) error {
		var errs []error
		for _, s := range r.stores {
			if err := do(s, openDoor{p, kubeconfig, proxy}); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", s, err))
			}
		}
		return errors.Join(errs...)
	})
}

func numbered(last int) (records []string) {
	for n := range last {
		records = append(records, strconv.Itoa(n+1))
	}
	return records
}
