package restore

import "testing"

func TestStoredDoubtsKeepTheirWording(t *testing.T) {
	for stored, now := range map[string]string{
		"its dumps were not tried": notTried,
		"its proof failed":         proofFailed,
		"it lacks the last writes of the pods on the control plane": lacksLastWrites,
	} {
		if now != stored {
			t.Errorf("the doubt is now %q, but records in users' buckets contain %q", now, stored)
		}
	}
}
