package identity

import (
	"slices"
	"strings"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
)

// Grants are the permission sets that an API key has in the estate's project.
type Grants []string

// AllProducts is the permission set that allows every change of every product.
const AllProducts = "AllProductsFullAccess"

// Rights are what the rules of a user or an application amount to in the estate's project.
type Rights struct {
	Grants Grants   // without the sets that a rule denies as a whole
	Denied []string // these can still take away a part of a wider grant
}

// Denies says whether a rule takes all of a permission set away.
func (r Rights) Denies(set string) bool { return anyIncludes(r.Denied, set) }

// ruledPolicy is a policy with its rules.
type ruledPolicy struct {
	*iam.Policy
	rules []*iam.Rule
}

// rightsIn follows Scaleway's order: a denial beats a grant, except one of a policy that Scaleway manages. A denial
// with a condition may not apply, so it counts for nothing.
func rightsIn(project string, policies []ruledPolicy) Rights {
	var granted, managed, denied []string
	for _, p := range policies {
		for _, r := range p.rules {
			sets := orZero(r.PermissionSetNames)
			switch projects := orZero(r.ProjectIDs); {
			case len(projects) > 0 && !slices.Contains(projects, project), r.Deny && r.Condition != "":
			case r.Deny:
				denied = append(denied, sets...)
			case p.Managed:
				managed = append(managed, sets...)
			default:
				granted = append(granted, sets...)
			}
		}
	}
	granted = slices.DeleteFunc(granted, func(set string) bool { return anyIncludes(denied, set) })
	denied = slices.DeleteFunc(denied, func(set string) bool { return anyIncludes(managed, set) })
	return Rights{Grants: append(granted, managed...), Denied: denied}
}

// anyIncludes says whether one of the wider sets has all the rights of a product's set. Only names tell that.
func anyIncludes(wider []string, set string) bool {
	return slices.ContainsFunc(wider, func(w string) bool {
		product, full := strings.CutSuffix(w, "FullAccess")
		if product == "VPC" && strings.HasPrefix(set, "VPCGateway") { // another product
			return false
		}
		return w == set || w == AllProducts || (full && strings.HasPrefix(set, product))
	})
}
