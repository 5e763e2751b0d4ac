package reach

import (
	"strings"
	"testing"
)

func TestSameUUID(t *testing.T) {
	const id = "a7ab9055-5fe2-4009-afd0-7787399e6755"
	for uuid, same := range map[string]bool{
		id: true, strings.ToUpper(id): true, "5590aba7-e25f-0940-afd0-7787399e6755": true, // as older firmware writes it
		"a7ab9055-5fe2-4009-afd0-7787399e6756": false, "": false, "00000000-0000-0000-0000-000000000000": false,
	} {
		if SameUUID(uuid, id) != same {
			t.Errorf("%q is the server's ID: %t", uuid, !same)
		}
	}
	if SameUUID("", "") {
		t.Error("two machines without a UUID are the same")
	}
}
