package compat

import (
	"encoding/json"
	"reflect"
	"testing"

	"bastide/internal/command/maintain/repair"
)

// Since the third release, the record of a node has the times of its last reboots, which show that it is flapping.
// Since the eighth, it has failed reboots and releases.
func TestStoredRebootsAreRemembered(t *testing.T) {
	forEach(t, withRepairs, func(t *testing.T, r release) {
		var configMap struct{ Data map[string]string }
		check(t, json.Unmarshal(read(t, r.stored+"repairs.json"), &configMap))
		got := offers{}
		for node, text := range configMap.Data {
			var record repair.Record
			check(t, json.Unmarshal([]byte(text), &record))
			got.leaves(node, reflect.ValueOf(record))
		}
		got.includes(t, r, "repairs")
	})
}
