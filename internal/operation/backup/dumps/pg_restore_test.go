package dumps

import "testing"

func TestAClientThatIsTooNewIsRefused(t *testing.T) {
	for versions, works := range map[[2]string]bool{
		{"16.4", "15.8"}: true, {"17.2", "16.4"}: false, {"18beta1", "17.2"}: true,
	} {
		err := checkClient("pg_restore (PostgreSQL) "+versions[0]+"\n", ";     Dumped from database version: "+versions[1]+"\n")
		if (err == nil) != works {
			t.Errorf("%s: %v", versions, err)
		}
	}
}
