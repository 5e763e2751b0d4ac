// Package output names the addresses and names of an estate that applications need. It reads only Scaleway, and no
// secret.
package output

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// Value is one output: a text, or a list of texts.
type Value struct {
	Name  string
	Items []string // none if its resource does not exist yet
	List  bool
}

// MarshalJSON writes only the value, or null.
func (v Value) MarshalJSON() ([]byte, error) {
	if v.List || v.Items == nil {
		return json.Marshal(v.Items)
	}
	return json.Marshal(v.Items[0])
}

// Read returns all outputs, or the one with a name.
func Read(ctx context.Context, s *session.Session, name string) ([]Value, error) {
	v, err := s.Resources(ctx, session.Request{})
	if err != nil {
		return nil, err
	}
	create := advice.Sayf("create it with `%s`", advice.Up())
	if !slices.ContainsFunc(v.Graph.Steps, func(step blueprint.Step) bool { return exists(v, step.ID) }) {
		return nil, outcome.Refuse(s.Estate.Name+" has no outputs", "the project has no resource of it", create)
	}
	all := valuesOf(v)
	if name == "" {
		return all, nil
	}
	i := slices.IndexFunc(all, func(v Value) bool { return v.Name == name })
	switch {
	case i < 0:
		return nil, outcome.Refuse(fmt.Sprintf("%s has no output %q", s.Estate.Name, name), similar(all, name),
			advice.Sayf("list them with `%s`", advice.Bastide("output", advice.Env)))
	case all[i].Items == nil:
		return nil, outcome.Refuse(name+" has no value yet", "its resource does not exist", create)
	}
	return all[i : i+1], nil
}

// similar names the outputs of the same group.
func similar(all []Value, name string) string {
	group, _, _ := strings.Cut(strings.ToLower(name), ".")
	var names []string
	for _, v := range all {
		if strings.HasPrefix(v.Name, group+".") {
			names = append(names, v.Name)
		}
	}
	if len(names) == 0 {
		return "the file decides which outputs there are"
	}
	return "it has " + strings.Join(names, ", ")
}

// collector collects the outputs of a survey.
type collector struct {
	*session.Survey
	at     Addresses
	values []Value
}

// valuesOf lists all outputs of a survey.
func valuesOf(v *session.Survey) []Value {
	s := &collector{Survey: v, at: AddressesOf(v)}
	s.text("scaleway.project", v.Estate.Scaleway.Project, true)
	s.text("scaleway.region", v.Estate.Scaleway.Region, true)
	s.api()
	s.network()
	s.edge()
	s.postgres()
	s.storage()
	for _, n := range v.Estate.Nodes() {
		s.address("nodes."+n.Name+".address", s.at.Nodes[n.Name])
		if n.Metal != nil && !v.Estate.Public() {
			s.address("nodes."+n.Name+".publicAddress", s.at.Public[n.Name])
		}
	}
	return s.values
}

func (s *collector) text(name, text string, exists bool) {
	v := Value{Name: name}
	if exists {
		v.Items = []string{text}
	}
	s.values = append(s.values, v)
}

func (s *collector) list(name string, items []string) {
	s.values = append(s.values, Value{Name: name, Items: items, List: true})
}

func (s *collector) address(name string, at netip.Addr) { s.text(name, at.String(), at.IsValid()) }

func (s *collector) addresses(name string, all []netip.Addr) {
	var items []string
	for _, at := range all {
		if at.IsValid() {
			items = append(items, at.String())
		}
	}
	s.list(name, items)
}

// exists asks the inventory, because a survey also has entries for what cannot be created.
func exists(v *session.Survey, step string) bool {
	return slices.ContainsFunc(v.Inventory.Items, func(it scaleway.Item) bool { return it.Step == step })
}

func (s *collector) exists(kind blueprint.Kind, name string) bool {
	return exists(s.Survey, blueprint.ID(kind, name))
}

func (s *collector) id(name string, kind blueprint.Kind, resource string) {
	id := s.Live.Steps[blueprint.ID(kind, resource)].CloudID
	s.text(name, id, id != "" && s.exists(kind, resource))
}

// existing adds a list of the resources of a kind that exist, and returns their names. It adds no list if the file
// asks for no such resource.
func (s *collector) existing(name string, kind blueprint.Kind) (there []string) {
	wanted := false
	for _, step := range s.Graph.Steps {
		if step.Kind != kind {
			continue
		}
		wanted = true
		if s.exists(kind, step.Name) {
			there = append(there, step.Name)
		}
	}
	if wanted {
		s.list(name, there)
	}
	return there
}

func (s *collector) api() {
	e := s.Estate
	all := []netip.Addr{s.at.API}
	for _, n := range e.Nodes() {
		if e.Public() && n.Role == estate.RoleControlPlane {
			all = append(all, s.at.Nodes[n.Name])
		}
	}
	all = slices.DeleteFunc(all, func(at netip.Addr) bool { return !at.IsValid() })
	host := ""
	if name := e.APIName(); name != "" && s.exists(blueprint.KindDNSRecord, name) {
		host = name
	} else if len(all) > 0 {
		host = all[0].String()
	}
	s.text("api.url", fmt.Sprintf("https://%s:%d", host, blueprint.APIPort), host != "")
	s.addresses("api.addresses", all)
	if e.Kubernetes.PublicAPI != nil {
		at := s.Graph.PublicAPI
		s.text("api.publicUrl", fmt.Sprintf("https://%s:%d", cmp.Or(e.PublicAPIName(), at.String()), blueprint.APIPort),
			at.IsValid())
	}
}

func (s *collector) network() {
	e := s.Estate
	outgoing := []netip.Addr{s.at.Gateway}
	if !e.Public() {
		vpc := s.Live.Steps[blueprint.ID(blueprint.KindVPC, e.Name)].CloudID // a shared one is no resource of the estate
		s.text("network.vpcId", vpc, vpc != "")
		s.id("network.id", blueprint.KindPrivateNetwork, e.Name)
		s.text("network.cidr", e.Network.CIDR.String(), s.exists(blueprint.KindPrivateNetwork, e.Name))
	}
	s.text("network.pods", e.Network.Pods.String(), true)
	s.text("network.services", e.Network.Services.String(), true)
	for _, n := range e.Nodes() { // a node with a public address does not use the gateway
		outgoing = append(outgoing, s.at.Public[n.Name])
	}
	s.addresses("network.outgoingAddresses", outgoing)
	if !e.Public() {
		s.address("gateway.address", s.at.Gateway)
	}
}

func (s *collector) edge() {
	e := s.Estate
	reserved := e.Network.EdgeAddress == "reserved"
	if reserved || (e.Public() && (len(e.Edge.Pools) > 0 || e.Edge.OnControlPlane)) {
		s.addresses("edge.addresses", s.at.Edge)
	}
	if reserved {
		s.id("edge.addressId", blueprint.KindEdgeIP, e.Name+"-edge")
	}
	var hosts []string
	if e.DNS != nil && e.DNS.Edge != "" {
		hosts = append(hosts, blueprint.RecordName(e.DNS.Edge, e.DNS.Zone))
	}
	for _, h := range e.Edge.Hosts {
		if !slices.Contains(hosts, h.Name) {
			hosts = append(hosts, h.Name)
		}
	}
	if len(hosts) > 0 {
		s.list("edge.hosts", hosts)
	}
	if external := e.Edge.ExternalHosts(); len(external) > 0 {
		var records []string
		for _, h := range external {
			records = append(records, s.External().Wanted(h.Name)...)
		}
		s.list("edge.externalRecords", records)
	}
	if e.Edge.Serves() {
		s.text("edge.gateway", estate.EdgeNamespace+"/"+estate.EdgeName, true)
	}
}

func (s *collector) postgres() {
	e := s.Estate
	at := s.at.Database
	if e.Services.Postgres == nil {
		return
	}
	s.id("postgres.id", blueprint.KindPostgres, blueprint.PostgresName(e.Name))
	s.address("postgres.host", at.Addr())
	s.text("postgres.port", strconv.Itoa(int(at.Port())), at.IsValid())
	s.existing("postgres.databases", blueprint.KindPostgresDatabase)
	s.existing("postgres.users", blueprint.KindPostgresUser)
	for _, u := range e.Services.Postgres.Users {
		s.text("postgres.users."+u.Name+".secret", blueprint.PasswordsPath(e.Name)+"/"+u.Name,
			s.exists(blueprint.KindPostgresSecret, u.Name))
		s.id("postgres.users."+u.Name+".secretId", blueprint.KindPostgresSecret, u.Name)
	}
}

func (s *collector) storage() {
	services, region := s.Estate.Services, s.Estate.Scaleway.Region
	there := s.existing("buckets.names", blueprint.KindBucket)
	if len(services.Buckets) > 0 {
		s.text("buckets.endpoint", "https://s3."+region+".scw.cloud", true)
	}
	for _, b := range services.Buckets {
		at := "https://" + b.Name + ".s3." + region + ".scw.cloud"
		if strings.Contains(b.Name, ".") { // Scaleway's certificate has a wildcard for one label
			at = "https://s3." + region + ".scw.cloud/" + b.Name
		}
		s.text("buckets."+b.Name+".url", at, slices.Contains(there, b.Name))
	}
	if r := services.Registry; r != nil {
		namespace, _ := s.Live.Steps[blueprint.ID(blueprint.KindRegistry, r.Name)].Spec.(blueprint.Registry)
		s.text("registry.endpoint", namespace.Endpoint, s.exists(blueprint.KindRegistry, r.Name))
	}
	for _, secret := range services.Secrets {
		s.id("secrets."+secret.Name+".id", blueprint.KindSecret, secret.Name)
	}
}
