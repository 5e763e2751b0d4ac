package node

import "testing"

func TestProgramsOfADrillStayInTheRegion(t *testing.T) {
	o := Options{Sealed: true, Cloud: "http://127.0.0.1:1", Objects: func() string { return "http://127.0.0.1:2" }}
	for address, want := range map[string]bool{"127.0.0.1:1": true, "127.0.0.1:2": true, "127.0.0.1:3": false, "api.invalid:443": false} {
		if o.programsMayDial(address) != want {
			t.Errorf("%s: want %t", address, want)
		}
	}
}
