package postgres

import (
	"errors"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

var (
	inside = netip.MustParseAddr("172.16.0.9")
	caller = netip.MustParseAddr("172.16.0.2")
	// small has no certificate, without which an engine does not start.
	small = hardware.Database{ID: "d", Databases: []string{"rdb"}, Endpoints: []hardware.DatabaseEndpoint{{NetworkID: "n", Address: inside, Port: 5432}}}
)

// Without programs a database has an address at which nothing listens.
func TestWithoutPostgreSQL(t *testing.T) {
	f := fabric.New()
	s := New(Options{Fabric: f})
	defer s.Close()
	s.Apply(small)
	if _, err := f.Dial(t.Context(), "n", caller, inside, 5432); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dialling: %v", err)
	}
}

func TestNamesAreQuoted(t *testing.T) {
	odd := hardware.DatabaseRole{Name: `a"; DROP ROLE x; --`, Verifier: "it's"}
	if got := roleStatement(odd, false); got != `CREATE ROLE "a""; DROP ROLE x; --" LOGIN NOCREATEDB NOCREATEROLE PASSWORD 'it''s';`+"\n" {
		t.Errorf("%s", got)
	}
	for _, p := range []string{"all", "readwrite", "readonly", "none"} {
		for line := range strings.Lines(grantStatements(hardware.DatabaseGrant{Database: `d"`, Role: `r"`, Permission: p})) {
			if !strings.HasSuffix(line, `"r""";`+"\n") {
				t.Errorf("%s: %s", p, line)
			}
		}
	}
}
