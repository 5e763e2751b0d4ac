package identity

import (
	"fmt"
	"strings"
	"testing"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
)

func policyWith(sets string, rule iam.Rule) ruledPolicy {
	rule.PermissionSetNames = new(strings.Fields(sets))
	return ruledPolicy{&iam.Policy{ApplicationID: new("app")}, []*iam.Rule{&rule}}
}

func TestWhatADenyRuleTakesAway(t *testing.T) {
	deny := iam.Rule{Deny: true}
	for _, c := range []struct {
		granted, denied string
		rule            iam.Rule
		managed         bool
		want            string
	}{
		{"", "InstancesFullAccess", deny, false, "{[] [InstancesFullAccess]}"},
		{"InstancesReadOnly IPAMReadOnly", "InstancesFullAccess", deny, false, "{[IPAMReadOnly] [InstancesFullAccess]}"},
		{"InstancesFullAccess", "InstancesServerDelete", deny, false, "{[InstancesFullAccess] [InstancesServerDelete]}"},
		{"VPCReadOnly VPCGatewayReadOnly", "VPCFullAccess", deny, false, "{[VPCGatewayReadOnly] [VPCFullAccess]}"},
		{"VPCGatewayReadOnly", AllProducts, deny, false, "{[] [AllProductsFullAccess]}"},
		{"IPAMReadOnly", AllProducts, iam.Rule{Deny: true, ProjectIDs: &[]string{"other"}}, false, "{[IPAMReadOnly] []}"},
		{"IPAMReadOnly", AllProducts, iam.Rule{Deny: true, Condition: "request.ip == '192.0.2.1'"}, false, "{[IPAMReadOnly] []}"},
		{AllProducts, "InstancesFullAccess", deny, true, "{[AllProductsFullAccess] []}"},
	} {
		grant := policyWith(c.granted, iam.Rule{})
		grant.Managed = c.managed
		if got := fmt.Sprint(rightsIn("project", []ruledPolicy{grant, policyWith(c.denied, c.rule)})); got != c.want {
			t.Errorf("%+v gives %s", c, got)
		}
	}
}

// Otherwise a guard on the key for backups would admit it to the whole bucket.
func TestAPrincipalDoesNotGetWhatItIsDenied(t *testing.T) {
	all := directory{}.principals([]ruledPolicy{policyWith("ObjectStorageObjectsWrite", iam.Rule{}),
		policyWith("ObjectStorageObjectsDelete", iam.Rule{Deny: true})}, "project", Principal{ID: "app", Application: true})
	if got := fmt.Sprint(all[0].Grants); got != "[ObjectStorageObjectsWrite]" {
		t.Error(got)
	}
}
