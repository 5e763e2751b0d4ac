package main

import (
	"testing"
	"time"
)

func TestCallsAreReadFromDebugLines(t *testing.T) {
	got, err := sampleOf(outcomeOf{output: `
bastide: debug: 2030-01-01T10:00:00.000Z scaleway GET http://api/servers?page=1 -> 200 request-id=1 (101ms)
bastide: debug: 2030-01-01T10:00:00.010Z scaleway GET http://api/volumes -> 200 request-id=2 (51ms)
nothing to do
bastide: debug: 2030-01-01T10:00:00.101Z kubernetes PATCH https://cluster/api/v1/a?dryRun=All -> 200 (1.201s)
`})
	if err != nil || got.calls["scaleway"] != 2 || got.calls["kubernetes"] != 1 || got.dryRuns != 1 || got.chain != 1300*time.Millisecond {
		t.Errorf("%v with %d dry runs in %s, %v", got.calls, got.dryRuns, got.chain, err)
	}
}
