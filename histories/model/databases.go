package model

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"bastide/histories/ledger"
	"bastide/internal/sim/hardware"
)

// Databases is one managed instance whose databases each hold one value. Nobody can log in.
type Databases struct {
	mu       sync.Mutex
	instance hardware.Database
	values   map[string]ledger.Value
}

const dumpHeader = "PGDMP"

// Apply is of hardware.Databases, like the next four.
func (d *Databases) Apply(instance hardware.Database) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.instance = instance
	values := map[string]ledger.Value{}
	for _, name := range instance.Databases {
		values[name] = ledger.Empty
	}
	maps.DeleteFunc(d.values, func(name string, _ ledger.Value) bool { return values[name] == "" })
	maps.Copy(values, d.values)
	d.values = values
}

// Remove deletes all databases.
func (d *Databases) Remove(string) { d.Apply(hardware.Database{}) }

// Dump has the value.
func (d *Databases) Dump(_, name string) ([]byte, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return []byte(dumpHeader + d.values[name]), nil
}

// Load fails for a poisoned value. What the database has stays beside it.
func (d *Databases) Load(_, name string, dump []byte, _ hardware.LoadOptions) error {
	value := strings.TrimPrefix(string(dump), dumpHeader)
	if strings.HasSuffix(value, ledger.Poison) {
		return errors.New("function unaccent(text) does not exist")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if have := d.values[name]; have.IsData() {
		value = string(have) + "+" + value
	}
	d.values[name] = ledger.Value(value)
	return nil
}

// Sizes are not known.
func (*Databases) Sizes(string) map[string]int64 { return nil }

// CustomGrants returns none, because the model has no tables.
func (*Databases) CustomGrants(string) []hardware.DatabaseGrant { return nil }

// Write does nothing to a database that does not exist.
func (d *Databases) Write(name string, value ledger.Value) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.values[name] != "" {
		d.values[name] = value
	}
}

// Read is what an application sees.
func (d *Databases) Read(name string) ledger.Value {
	d.mu.Lock()
	defer d.mu.Unlock()
	opens := func(g hardware.DatabaseGrant) bool {
		return g.Database == name && g.Role == name && g.Permission == "all"
	}
	switch {
	case d.instance.ID == "":
		return ledger.Removed
	case d.values[name] == "":
		return ledger.Gone
	case !slices.ContainsFunc(d.instance.Grants, opens):
		return ledger.Closed
	}
	return d.values[name]
}
