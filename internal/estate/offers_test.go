package estate

import (
	"strings"
	"testing"
)

func TestEndedAndUnknownOffersOnlyWarn(t *testing.T) {
	full := mustRead(t, "testdata/valid/full.yaml")
	for _, c := range []struct{ at, value, want string }{
		{"pools[1].type", "X64-60GB", "X64-60GB has reached its end of service"},
		{"pools[1].type", "BASIC9-X4C-8G", "BASIC9-X4C-8G is not an Instance type that bastide has seen"},
		{"controlPlane.type", "PLAY2-NANNO", "did you mean PLAY2-NANO?"},
		{"network.gateway.type", "VPC-GW-XS", "did you mean VPC-GW-S?"},
		{"api.loadBalancer", "LB-XS", "did you mean LB-S?"},
		{"services.postgres.engine", "PostgreSQL-18", "PostgreSQL-18 is not a current engine"},
		{"services.postgres.engine", "PostgreSQL-19", "scw rdb engine list"},
		{"services.postgres.engine", "PostgreSQL-13", "PostgreSQL-13 is not a current engine"},
		{"services.postgres.type", "DB-DEV-SS", "did you mean DB-DEV-S?"},
	} {
		e, err := Parse("x.yaml", mutate(t, full, c.at, c.value))
		if err != nil {
			t.Errorf("%s: %v", c.value, err)
		} else if got := e.Warnings().Error(); !strings.Contains(got, c.at+": ") || !strings.Contains(got, c.want) {
			t.Errorf("%s: the warnings lack %q:\n%s", c.value, c.want, got)
		}
	}
}

func TestOtherMinorVersionsStopOnlyCommandsThatConfigure(t *testing.T) {
	for at, value := range map[string]string{"talos.version": "v1.11.2", "kubernetes.version": "1.38.1"} {
		dir := copyFull(t)
		text := string(mustRead(t, dir+"/"+FileName))
		edit(t, dir, text, string(mutate(t, []byte(text), at, value)))
		for need, refused := range map[Need]bool{Everything: true, Running: false, Layout: false, Place: false} {
			if _, ignored, err := LoadFor(dir, need); (err != nil) != refused || (!refused && !strings.Contains(ignored.Error(), value)) {
				t.Errorf("%s, needing %d: %v, ignored %v", value, need, err, ignored)
			}
		}
	}
}
