package team

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// credentials adds a step for each person who is no admin, and finds the files of those who left.
func (t *Layer) credentials() (err error) {
	if t.issued, err = t.User.Vault().People().List(); err != nil {
		return err
	}
	if members := t.Estate.Members(); len(members) > 0 {
		for _, p := range members {
			t.compare(p)
		}
		t.remindOfRotation(members)
	}
	for _, name := range slices.Sorted(maps.Keys(t.issued)) {
		i := slices.IndexFunc(t.Estate.People, func(p estate.Person) bool { return p.Name == name })
		if i >= 0 && !t.Estate.People[i].Admin() {
			continue
		}
		id := blueprint.ID(blueprint.KindCredentials, name)
		have := t.issued[name]
		if i < 0 { // otherwise the person is an admin now
			t.afterwards[id] = slices.Concat(t.foreignKey(name, have), t.unseenKey(name), t.fromGroups(name, have),
				t.openWatches(name, have), t.openDoor(name, have.SSHKey != vault.ShortDigest("")), t.stillValid(name, have))
		}
		if t.temporary() {
			t.leaveOldFile(name, t.afterwards[id])
			continue
		}
		t.seen[id] = plan.Observed{Step: id, Settled: true, Spec: specOf(have), Detail: plan.Notes(t.afterwards[id]...)}
	}
	return nil
}

// compare adds the step of one person's credentials to the graph, and observes their present file.
func (t *Layer) compare(p estate.Person) {
	access, whole := t.access(*t.live, p.ReadsTalos())
	have, there := t.issued[p.Name]
	want := vault.IssuedFor(p, access)
	if all, _ := t.access(*t.live, true); have.Addresses == vault.IssuedFor(p, all).Addresses {
		want.Addresses = have.Addresses // version 0.8.0 and earlier listed the workers for everybody
	}
	want.HostKey = cmp.Or(want.HostKey, have.HostKey)
	want.Authorities = have.Authorities
	want.Expires = have.Expires
	until := t.now.Add(vault.CredentialsLifetime)
	if t.bundle != nil {
		want.Authorities = t.bundle.Issuer()
		until = t.bundle.IssuesUntil(t.now)
	}
	spec := specOf(want)
	ends := t.renews(have.Expires, until)
	if ends {
		spec.Valid = "for 90 days"
	}
	if !whole {
		spec.Addresses, spec.Unknown = "", "Scaleway assigns them"
	}
	if t.temporary() {
		t.leaveCredentials(p.Name, have, want, spec)
		return
	}
	err := (vault.File{Recipients: []string{p.AgeKey}}).CanEncrypt()
	if err != nil && t.bundle != nil && spec != specOf(have) {
		t.pending(p.Name + " gets no new credentials; " + vault.SealAdvice(err))
		if !there {
			return
		}
		spec = specOf(have)
	}
	needs := []string{blueprint.ID(blueprint.KindKubernetesNodes, t.Estate.Name)}
	if t.Estate.Kubernetes.PublicAPI != nil {
		needs = append(needs, blueprint.PublicAPIAddress(t.Estate))
	}
	id := t.graph.AddFile(p.Name, spec, needs...)
	t.grantRole(id, p.Name, have, want)
	if !there {
		return
	}
	o := plan.Observed{Step: id, Status: "issued", Settled: true, Spec: specOf(have)}
	if ends {
		o.Why = "they expire on " + day(have.Expires)
	}
	switch {
	case have.Talos && !want.Talos:
		t.afterwards[id] = lossOfTalos(p.Name, have)
	case have.AgeKey != want.AgeKey:
		t.afterwards[id] = t.stillValid("the earlier file of "+p.Name, have)
	}
	o.Detail = plan.Notes(t.afterwards[id]...)
	if ends && have.AgeKey == want.AgeKey && have.Authorities == want.Authorities {
		t.afterwards[id] = append(t.afterwards[id], replaceKubeconfigs(p.Name, have.Expires))
	}
	t.seen[id] = o
}

func specOf(i vault.Issued) blueprint.Credentials {
	talos := "none"
	if i.Talos {
		talos = "os:reader"
	}
	return blueprint.Credentials{Role: i.Role, Talos: talos, Keys: vault.ShortDigest(i.AgeKey, i.SSHKey),
		Addresses:   vault.ShortDigest(i.Addresses, i.HostKey),
		Authorities: i.Authorities, Valid: "until " + day(i.Expires)}
}

func day(at time.Time) string { return at.UTC().Format(time.DateOnly) }

// fromGroups says what outlives the rights of a person's groups. bastide does not know what was bound to them. The
// order matters: an old token opens new connections, and a watch that is still open shows each new Secret.
func (t *Layer) fromGroups(name string, have vault.Issued) []string {
	had := name + " had the " + have.Role
	if have.Role == "" {
		had = name + " worked in a tenant's namespace"
	} else if !have.HasGroups() {
		return nil
	}
	return []string{had + "; first replace the service accounts that they could use, whose tokens stay valid; " +
		"then end their open connections with " + t.reboots() +
		"; only then replace the Secrets that they could read"}
}

// access returns the addresses that lead to the nodes, and whether Scaleway has assigned all of them. It leaves out
// the nodes of the autoscaler, which come and go without an admin. Only people who can ask Talos need the workers.
func (t *Layer) access(known plan.Known, withWorkers bool) (a vault.Access, whole bool) {
	e := t.Estate
	at := config.AddressesOf(t.graph, e, netip.Addr{}).Now(e, known)
	a.API = at.Endpoint()
	whole = true
	for _, n := range e.Nodes() {
		if needed := withWorkers || n.Role == estate.RoleControlPlane; needed && !slices.Contains(e.Extras, n.Name) {
			a.Nodes = append(a.Nodes,
				vault.NodeAddress{Name: n.Name, Address: at.Nodes[n.Name], ControlPlane: n.Role == estate.RoleControlPlane})
			whole = whole && at.Nodes[n.Name].IsValid()
		}
	}
	if e.Public() {
		i := slices.IndexFunc(a.Nodes, func(n vault.NodeAddress) bool { return n.ControlPlane })
		if e.APIName() == "" && i >= 0 {
			a.API = "https://" + netip.AddrPortFrom(a.Nodes[i].Address, blueprint.APIPort).String()
		}
		return a, whole
	}
	if e.Kubernetes.PublicAPI != nil {
		a.PublicAPI = netip.AddrPortFrom(at.PublicAPI, blueprint.APIPort)
		whole = whole && at.PublicAPI.IsValid()
	}
	gateway, there := known.Get(blueprint.ID(blueprint.KindGateway, blueprint.GatewayName(e.Name)))
	a.Bastion = netip.AddrPortFrom(at.Gateway, blueprint.BastionPort)
	a.GatewayID = gateway.CloudID
	if there {
		a.HostKey = door.RecordedKey(t.User.KnownHosts(), a.GatewayID)
	}
	return a, whole && there && at.Gateway.IsValid()
}

func (t *Layer) issue(ctx context.Context, name string, known plan.Known) error {
	b, err := t.User.Bundle()
	if err != nil {
		return err
	}
	people := t.Estate.People
	p := people[slices.IndexFunc(people, func(p estate.Person) bool { return p.Name == name })]
	access, whole := t.access(known, p.ReadsTalos())
	if !whole || (!t.Estate.Public() && access.HostKey == "") {
		return outcome.Fail("could not issue the credentials of "+name, "an address or the bastion's host key is not known",
			"make sure that the environment's folder is writable, then run the command again")
	}
	now := time.Now()
	c, err := b.IssueFor(p, access, now, t.nextTerm(p, b, now))
	if err != nil {
		return err
	}
	if !p.ReadsTalos() && t.knowsToken(t.issued[name]) {
		c.NoteKnownToken(b)
	}
	if err := t.User.Vault().People().Write(c, p.AgeKey); err != nil {
		return err
	}

	t.remember(ctx, nil, applying{terms: terms{name: termOf(c.Issued())}})
	return nil
}
