package estate

import (
	"slices"
	"strconv"
)

const podField = "maintenance.inCluster"

// Unmet returns what a file lacks for a safeguard that it gets by default. Only plan and up refuse such a file, so that
// a default never keeps anybody from looking at an estate, or from repairing it.
func (e *Estate) Unmet() Problems {
	return slices.Concat(e.unmet[BackupName], e.unmet[MaintainName]).inFileOrder()
}

// UnmetFor is Unmet for the add-on backup or maintain. It returns the first problem, or nil.
func (e *Estate) UnmetFor(addOn string) error {
	if len(e.unmet[addOn]) == 0 {
		return nil
	}
	return e.unmet[addOn][0].refusal()
}

// optOuts say how a file does without each of the two add-ons.
var optOuts = map[string]string{
	BackupName:   "write `backup: {enabled: false}` for no backups",
	MaintainName: "write `inCluster: false` under maintenance, and run `bastide maintain` elsewhere",
}

// deferProblems runs checks for one of the built-in add-ons, and sets their problems aside, so that the file loads.
func deferProblems(s *source, e *Estate, addOn string, check func()) {
	before := len(s.problems)
	check()
	for _, p := range s.problems[before:] {
		if e.unmet == nil {
			e.unmet = map[string]Problems{}
		}
		if optOut := optOuts[addOn]; optOut != "" {
			p.Hint += "; or " + optOut
		}
		e.unmet[addOn] = append(e.unmet[addOn], p)
	}
	s.problems = s.problems[:before]
}

// validateTakenNames finds the user's add-ons that have the name of a default one, which is then left out.
func validateTakenNames(s *source, e *Estate) {
	for name, field := range map[string]string{BackupName: "backup", MaintainName: podField} {
		if path := ownAddOnField(e, name); path != "" && !writes(s, field) {
			deferProblems(s, e, name, func() {
				s.refuse(path+".name", strconv.Quote(name)+" is also the name of an add-on that is on by default",
					"an add-on is found by its name", "choose another name")
			})
		}
	}
}

// keepAPIAccessNarrow leaves a default add-on out if a patch gives pods access to the Talos API. Talos grants each
// listed role to each listed namespace, so the patch's namespaces would get the add-on's role.
func keepAPIAccessNarrow(s *source, e *Estate) {
	if !e.patchesPool(ControlPlanePool, e.patched.apiAccess) {
		return
	}

	leaveOut := func(addOn, role, accept string) {
		deferProblems(s, e, addOn, func() {
			const path = "talos.patches"
			s.refuseAt(s.placeOf(path), path, e.patched.apiAccess[0]+" sets the access of pods to the Talos API",
				"with the add-on "+addOn+", its namespaces also get the role "+role+", and kube-system gets its roles",
				"to accept that, write "+accept)
		})
	}
	if e.Backup != nil && !writes(s, "backup") {
		e.Backup = nil
		leaveOut(BackupName, "os:etcd:backup", "`backup: {enabled: true}`")
	}
	if e.Maintenance.InCluster && !writes(s, podField) {
		e.Maintenance.InCluster = false
		leaveOut(MaintainName, "os:operator", "`inCluster: true` under maintenance")
	}
}

func hasOwnAddOn(e *Estate, name string) bool { return ownAddOnField(e, name) != "" }

// ownAddOnField returns the path of the user's manifests or chart with a name, or "".
func ownAddOnField(e *Estate, name string) string {
	if i := slices.IndexFunc(e.Addons.Manifests, func(m Manifests) bool { return m.Name == name }); i >= 0 {
		return indexed("addons.manifests", i)
	}
	if i := slices.IndexFunc(e.Addons.Charts, func(c Chart) bool { return c.Name == name }); i >= 0 {
		return indexed("addons.charts", i)
	}
	return ""
}
