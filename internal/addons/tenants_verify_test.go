//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"

	"bastide/internal/addons/profile"
	"bastide/internal/command/verify/policies"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// meteredFile has each field that brings a policy for tenants.
const meteredFile = `
dns: {zone: example.org}
edge: {hosts: [{name: metered.example.org, namespace: metered}]}
tenants:
  pools: [sandbox]
  quota: {cpu: 2, memory: 3Gi, ephemeralStorage: 6Gi, pods: 20, objectSize: 128Ki}
  defaultLimits: {cpu: 250m, memory: 256Mi, ephemeralStorage: 512Mi}
  namespaces: [{name: metered}]
  provisioners: [platform/api]
`

// verification has the tenant metered from the file, and the namespace scratch as verify creates one.
type verification struct {
	tenancy
	checker *policies.Checker
	objects []*kube.Object
}

// verifiesEachPolicy switches off each policy in turn. The checks of verify have to name it, and no other.
func (c tenancy) verifiesEachPolicy() {
	v := c.startVerification()
	if off := v.off(); len(off) > 0 {
		c.t.Fatalf("with all policies in force: %v", off)
	}
	v.reportsFullQuota()
	var gone *kube.Object
	switched := 0
	for _, o := range v.objects {
		want := reportedAs(o)
		if want == "" {
			continue
		}
		if gone != nil {
			v.restore(gone)
		}
		gone = o
		succeed(c.t, c.api.Remove(c.t.Context(), o))
		c.settle()
		off := v.off()
		named := slices.ContainsFunc(off, func(found policies.Off) bool { return found.Policy == want })
		others := slices.ContainsFunc(off, func(found policies.Off) bool {
			return found.Policy != want && !slices.Contains(policiesThatRead[o.GetKind()], found.Policy)
		})
		if !named || others {
			c.t.Errorf("without the %s %s, verify finds %v", o.GetKind(), o.GetName(), off)
		}
		switched++
	}
	c.t.Logf("%d objects", switched)
}

// policiesThatRead names, by kind, the policies that judge nothing without a tenant's object of that kind.
var policiesThatRead = map[string][]string{
	"LimitRange":    {tenant.LimitsPolicy},
	"ResourceQuota": {tenant.StoragePolicy, tenant.JobsPolicy, tenant.EndedPodsPolicy},
}

// reportedAs is the name under which verify misses an object. It is empty for what confines nobody.
func reportedAs(o *kube.Object) string {
	switch o.GetKind() {
	case "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding":
		return o.GetName()
	case "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding":
		return "the mutation " + o.GetName()
	case "CiliumClusterwideNetworkPolicy", "ResourceQuota", "LimitRange":
		return o.GetKind() + " " + o.GetName()
	}
	return ""
}

// startVerification applies the objects itself, because the edge's add-ons need charts.
func (c tenancy) startVerification() verification {
	pools, _, _ := strings.Cut(tenantsFile, "tenants: {")
	e := must(estate.Parse("estate.yaml", []byte(tenantsBase(c.t)+pools+meteredFile)))(c.t)
	e.Pools = append(e.Pools, estate.Pool{Name: "disks", Count: 1, Type: "EM-A116X-SSD",
		Metal: &estate.Metal{Volumes: []estate.LocalVolume{{Name: "data", Size: estate.GB}}}})
	v := verification{c, must(policies.New(c.api, e))(c.t), must(tenant.Objects(e, netip.AddrPort{}))(c.t)}
	for _, addOn := range []string{estate.EdgeName, estate.LocalVolumesName} {
		for _, o := range must(profile.Objects(e, addOn, profile.Facts{}))(c.t) {
			if reportedAs(o) != "" && o.GetNamespace() == "" {
				v.objects = append(v.objects, o)
			}
		}
	}
	for _, o := range v.objects {
		v.restore(o)
	}
	c.create("/api/v1/namespaces", "{metadata: {name: scratch, labels: {bastide/tenant: verify}}}")
	var counting errgroup.Group // Equip waits for the controller of quotas, which does not run here
	counting.Go(func() error { return v.checker.Equip(c.t.Context(), "scratch") })
	const uri = "/api/v1/namespaces/scratch/resourcequotas/" + tenant.OwnName
	var quota core.ResourceQuota
	c.until(func() bool { return c.api.Get(c.t.Context(), uri, &quota) == nil })
	succeed(c.t, c.api.PatchAs(c.t.Context(), "controller", uri+"/status",
		map[string]core.ResourceQuotaStatus{"status": {Hard: quota.Spec.Hard}}))
	succeed(c.t, counting.Wait())
	succeed(c.t, v.checker.Prepare(c.t.Context(), "scratch"))
	c.settle()
	return v
}

func (v verification) restore(o *kube.Object) {
	must(v.api.Apply(v.t.Context(), o, kube.Applying{Force: true}))(v.t)
	if o.GetKind() == "ResourceQuota" {
		v.countQuota(false)
	}
}

// countQuota plays the controller of quotas, and waits until admission has seen its count.
func (v verification) countQuota(full bool) {
	const uri = "/api/v1/namespaces/metered/resourcequotas/bastide-tenant"
	var quota core.ResourceQuota
	succeed(v.t, v.api.Get(v.t.Context(), uri, &quota))
	status := core.ResourceQuotaStatus{Hard: quota.Spec.Hard, Used: quota.Spec.Hard.DeepCopy()}
	for name, amount := range status.Used {
		if !full {
			amount.Set(0)
		}
		status.Used[name] = amount
	}
	succeed(v.t, v.api.Patch(v.t.Context(), uri+"/status", map[string]core.ResourceQuotaStatus{"status": status}))
	v.until(func() bool {
		answer, admitted := v.send("", http.MethodPost, inNamespace("metered", servicesURI)+dry, serviceWith(""))
		return (admitted && !full) || (full && strings.Contains(answer, "exceeded quota"))
	})
}

// off is what all checks find in both namespaces.
func (v verification) off() (out []policies.Off) {
	ctx := v.t.Context()
	for _, namespace := range []string{"metered", "scratch"} {
		reports := []policies.Report{v.checker.Admission(ctx, namespace), v.checker.Network(ctx, namespace), v.checker.Quota(ctx, namespace)}
		for _, report := range reports {
			if report.Unknown != nil && !strings.Contains(report.Unknown.Error(), noParameter) { // the gate has closed
				v.t.Errorf("in %s: %v", namespace, report.Unknown)
			}
			out = append(out, report.Off...)
		}
	}
	// Only the edge's policy is looked up. For all others, an attempt has to get through.
	for _, found := range out {
		lookedUp := found.Evidence == "does not exist" || found.Evidence == "has no binding"
		if lookedUp && strings.HasPrefix(found.Policy, "bastide-") && found.Policy != "bastide-edge" {
			v.t.Errorf("no attempt shows that %s is off", found.Policy)
		}
	}
	return out
}

func (v verification) reportsFullQuota() {
	v.countQuota(true)
	report := v.checker.Admission(v.t.Context(), "metered")
	v.says(fmt.Sprint(report.Unknown), "the quota of metered has no room")
	if len(report.Off) > 0 || !slices.Contains(report.InForce, tenant.PodPolicy) {
		v.t.Errorf("with a full quota: %+v", report)
	}
	v.countQuota(false)
}
