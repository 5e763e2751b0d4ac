package policies

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
)

// everything has each field that brings a policy for tenants.
const everything = `
apiVersion: bastide/v1
kind: Estate
name: small
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.14.1}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 1, type: PLAY2-NANO}
pools:
  - {name: web, count: 1, type: PLAY2-MICRO}
  - {name: sandbox, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor], taints: [{key: dedicated, value: tenants, effect: NoSchedule}]}
dns: {zone: example.org}
edge: {hosts: [{name: acme.example.org, namespace: acme}]}
tenants:
  pools: [sandbox]
  provisioners: [platform/api]
  quota: {cpu: 2, memory: 3Gi, ephemeralStorage: 6Gi, pods: 20, objectSize: 128Ki}
  defaultLimits: {cpu: 250m, memory: 256Mi, ephemeralStorage: 512Mi}
  namespaces: [{name: acme, groups: [acme-devs]}]
`

func TestEachPolicyIsChecked(t *testing.T) {
	e, err := estate.Parse("estate.yaml", []byte(everything))
	if err != nil {
		t.Fatal(err)
	}
	c, err := New(nil, e)
	if err != nil {
		t.Fatal(err)
	}
	objects := c.wanted
	for _, addOn := range []string{estate.EdgeName, estate.LocalVolumesName} {
		more, err := profile.Objects(e, addOn, profile.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		objects = append(objects, more...)
	}
	var checked []string
	for _, name := range []string{Mutation, QuotaMutation} {
		checked = append(checked, strings.Replace(name, "the mutation", "MutatingAdmissionPolicy", 1))
	}
	for _, p := range all {
		checked = append(checked, "ValidatingAdmissionPolicy "+p.name)
	}
	for _, o := range objects {
		name := o.GetKind() + " " + o.GetName()
		if strings.HasSuffix(o.GetKind(), "AdmissionPolicy") && !slices.Contains(checked, name) {
			t.Errorf("verify would not notice that the %s is off; add an attempt to attempts.go", name)
		}
	}
}
