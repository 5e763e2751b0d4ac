package sim

import (
	"strings"
	"testing"
)

func TestAPodGetsAddressesAndNoKeys(t *testing.T) {
	a := Access{URL: "api", Elsewhere: "replica", AccessKey: "hidden", SecretKey: "hidden", ElsewhereSecret: "hidden", Project: "hidden"}
	got := strings.Join(a.podEnviron(), " ")
	if strings.Contains(got, "hidden") || !strings.Contains(got, "SCW_API_URL=api") || !strings.Contains(got, "BASTIDE_REPLICA_ENDPOINT=replica") {
		t.Error(got)
	}
}
