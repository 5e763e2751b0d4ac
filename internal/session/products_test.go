package session

import (
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
)

func TestEachPurposeNeedsItsProducts(t *testing.T) {
	plain := behindGateway("VPC-GW-S", 2)
	database := behindGateway("VPC-GW-S", 2)
	database.Services.Postgres = &estate.Postgres{}
	tenants := *database
	tenants.Tenants = &estate.Tenants{}
	databases := []scaleway.Product{scaleway.Databases}

	for i, c := range []struct {
		file    *estate.Estate
		request Request
		product scaleway.Product
		want    string
	}{
		{plain, Request{Purpose: ForChange}, scaleway.DNS, "needed"},
		{plain, Request{Purpose: ForRebuild}, scaleway.DNS, "optional"},
		{plain, Request{Purpose: ForRebuild}, scaleway.SecretManager, "optional"},
		{plain, Request{Purpose: ForAddresses}, scaleway.Gateways, "needed"},
		{plain, Request{Purpose: ForAddresses}, scaleway.SSHKeys, "optional"},
		{plain, Request{Purpose: ForAddresses}, scaleway.BlockStorage, "skipped"},
		{plain, Request{Purpose: ForStatus}, scaleway.BlockStorage, "optional"},
		{plain, Request{Purpose: ForChecks}, scaleway.BlockStorage, "needed"},
		{plain, Request{Purpose: ForChecks}, scaleway.ObjectStorage, "optional"},
		{plain, Request{Purpose: ForRestore}, scaleway.ObjectStorage, "needed"},
		{plain, Request{Purpose: ForRebuild}, scaleway.ObjectStorage, "needed"},
		{plain, Request{Purpose: ForStatus, Needs: databases}, scaleway.Databases, "optional"},
		{database, Request{Purpose: ForStatus, Needs: databases}, scaleway.Databases, "needed"},
		{database, Request{Purpose: ForRestore}, scaleway.Databases, "optional"},
		{database, Request{Purpose: ForRebuild}, scaleway.Databases, "needed"},
		{&tenants, Request{Purpose: ForRestore}, scaleway.Databases, "needed"},
		{&tenants, Request{Purpose: ForChecks}, scaleway.Databases, "optional"},
	} {
		got := "needed"
		switch scope := c.request.scope(c.file); {
		case slices.Contains(scope.Optional, c.product):
			got = "optional"
		case slices.Contains(scope.Skipped, c.product):
			got = "skipped"
		}

		if got != c.want {
			t.Errorf("row %d: %s is %s, want %s", i+1, c.product, got, c.want)
		}
	}
}
