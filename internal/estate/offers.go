package estate

import (
	"regexp"
	"slices"
	"strings"
)

// An estate can outlive the built-in tables of Scaleway's offers. So a name that they lack, or whose service has
// ended, only gets a warning. Scaleway's own catalogue decides when something is to be created with that name.

// The forms of names in Scaleway's catalogue.
var (
	instanceType     = regexp.MustCompile(`^[A-Z][A-Z0-9]*(-[A-Z0-9]+)+$`)
	gatewayType      = regexp.MustCompile(`^VPC-GW(-[A-Z0-9]+)+$`)
	loadBalancerType = regexp.MustCompile(`^LB(-[A-Z0-9]+)+$`)
	postgresEngine   = regexp.MustCompile(`^PostgreSQL-[0-9]{1,3}(\.[0-9])?$`)
)

// validateOffer refuses the name of an offer only if its form is one that Scaleway's catalogue never has.
func (s *source) validateOffer(path, name string, form *regexp.Regexp, known []string, what string) {
	if name != "" && !form.MatchString(name) {
		s.refuse(path, quoted(name)+" is not "+what, "their names look like "+known[0],
			suggest(name, known, "write "+oneOfText(known)))
	}
}

// offerWarnings warns of zones, types and engines that the built-in tables lack, and of Instance types whose service
// has ended.
func (e *Estate) offerWarnings(warn func(path, what, why, hint string)) {
	unseen := func(path, name string, known []string, what, list string) {
		if name != "" && !slices.Contains(known, name) {
			warn(about(path, name), name+" is not "+what+" that bastide has seen",
				"up creates nothing with it unless Scaleway offers it",
				suggest(name, known, "compare it with: scw "+list))
		}
	}
	instances := func(path, name string) {
		unseen(path, name, instanceTypeNames(), "an Instance type", "instance server-type list")
		if t, _ := LookupInstanceType(name); t.EndOfService {
			warn(about(path, name+"/ended"), name+" has reached its end of service",
				"its nodes keep running, but up cannot create or replace one",
				"choose a current type, such as PLAY2-NANO")
		}
	}
	e.zoneWarnings(warn)
	instances("controlPlane.type", e.ControlPlane.Type)
	for i, p := range e.Pools {
		if !IsMetal(p.Type) {
			instances(indexed("pools", i)+".type", p.Type)
		}
	}
	unseen("network.gateway.type", e.Network.Gateway.Type, gatewayTypes, "a type of gateway", "vpc-gw gateway-type list")
	unseen("api.loadBalancer", e.API.LoadBalancer, loadBalancerTypes, "a type of load balancer", "lb lb-types list")
	if p := e.Services.Postgres; p != nil && !slices.Contains(postgresEngines, p.Engine) {
		// Another major version is not a misspelling, so no known one is suggested.
		unseen("services.postgres.engine", p.Engine, nil, "a current engine", "rdb engine list")
	}
}

// UnknownTypes are the file's Instance types that the table lacks.
func (e *Estate) UnknownTypes() []string {
	all := []string{e.ControlPlane.Type}
	for _, p := range e.Pools {
		all = append(all, p.Type)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(name string) bool {
		_, known := LookupInstanceType(name)
		return known || name == "" || IsMetal(name)
	})
}

// TypeOf is what is known of a type: from the built-in table, or else from the roster. It is zero if neither has it.
func (e *Estate) TypeOf(name string) InstanceType {
	if t, known := LookupInstanceType(name); known {
		return t
	}
	return e.Unlisted[name]
}

// Unfit says why no node of a role can run on a type, and what to do. why is empty if one can.
func (t InstanceType) Unfit(role Role) (what, why, hint string) {
	memory, node := workerMemory, "a worker"
	if role == RoleControlPlane {
		memory, node = controlPlaneMemory, "a control plane node"
	}
	switch {
	case strings.HasSuffix(t.Name, "-WIN"):
		return t.Name + " is sold with a Windows licence", "Talos has no use for it",
			"choose " + strings.TrimSuffix(t.Name, "-WIN")
	case t.Memory < memory:
		return t.Name + " has " + t.Memory.String() + " of memory",
			"Talos needs at least " + memory.String() + " for " + node, "choose a larger type, such as PLAY2-NANO"
	}
	return "", "", ""
}
