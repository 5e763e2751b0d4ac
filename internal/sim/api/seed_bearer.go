package api

// seedBearer is the ID of the application, and of its policy, that has the keys which a seed limits to some
// permission sets. An owner's key would have all rights.
const seedBearer = "5eed5eed-5eed-45ee-85ee-5eed5eed5eed"

// showRights replaces the application and the policy of the seed, so that a client can read from IAM which permission
// sets its key has.
func (w *world) showRights() {
	remove(w, w.Policies, seedBearer)
	remove(w, w.Applications, seedBearer)
	if w.Rights.PermissionSets == nil {
		return
	}
	r := newRecord("", "seed", nil)
	r.ID = seedBearer
	p := &policy{record: r, Application: seedBearer}
	for _, set := range w.Rights.PermissionSets {
		rule := policyRule{ID: newID(), Sets: []string{set}}
		if len(w.Projects.Order) > 0 {
			rule.Organization = w.organization(w.Projects.Order[0])
		}
		p.Rules = append(p.Rules, rule)
	}
	add(w, w.Applications, &application{record: r})
	add(w, w.Policies, p)
}
