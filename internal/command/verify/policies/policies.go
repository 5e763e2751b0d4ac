// Package policies finds out whether the policies for tenants are in force. It needs no running pod: it sends dry runs,
// and reads objects.
package policies

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// Report is what one check has found in a tenant's namespace.
type Report struct {
	InForce []string // names of policies
	Off     []Off
	Unknown error // why some are in neither list
}

// Off is a policy that is not in force.
type Off struct{ Policy, Evidence string }

// Checker compares a cluster with the policies of a file.
type Checker struct {
	api    *kube.Client
	estate *estate.Estate
	wanted []*kube.Object
}

// New makes a checker for a file with tenants.
func New(api *kube.Client, e *estate.Estate) (*Checker, error) {
	wanted, err := tenant.Objects(e, netip.AddrPortFrom(profile.Nobody, 5432)) // no check reads the rules with the address
	return &Checker{api, e, wanted}, err
}

// objects are the file's objects of a kind in a namespace, or those of the whole cluster for an empty one.
func (c *Checker) objects(kind, namespace string) []*kube.Object {
	return slices.DeleteFunc(slices.Clone(c.wanted), func(o *kube.Object) bool {
		return o.GetKind() != kind || o.GetNamespace() != namespace
	})
}

// guest is the user that verify impersonates for policies that make an exception for admins. It has rights only in a
// scratch namespace.
const guest = "bastide-verify:guest"

// admissionDelay is how long admission may take to see a new object.
const admissionDelay = 10 * time.Second

// Prepare readies a scratch namespace for Admission. It has the label of tenants, is not in the file, and will be
// deleted.
func (c *Checker) Prepare(ctx context.Context, namespace string) error {
	if err := c.createScratch(ctx, kube.ResourceQuotas.In(namespace), scratchQuota()); err != nil {
		return fmt.Errorf("the quota of %s was not created: %s", namespace, kube.Why(err))
	}
	binding := guestBinding(guestBindingName, "cluster-admin")
	if err := c.api.Post(ctx, rolebindingsURI(namespace)+"?fieldManager="+kube.Manager, binding); err != nil {
		return fmt.Errorf("the user %s got no rights in %s: %s", guest, namespace, kube.Why(err))
	}
	harmless := kube.Trial{
		URI: kube.ConfigMaps.In(namespace).Path(), Object: core.ConfigMap{ObjectMeta: trialMeta()}, User: guest,
	}
	end := time.Now().Add(admissionDelay)
	for {
		_, err := c.api.Try(ctx, harmless, nil)
		if err == nil {
			return nil
		}
		if !apierrors.IsForbidden(err) || time.Now().After(end) {
			return fmt.Errorf("the user %s cannot work in %s: %s", guest, namespace, kube.Why(err))
		}
		time.Sleep(100 * time.Millisecond)
	}
}

const guestBindingName = "bastide-verify-guest"

func guestBinding(name, role string) rbac.RoleBinding {
	return rbac.RoleBinding{
		ObjectMeta: meta.ObjectMeta{Name: name},
		RoleRef:    rbac.RoleRef{APIGroup: rbac.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbac.Subject{{APIGroup: rbac.GroupName, Kind: rbac.UserKind, Name: guest}},
	}
}

// Admission tries each admission policy by itself. A policy is in force only if the API server names it in the answer
// to each of its attempts. A namespace that the file does not list has to be prepared.
func (c *Checker) Admission(ctx context.Context, namespace string) Report {
	var report Report
	err := c.api.Get(ctx, kube.Namespaces.Named(namespace), nil)
	if apierrors.IsNotFound(err) {
		return Report{Off: []Off{{"Namespace " + namespace, absent}}}
	}
	if err != nil {
		return Report{Unknown: err}
	}
	for _, p := range all {
		if c.applies(p, namespace) {
			evidence, err := c.try(ctx, p, namespace)
			report.add(p.name, evidence, err)
		}
	}
	if tenant.Mutates(c.estate) {
		evidence, err := c.tryMutation(ctx, namespace)
		report.add(Mutation, evidence, err)
	}
	if t := c.estate.Tenants; tenant.Mutates(c.estate) && t.Quota != nil && !slices.Contains(t.Names(), namespace) {
		evidence, err := c.tryQuotaMutation(ctx, namespace)
		report.add(QuotaMutation, evidence, err)
	}
	return report
}

// add notes a policy. Without evidence against it or an error, it is in force.
func (r *Report) add(policy, evidence string, err error) {
	switch {
	case evidence != "":
		r.Off = append(r.Off, Off{policy, evidence})
	case err == nil:
		r.InForce = append(r.InForce, policy)
	case r.Unknown == nil:
		r.Unknown = fmt.Errorf("%s: %w", policy, err)
	}
}

func (c *Checker) applies(p policy, namespace string) bool {
	listed := slices.Contains(c.estate.Tenants.Names(), namespace)
	if (p.scratch && listed) || (p.needs != "" && len(c.objects(p.needs, namespace)) == 0) {
		return false
	}
	if p.sized {
		return c.estate.Tenants.ObjectSize(namespace) > 0
	}
	if p.wanted != nil {
		return p.wanted(c.estate)
	}
	return slices.ContainsFunc(c.objects("ValidatingAdmissionPolicy", ""), func(o *kube.Object) bool {
		return o.GetName() == p.name
	})
}

// try returns what shows that a policy is off, or why nothing shows that it is in force.
func (c *Checker) try(ctx context.Context, p policy, namespace string) (evidence string, unknown error) {
	if p.attempts == nil {
		return c.missing(ctx, p.name)
	}
	var admitted []string
	for _, a := range p.attempts(target{c.estate, namespace}) {
		warnings, err := c.api.Try(ctx, a.trial, nil)
		switch {
		case p.warns && namesPolicy(strings.Join(warnings, "\n"), p.name):
		case !p.warns && err != nil && namesPolicy(kube.Why(err), p.name):
		case passedPolicies(err):
			admitted = append(admitted, a.what)
		default:
			unknown = fmt.Errorf("something else stopped %s: %s", a.what, kube.Why(err))
		}
	}
	switch {
	case len(admitted) > 0 && p.warns:
		return "does not warn of " + strings.Join(admitted, ", "), nil
	case len(admitted) > 0:
		return "admits " + strings.Join(admitted, ", "), nil
	case unknown != nil:
		evidence, err := c.missing(ctx, p.name)
		return evidence, errors.Join(unknown, err)
	}
	return "", nil
}

// namesPolicy says whether the API server gives a policy as the author of a refusal or a warning.
func namesPolicy(answer, policy string) bool {
	return strings.Contains(answer, "ValidatingAdmissionPolicy '"+policy+"'")
}

// passedPolicies says whether a request got past all policies. Quotas are asked after them, and so is the storage,
// which lacks the pod of a binding or an eviction.
func passedPolicies(err error) bool {
	return err == nil || missesPod(err) || apierrors.IsAlreadyExists(err) || StoppedByQuota(err)
}

func missesPod(err error) bool {
	status := kube.Answer(err)
	return apierrors.IsNotFound(err) && status.Details != nil && status.Details.Kind == "pods"
}

// StoppedByQuota says whether a ResourceQuota has refused a request.
func StoppedByQuota(err error) bool {
	if !apierrors.IsForbidden(err) {
		return false
	}
	return slices.ContainsFunc([]string{"exceeded quota: ", "failed quota: ", "status unknown for quota: "},
		func(words string) bool {
			return strings.Contains(kube.Why(err), words)
		})
}

// missing says if a validating policy or its binding does not exist.
func (c *Checker) missing(ctx context.Context, policy string) (evidence string, _ error) {
	err := c.api.Get(ctx, kube.ValidatingAdmissionPolicies.Named(policy), nil)
	if apierrors.IsNotFound(err) {
		return absent, nil
	}
	if err != nil {
		return "", err
	}
	err = c.api.Get(ctx, kube.ValidatingAdmissionPolicyBindings.Named(policy), nil)
	if apierrors.IsNotFound(err) {
		return "has no binding", nil
	}
	return "", err
}

// Mutation is how reports call the mutating policy, which has the name of a validating one.
const Mutation = "the mutation " + tenant.PodPolicy

// tryMutation sends a pod that names no sandbox. Without the mutation it is refused, or admitted as it is.
func (c *Checker) tryMutation(ctx context.Context, namespace string) (evidence string, _ error) {
	const off = "does not put a pod into the sandbox"
	t := target{c.estate, namespace}
	var stored core.Pod
	_, err := c.api.Try(ctx, t.pod(func(spec *core.PodSpec) {
		spec.RuntimeClassName = nil
		spec.NodeSelector = nil
		spec.Tolerations = nil
	}), &stored)
	if err == nil {
		if tenant.Outside(stored) != "" {
			return off, nil
		}
		return "", nil
	}
	if StoppedByQuota(err) {
		return "", FullQuota(namespace, err)
	}
	_, placed := c.api.Try(ctx, t.pod(func(*core.PodSpec) {}), nil)
	if namesPolicy(kube.Why(err), tenant.PodPolicy) && passedPolicies(placed) {
		return off, nil
	}
	return "", fmt.Errorf("the tenant gets no harmless pod: %s", kube.Why(err))
}

// FullQuota explains why a tenant's quota has refused a pod of verify.
func FullQuota(namespace string, refusal error) error {
	return fmt.Errorf(
		"the quota of %s has no room for a small pod; raise it in tenants.namespaces, or end one of the tenant's pods (%s)",
		namespace, kube.Why(refusal))
}
