package addons

import (
	"testing"

	"bastide/internal/plan"
)

func TestOnlyLeavingTheSocketsStopsServices(t *testing.T) {
	const id, path = "add-on/cilium", "data.bpf-lb-sock-hostns-only"
	for field, want := range map[plan.Field]int{
		{Path: path, To: `"true"`}:                  1,
		{Path: path, From: `"true"`}:                0,
		{Path: "data.debug", To: `"true"`}:          0,
		{Path: path, From: `"false"`, To: `"true"`}: 1,
	} {
		changed := plan.Observed{Step: id, Detail: plan.Lines{{Op: plan.ObjectChanged, Field: field}}}
		live := plan.Live{Steps: map[string]plan.Observed{id: changed}}
		noteServiceOutage(&live)
		if got := live.Steps[id].Losses; len(got) != want {
			t.Errorf("%+v: got %v, want %d", field, got, want)
		}
	}
}
