package ui

import (
	"regexp"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// valuePhrases replace an attribute and its value where the two would read like a line of code.
var valuePhrases = map[string]string{
	attributeOf(blueprint.KindLoadBalancer, "private true"):          "private",
	attributeOf(blueprint.KindLoadBalancer, "private false"):         "public",
	attributeOf(blueprint.KindSecurityGroup, "inbound default drop"): "drops inbound traffic by default",
	attributeOf(blueprint.KindPostgres, "high availability true"):    "high availability",
	attributeOf(blueprint.KindPostgres, "high availability false"):   "no high availability",
	attributeOf(blueprint.KindPostgres, "public endpoints 0"):        "no public endpoint",
	attributeOf(blueprint.KindPostgresUser, "admin true"):            "is an admin",
	attributeOf(blueprint.KindPostgresUser, "admin false"):           "is not a server admin",
}

// valueLabels replace the name of an attribute before its value.
var valueLabels = map[string]string{
	attributeOf(blueprint.KindGateway, "type"):           "",
	attributeOf(blueprint.KindGateway, "bastion ranges"): "allows SSH from ",
	attributeOf(blueprint.KindLoadBalancer, "type"):      "",
	attributeOf(blueprint.KindEdgeIP, "zone"):            "a public address in ",
	attributeOf(blueprint.KindPostgres, "engine"):        "",
	attributeOf(blueprint.KindPostgres, "type"):          "",
	attributeOf(blueprint.KindPostgresSecret, "path"):    "in Secret Manager, under ",
}

// valueUnits follow a value, and replace the name of its attribute.
var valueUnits = map[string]string{
	attributeOf(blueprint.KindPostgres, "size"): " disk",
	attributeOf(blueprint.KindPostgres, "iops"): " IOPS",
}

// privileges matches the permission of a user on one database.
var privileges = regexp.MustCompile(`([^\s,=]+)=(\w+)`)

// plainValue words an attribute of a new resource for the short plan.
func plainValue(kind blueprint.Kind, c plan.Change) string {
	literal := c.Attribute + " " + c.Want
	if phrase, known := valuePhrases[attributeOf(kind, literal)]; known {
		return phrase
	}
	if kind == blueprint.KindPostgresUser && c.Attribute == "privileges" {
		return privileges.ReplaceAllString(c.Want, "has $2 privileges on the database $1")
	}
	if label, known := valueLabels[attributeOf(kind, c.Attribute)]; known {
		return label + c.Want
	}
	if unit, known := valueUnits[attributeOf(kind, c.Attribute)]; known {
		return c.Want + unit
	}
	return literal
}
