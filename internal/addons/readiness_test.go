package addons

import "testing"

func TestNobodyWaitsForASuspendedJob(t *testing.T) {
	for suspend, waits := range map[string]bool{"true": false, "false": true} {
		job := decodeOne(t, "{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {suspend: "+suspend+"}}")
		if got := lacks(job); (got != "") != waits {
			t.Errorf("with suspend: %s, it lacks %q", suspend, got)
		}
	}
}
