package model

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"bastide/internal/sim/hardware"
	"bastide/test/dataloss/ledger"
)

// Databases are managed instances whose databases each hold one value. Nobody can log in.
type Databases struct {
	mu    sync.Mutex
	all   []*instance // the oldest first
	inUse string      // the ID of the one that the application has reached last
}

type instance struct {
	hardware.Database
	values map[string]ledger.Value
}

const dumpHeader = "PGDMP"

// find returns one without an ID if there is none.
func (d *Databases) find(id string) *instance {
	if i := slices.IndexFunc(d.all, func(i *instance) bool { return i.ID == id }); i >= 0 {
		return d.all[i]
	}
	return &instance{values: map[string]ledger.Value{}}
}

// Apply is of hardware.Databases, like the next five.
func (d *Databases) Apply(spec hardware.Database) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.find(spec.ID)
	if i.ID == "" {
		maps.Copy(i.values, d.find(spec.From).values)
		if spec.From == "" && d.find(d.inUse).ID == "" { // a successor counts before it has passwords
			d.inUse = spec.ID
		}
		d.all = append(d.all, i)
	}

	i.Database = spec
	maps.DeleteFunc(i.values, func(name string, _ ledger.Value) bool { return !slices.Contains(spec.Databases, name) })
	for _, name := range spec.Databases {
		if i.values[name] == "" {
			i.values[name] = ledger.Empty
		}
	}
}

// Remove deletes an instance.
func (d *Databases) Remove(id string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.all = slices.DeleteFunc(d.all, func(i *instance) bool { return i.ID == id })
}

// Dump has the value.
func (d *Databases) Dump(id, name string) ([]byte, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return []byte(dumpHeader + d.find(id).values[name]), nil
}

// Load fails for a poisoned value. What the database has stays beside it.
func (d *Databases) Load(id, name string, dump []byte, _ hardware.LoadOptions) error {
	value := strings.TrimPrefix(string(dump), dumpHeader)
	if strings.HasSuffix(value, ledger.Poison) {
		return errors.New("function unaccent(text) does not exist")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	values := d.find(id).values
	if have := values[name]; have.IsData() {
		value = string(have) + "+" + value
	}
	values[name] = ledger.Value(value)
	return nil
}

// Sizes are not known.
func (*Databases) Sizes(string) map[string]int64 { return nil }

// CustomGrants returns none, because the model has no tables.
func (*Databases) CustomGrants(string) []hardware.DatabaseGrant { return nil }

// Connect moves the application to the instance with an address. If none has it, as after a destroy, the last one
// still counts.
func (d *Databases) Connect(host string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, i := range d.all {
		if slices.ContainsFunc(i.Endpoints, func(e hardware.DatabaseEndpoint) bool { return e.Address.String() == host }) {
			d.inUse = i.ID
		}
	}
}

// InUse returns the ID of the application's instance, even if that has been deleted.
func (d *Databases) InUse() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.inUse
}

// Others returns the data that a database has on each other instance, by its ID.
func (d *Databases) Others(name string) map[string]ledger.Value {
	d.mu.Lock()
	defer d.mu.Unlock()
	others := map[string]ledger.Value{}
	for _, i := range d.all {
		if i.ID != d.inUse && i.values[name].IsData() {
			others[i.ID] = i.values[name]
		}
	}
	return others
}

// Write does nothing to a database that does not exist.
func (d *Databases) Write(name string, value ledger.Value) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if values := d.find(d.inUse).values; values[name] != "" {
		values[name] = value
	}
}

// Read is what an application sees.
func (d *Databases) Read(name string) ledger.Value {
	d.mu.Lock()
	defer d.mu.Unlock()
	opens := func(g hardware.DatabaseGrant) bool {
		return g.Database == name && g.Role == name && g.Permission == "all"
	}
	i := d.find(d.inUse)
	switch {
	case i.ID == "":
		return ledger.Removed
	case len(i.Roles) == 1 && i.Roles[0].Name == "holder": // an upgrade has parked the endpoint
		return ledger.Closed
	case i.values[name] == "":
		return ledger.Gone
	case !slices.ContainsFunc(i.Grants, opens):
		return ledger.Closed
	}
	return i.values[name]
}
