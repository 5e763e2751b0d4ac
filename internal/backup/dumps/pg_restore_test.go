package dumps

import "testing"

func TestAClientThatIsTooNewIsRefused(t *testing.T) {
	for versions, works := range map[[3]string]bool{ // of the client, the dump and the engine
		{"16.4", "15.8", "15"}: true, {"17.2", "16.4", "16"}: false, {"18beta1", "17.2", "17"}: true, {"17.2", "16.4", "17"}: true,
	} {
		err := checkClient("pg_restore (PostgreSQL) "+versions[0]+"\n", ";     Dumped from database version: "+versions[1]+"\n",
			"PostgreSQL-"+versions[2])
		if (err == nil) != works {
			t.Errorf("%s: %v", versions, err)
		}
	}
}
