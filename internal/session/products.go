package session

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// Purpose decides which of Scaleway's products a survey needs.
type Purpose int

// The purposes of a survey.
const (
	ForChange    Purpose = iota // all products, because the run may delete what an earlier file has left there
	ForAddresses                // only the way to the nodes; a zone that does not answer may be left out too
	ForStatus                   // the nodes and their network
	ForChecks                   // also their disks and load balancers
	ForRestore                  // also the bucket, and what the built-in add-ons are rendered from
	ForRebuild                  // also all else that the file asks for
)

// scope returns the products that a survey of a file can do without.
func (r Request) scope(e *estate.Estate) (s scaleway.Scope) {
	for _, p := range scaleway.AllProducts() {
		requested := slices.Contains(r.Needs, p) && p.UsedBy(e)
		if r.Purpose.needs(e, p) || requested {
			continue
		}

		if r.Purpose == ForAddresses && p != scaleway.SSHKeys { // the SSH keys explain a door that does not open
			s.Skipped = append(s.Skipped, p)
		} else {
			s.Optional = append(s.Optional, p)
		}
	}
	return s
}

func (purpose Purpose) restores() bool { return purpose == ForRestore || purpose == ForRebuild }

// needs reports whether a survey for this purpose cannot do without a product.
func (purpose Purpose) needs(e *estate.Estate, p scaleway.Product) bool {
	if purpose == ForChange {
		return true
	}
	if purpose == ForRebuild && p.UsedBy(e) {
		return true
	}

	restores := purpose.restores()
	switch p {
	case scaleway.DNS, scaleway.Registries, scaleway.SSHKeys:
		return false
	case scaleway.ObjectStorage:
		return restores
	case scaleway.SecretManager: // a restore in place can keep the API keys of its etcd snapshot
		return purpose == ForRebuild && needsKeys(e)
	case scaleway.Databases: // the tenants' rules contain its address, and must not keep the etcd snapshot's rights
		return restores && p.UsedBy(e) && e.Tenants != nil
	case scaleway.BlockStorage, scaleway.LoadBalancers:
		return purpose != ForAddresses && purpose != ForStatus && p.UsedBy(e)
	default:
		return p.UsedBy(e)
	}
}

// needsKeys reports whether an add-on that applications may need has a key in Secret Manager.
func needsKeys(e *estate.Estate) bool {
	for addOn := range e.KeySecrets() {
		if !estate.IsSafeguard(addOn) {
			return true
		}
	}
	return false
}

// LeftOut returns why a step is unknown, if the reason is a product or an add-on that the survey did without.
func (v *Survey) LeftOut(step blueprint.Step) error {
	if err := v.AddOns.LeftOut(step.Name); err != nil && step.Kind == blueprint.KindAddOn {
		return err
	}
	if v.Inventory == nil {
		return nil
	}

	unread := v.Inventory.LeftOut
	switch {
	case blueprint.IsMaintainPod(step) && v.Estate.PushesPodImage():
		return unread[scaleway.Registries]
	case step.ID == blueprint.ID(blueprint.KindAddOn, estate.TenantsName) && scaleway.Databases.UsedBy(v.Estate):
		return unread[scaleway.Databases]
	default:
		return unread.OfKind(step.Kind)
	}
}

// leaveOutAddOns marks add-ons as unknown if they were rendered without the facts of a product.
func (v *Survey) leaveOutAddOns() {
	for _, step := range v.Graph.Steps {
		if err := v.LeftOut(step); err != nil {
			delete(v.Live.Steps, step.ID)
			v.Live.Unreachable[step.ID] = err.Error()
		}
	}
}

// warnOfUnreadProducts warns once per run of each product that it continues without. Checks report that in their result
// instead.
func (s *Session) warnOfUnreadProducts(inv *scaleway.Inventory, purpose Purpose) {
	checks := purpose == ForStatus || purpose == ForChecks
	for _, p := range inv.LeftOut.Failed() {
		if _, said := s.warned.LoadOrStore(p, true); !said && !checks {
			why, _ := outcome.Explain(inv.LeftOut[p])
			s.Notice("going on without " + p.Title() + ": " + why)
		}
	}
}
