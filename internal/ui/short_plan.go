package ui

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// line is an entry of the short plan. It can stand for several steps.
type line struct {
	op      plan.Op
	kind    string
	names   []string
	what    string
	details []string
	first   plan.Action // the others have the same operation and disruption
}

// onlyCreates reports whether an action creates something and disrupts nothing. Only such an action is ever folded
// into the line of another step.
func onlyCreates(a plan.Action) bool {
	return a.Op == plan.Create && (a.Disruption == plan.None || a.Disruption == "") && a.Reason == plan.Absent
}

// partOf maps the kinds that need no line of their own to the kind that they are created with.
var partOf = map[blueprint.Kind]blueprint.Kind{
	blueprint.KindVPC: blueprint.KindPrivateNetwork, blueprint.KindAddress: blueprint.KindPrivateNetwork,
	blueprint.KindGatewayIP: blueprint.KindGateway, blueprint.KindGatewayNetwork: blueprint.KindGateway,
	blueprint.KindSecurityRules: blueprint.KindSecurityGroup, blueprint.KindImageObject: blueprint.KindSnapshot,
	blueprint.KindLBAttachment: blueprint.KindLoadBalancer, blueprint.KindLBBackend: blueprint.KindLoadBalancer,
	blueprint.KindLBFrontend:  blueprint.KindLoadBalancer,
	blueprint.KindEtcdMembers: blueprint.KindEtcdBootstrap, blueprint.KindKubernetesNodes: blueprint.KindEtcdBootstrap,
}

// canBePart reports whether an action needs no line if the resource that it belongs to is also new.
func canBePart(a plan.Action) bool {
	return partOf[a.Step.Kind] != "" && onlyCreates(a) && a.Step.Node == "" && len(a.Detail) == 0
}

// shorten folds the steps of each new node into one line, and so it does with steps whose lines would be alike.
func shorten(actions []plan.Action) (lines []line) {
	created := map[blueprint.Kind]bool{}
	for _, a := range actions {
		created[a.Step.Kind] = created[a.Step.Kind] || onlyCreates(a)
	}
	names, groups := grouped(actions)
	fresh := map[string]bool{}
	first := map[string]int{}
	for _, name := range names {
		if l, is := newNode(groups[name]); is {
			fresh[l.names[0]] = true
			lines = append(lines, l)
			continue
		}
		for _, a := range groups[name] {
			isPart := canBePart(a) && created[partOf[a.Step.Kind]]
			if isPart || onlyAwaits(a, fresh) || onlyRegisters(a, fresh) {
				continue
			}
			l := lineOf(a)
			key := strings.Join([]string{string(l.op), l.kind, l.what, difference(a.Step, l.details)}, "\n")
			if at, seen := first[key]; seen && (a.Op == plan.Update || a.Op == plan.Unknown || onlyCreates(a)) {
				lines[at].names = append(lines[at].names, l.names...)
				continue
			}
			first[key] = len(lines)
			lines = append(lines, l)
		}
	}
	return withoutRepeatedReasons(withoutPodSettings(lines))
}

// withoutRepeatedReasons says only once why several steps in a row could not be read.
func withoutRepeatedReasons(lines []line) []line {
	told := ""
	for i, l := range lines {
		switch {
		case l.op != plan.Unknown:
			told = ""
		case told != "" && strings.HasSuffix(l.what, told): // it may first name the node that it needs
			lines[i].what = notDone + "  for the same reason"
		default:
			told = strings.TrimPrefix(l.what, notDone+"  "+plan.Unreadable)
		}
	}
	return lines
}

// newNode is the line of a node that gets a new server and new disks. One that starts from an old disk is not new.
func newNode(steps []plan.Action) (line, bool) {
	l := line{op: plan.Create, kind: "node", names: []string{steps[0].Step.Node}, first: steps[0]}
	of := map[blueprint.Kind][]plan.Action{}
	for _, a := range steps {
		if !onlyCreates(a) {
			return line{}, false
		}
		of[a.Step.Kind] = append(of[a.Step.Kind], a)
		l.details = append(l.details, a.Detail.Texts()...)
	}
	var words []string
	add := func(kind blueprint.Kind, format, attribute string) {
		for _, a := range of[kind] {
			if v := wanted(a, attribute); v != "" {
				words = append(words, fmt.Sprintf(format, v))
			}
		}
	}
	add(blueprint.KindServer, "%s", "type")
	add(blueprint.KindMetalServer, "%s", "type")
	add(blueprint.KindMetalServer, "billed %s", "billing")
	add(blueprint.KindMetalServer, "%s", "bandwidth option")
	add(blueprint.KindVolume, "%s disk", "size")
	add(blueprint.KindMetalDisk, "disk %s", "disk")
	add(blueprint.KindServer, "%s", "zone")
	add(blueprint.KindMetalServer, "%s", "zone")
	if len(of[blueprint.KindPublicIP]) > 0 {
		words = append(words, "public address")
	}
	l.what = strings.Join(words, ", ")
	disks := len(of[blueprint.KindVolume])
	whole := len(of[blueprint.KindMetalServer]) > 0
	for _, a := range of[blueprint.KindServer] {
		server, _ := a.Step.Spec.(blueprint.Server)
		whole = disks > 0 && disks >= len(server.Volumes)
	}
	return l, whole
}

func wanted(a plan.Action, attribute string) string {
	for _, c := range a.Changes {
		if c.Attribute == attribute {
			return c.Want
		}
	}
	return ""
}

// onlyAwaits says that a step only waits until the new nodes are ready.
func onlyAwaits(a plan.Action, fresh map[string]bool) bool {
	if a.Step.Kind != blueprint.KindKubernetesNodes || a.Op != plan.Update || a.Disruption != plan.None ||
		len(a.Changes) != 1 ||
		a.Changes[0].Attribute != "ready" || len(a.Detail) > 0 || !a.OnlyDiffers() {
		return false
	}
	gone := without(a.Changes[0].Have, a.Changes[0].Want)
	more := without(a.Changes[0].Want, a.Changes[0].Have)
	return len(gone) == 0 && !slices.ContainsFunc(more, func(node string) bool { return !fresh[node] })
}

// nodeLists are the built-in add-ons that keep a list of all nodes in one of their objects.
var nodeLists = []string{"kubelet-certificates", "storage"}

// onlyRegisters says that a built-in add-on only adds the new nodes to its list: it has one detail for each of them.
func onlyRegisters(a plan.Action, fresh map[string]bool) bool {
	if a.Step.Kind != blueprint.KindAddOn || !slices.Contains(nodeLists, a.Step.Name) || a.Op != plan.Update ||
		a.Disruption != plan.None || len(fresh) == 0 || len(a.Detail) != len(fresh) {
		return false
	}
	for node := range fresh {
		if !slices.ContainsFunc(a.Detail, func(l plan.Line) bool { return strings.Contains(l.Field.Path+l.Field.To, node) }) {
			return false
		}
	}
	return true
}

// without are the words of a list that another one lacks.
func without(list, other string) []string {
	has := strings.Fields(other)
	return slices.DeleteFunc(strings.Fields(list), func(word string) bool { return slices.Contains(has, word) })
}

// shownAttributes are those that a reader wants to know of a new resource. Other kinds show all.
var shownAttributes = map[blueprint.Kind][]string{
	blueprint.KindSSHKey: {}, blueprint.KindPlacementGroup: {}, blueprint.KindAddOn: {}, blueprint.KindPower: {},
	blueprint.KindPodRegistry: {},
	blueprint.KindCredentials: {"role", "talos"}, blueprint.KindEtcdBootstrap: {"snapshot"},
	blueprint.KindGateway:       {"type", "bastion ranges"},
	blueprint.KindSecurityGroup: {"inbound default"}, blueprint.KindLoadBalancer: {"type", "private"},
	blueprint.KindPostgresUser: {"admin", "privileges"}, blueprint.KindPostgresSecret: {"path"},
}

func lineOf(a plan.Action) line {
	l := line{op: a.Op, kind: string(a.Step.Kind), names: []string{a.Step.Name}, first: a}
	l.what, l.details = brief(a)
	if network, is := a.Step.Spec.(blueprint.PrivateNetwork); is && a.Op == plan.Create {
		l.names = []string{network.Name}
	}
	switch {
	case onlyCreates(a) && a.Step.Kind == blueprint.KindSnapshot,
		onlyCreates(a) && a.Step.Kind == blueprint.KindImageObject:
		// their names have a hash
		l.kind = "image"
		l.names = []string{"Talos " + wanted(a, "talos")}
		l.what = wanted(a, "zone")
		if s, is := a.Step.Spec.(blueprint.Snapshot); is && s.Adds != "" {
			l.names[0] += " with " + s.Adds
		}
	case onlyCreates(a) && a.Step.Kind == blueprint.KindEtcdBootstrap && l.what == "":
		l.what = "starts the cluster"
	case onlyCreates(a) && a.Step.Kind == blueprint.KindPodRegistry:
		l.what = "holds the maintenance pod's image"
	case a.Op == plan.Update && a.Disruption == plan.Brief:
		l.what = strings.TrimSpace("brief interruption  " + l.what)
	case a.Op == plan.Update && a.Step.Kind == blueprint.KindAddOn && shownDisruption(a) == plan.Restart:
		l.what = join("restarts pods", l.what)
	case a.Op == plan.Update && shownDisruption(a) == stopsPods:
		l.what = join("stops pods", l.what)
	case a.Op == plan.Update && shownDisruption(a) == undecided:
		l.what = join("may restart pods", l.what)
	case a.Op == plan.Refuse, a.Op == plan.Unknown, a.Disruption != plan.None && a.Disruption != "":
		l.what = strings.TrimSpace(disruption(a) + "  " + l.what)
	}
	return l
}

// widestName limits the column of names. Longer lists push the rest of their line to the right.
const widestName = 26

// shortPlan prints the lines in columns.
func (t *text) shortPlan(all []line) string {
	kinds, names := 0, 0
	for _, l := range all {
		kinds = max(kinds, len(l.kind))
		if n := len(strings.Join(l.names, ", ")); n <= widestName && l.what != "" {
			names = max(names, n)
		}
	}
	var b strings.Builder
	for _, l := range all {
		head := "  " + t.mark(l.op) + " " + pad(l.kind, kinds) + "  " + pad(strings.Join(l.names, ", "),
			names) + "  " + l.what
		b.WriteString(t.shade(l.op, t.wrap(strings.TrimRight(head, " "), kinds+6)) + "\n")
		for _, d := range l.details {
			b.WriteString(t.paint.faint(t.wrap("      "+d, 8)) + "\n")
		}
	}
	return b.String()
}

func pad(s string, width int) string { return s + strings.Repeat(" ", max(0, width-widthOf(s))) }
