package plan

import (
	"cmp"
	"fmt"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

func diff(want, have []blueprint.Attribute) []Change {
	seen := map[string]blueprint.Attribute{}
	for _, a := range have {
		seen[a.Name] = a
	}
	var out []Change
	for _, w := range want {
		h := seen[w.Name]
		if w.Unknown != "" && (w.Mutable == blueprint.Fixed || h.Value == "") {
			continue // assigned by the provider: whatever it is, it is right
		}
		if w.Unknown != "" || w.Value != h.Value {
			out = append(out, Change{Attribute: w.Name, Have: h.Value, Want: w.Value, Unknown: w.Unknown})
		}
	}
	return out
}

// stuck says why a live resource cannot be changed.
func stuck(attrs []blueprint.Attribute, c Change, s blueprint.Step, o Observed) string {
	for _, a := range attrs {
		if a.Name != c.Attribute {
			continue
		}
		switch a.Mutable {
		case blueprint.Fixed:
			return cannotChange(c) + replacing(s, o, c)
		case blueprint.GrowOnly:
			if sizeOf(s.Spec) < sizeOf(o.Spec) {
				return fmt.Sprintf("its %s is %s, the file says %s, and it can only grow", c.Attribute, c.Have, c.Want)
			}
		}
	}
	return ""
}

// cannotChange describes the change of a fixed attribute.
func cannotChange(c Change) string {
	have := cmp.Or(c.Have, "none")
	want := cmp.Or(c.Want, "none")
	switch c.Attribute {
	case "volumes":
		return fmt.Sprintf("it has %s, but the file needs %s, and a node cannot gain or lose a disk",
			strings.ReplaceAll(have, " ", " and "), strings.ReplaceAll(want, " ", " and "))
	case "public addresses":
		return fmt.Sprintf("its public addresses are %s, the file says %s, and they cannot change", have, want)
	}
	return fmt.Sprintf("its %s is %s, the file says %s, and it cannot change", c.Attribute, have, want)
}

func sizeOf(spec blueprint.Spec) estate.Size {
	switch s := spec.(type) {
	case blueprint.Volume:
		return s.Size
	case blueprint.Postgres:
		return s.Size
	}
	return 0
}

// replacing says how to replace what cannot be changed, or what that costs: nodes learn their
// default route by DHCP, and a lease lasts about a day.
func replacing(s blueprint.Step, o Observed, c Change) string {
	switch s.Kind {
	case blueprint.KindMetalDisk:
		return fmt.Sprintf(": write the old value again, or run `%s`", advice.Up("--reinstall", s.Node))
	case blueprint.KindLoadBalancer:
		if c.Attribute == "type" {
			return fmt.Sprintf(": change it with `%s`, which may cut connections",
				advice.Command{"scw", "lb", "lb", "migrate", o.CloudID, "type=" + c.Want, "zone=" + o.Zone})
		}
	case blueprint.KindGateway, blueprint.KindGatewayNetwork, blueprint.KindGatewayIP:
		if s.Kind == blueprint.KindGateway && c.Attribute == "type" {
			return fmt.Sprintf(": change it with `%s`, which interrupts all traffic through it",
				advice.Command{"scw", "vpc-gw", "gateway", "upgrade", o.CloudID, "type=" + c.Want, "zone=" + o.Zone})
		}
		return ": with another one every node loses its way out until it renews its lease or reboots"
	}
	return ""
}

// OnlyDiffers reports whether the reason of an action says no more than which of its values change.
func (a Action) OnlyDiffers() bool { return a.Reason == reasonFor(a.Changes) }

func reasonFor(changes []Change) string {
	names := make([]string, 0, len(changes))
	for _, c := range changes {
		names = append(names, c.Attribute)
	}
	return Differs + strings.Join(names, ", ")
}
