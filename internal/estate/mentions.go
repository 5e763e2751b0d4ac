package estate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome"
)

// A file has to mention these things before it inherits them. Otherwise a host or an admin that is added to production
// would reach staging, and nobody would have decided that.

// personal is a field that belongs to one environment. In its path, [] stands for each item of a list with names, and *
// for each key. An item is mentioned by its name, and any other value by writing it.
type personal struct {
	path, why string
	exclusive bool // no two estates can have it, so that also holds for a base which is no environment
}

const (
	ownedOnce        = "only one estate can own it"
	sameApplications = "both clusters run the same applications"
	sameReceiver     = "both estates report to the same receiver"
)

var personalFields = []personal{
	{"store.bucket", ownedOnce, true},
	{"services.buckets.[]", ownedOnce, true},
	{"services.registry.name", ownedOnce, true},
	{"services.secrets.[]", "only one estate of a project can own it", true},
	{"edge.hosts.[]", ownedOnce, true},
	{"dns.api", ownedOnce, true},
	{"dns.edge", ownedOnce, true},
	{"api.names", ownedOnce, true},

	{"scaleway.project", "the API keys of each estate reach the other", false},
	{"people.[]", "they have the same rights here, and admins can open secrets.age", false},
	{"secrets.recipients", "the same keys open secrets.age", false},
	{"admin.sshKeys", "the same SSH keys may come in", false},
	{"tenants.namespaces.[]", "the same customers are here", false},
	{"tenants.namespaces.[].people", "they have the same rights here", false},
	{"tenants.namespaces.[].groups", "they have the same rights here", false},
	{"tenants.provisioners", "they have the same rights here", false},
	{"addons.manifests.[].kustomization", "an overlay is written for one environment", false},
	{"gitops.path", sameApplications, false},
	{"store.replica.bucket", "one key reaches the copies of both estates", false},
	{OIDCField, "the same tokens are valid in both clusters", false},
	{AuditWebhookField, sameReceiver, false},
	{AlertmanagerField, sameReceiver, false},
	{WebhookField, sameReceiver, false},
	{HeartbeatField, sameReceiver, false},
	{"secrets.values.*.secretManager", "both estates read the same secret", false},
}

// unmentioned is a value or an item that a file inherits without naming it.
type unmentioned struct {
	personal
	steps []step // from the root of the file
	node  *yaml.Node
}

// step is the key of a mapping, or the name of an item.
type step struct {
	name   string
	isItem bool
}

// findUnmentioned looks through a file that is laid over its bases. Each node still has the line of its own file.
func findUnmentioned(merged *yaml.Node, extendsEnvironment bool) (all []unmentioned) {
	for _, field := range personalFields {
		if field.exclusive || extendsEnvironment {
			all = append(all, field.find(merged, strings.Split(field.path, "."), nil)...)
		}
	}
	// The default of gitops.path is in no file.
	if from := valueAt(merged, "gitops", "repository"); extendsEnvironment && from != nil && from.Line >= linesPerFile {
		if path := valueAt(merged, "gitops", "path"); path == nil || path.Value == "" {
			all = append(all, unmentioned{personal{path: "gitops.path", why: sameApplications},
				[]step{{name: "gitops"}, {name: "path"}}, &yaml.Node{Kind: yaml.ScalarNode, Value: ".", Line: from.Line}})
		}
	}
	return all
}

// isMentionedList reports whether a file mentions the items of a list by their names.
func isMentionedList(path string) bool {
	return slices.ContainsFunc(personalFields, func(f personal) bool { return f.path == path+".[]" })
}

// dropStaleMentions removes the entries whose item has left the base, and returns them as problems. Otherwise an edit
// of production would keep every command from reading this file.
func dropStaleMentions(merged *yaml.Node, files []string) (stale Problems) {
	for _, field := range personalFields {
		path, isList := strings.CutSuffix(field.path, ".[]")
		list := valueAtPath(merged, path)
		if !isList || list == nil || list.Kind != yaml.SequenceNode {
			continue
		}
		list.Content = slices.DeleteFunc(list.Content, func(item *yaml.Node) bool {
			onlyNamed := path == "people" && len(item.Content) == 2 // the other kinds need nothing but a name
			isStale := nameOf(item) != "" && (isRemoval(item) || onlyNamed)
			if isStale {
				stale = append(stale, Problem{File: files[item.Line/linesPerFile], Line: item.Line % linesPerFile,
					Column: item.Column, Path: path, What: "names " + quoted(nameOf(item)),
					Why: "the base does not have it", Hint: "correct the name, or remove these lines"})
			}
			return isStale
		})
	}
	return stale
}

func (f personal) find(n *yaml.Node, keys []string, steps []step) (all []unmentioned) {
	below := func(child *yaml.Node, name string, isItem bool) {
		all = append(all, f.find(child, keys[1:], append(slices.Clip(steps), step{name, isItem}))...)
	}
	switch {
	case n == nil || isNull(n):
	case len(keys) == 0:
		_, isSecret := Address(n.Value).Variable() // each environment has its own value
		if hasValue := n.Value != "" || len(n.Content) > 0; n.Line >= linesPerFile && hasValue && !isSecret {
			return []unmentioned{{f, steps, n}}
		}
	case keys[0] == "[]":
		for _, item := range asList(n).Content {
			below(item, nameOf(item), true)
		}
	case keys[0] == "*" && n.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			below(pair[1], pair[0].Value, false)
		}
	default:
		below(valueAt(n, keys[0]), keys[0], false)
	}
	return all
}

func (u unmentioned) isItem() bool { return u.steps[len(u.steps)-1].isItem }

// place is a path such as people[ada].
func (u unmentioned) place() (path string) {
	for _, s := range u.steps {
		if s.isItem {
			path += "[" + s.name + "]"
		} else {
			path = keyed(path, s.name)
		}
	}
	return path
}

// writeInto gives a file the value at this place. An item gets only its name, and the keys of the value.
func (u unmentioned) writeInto(file, value *yaml.Node) {
	at := file
	for i, s := range u.steps {
		next := mappingNode()
		if i+1 < len(u.steps) && u.steps[i+1].isItem {
			next = &yaml.Node{Kind: yaml.SequenceNode}
		}
		at = s.enter(at, next)
	}
	if u.isItem() {
		at.Content = append(at.Content, value.Content...)
	} else {
		*at = *value
	}
}

// enter returns the child of a node. It adds an empty one if there is none.
func (s step) enter(parent, empty *yaml.Node) *yaml.Node {
	if !s.isItem {
		if valueAt(parent, s.name) == nil {
			parent.Content = append(parent.Content, textNode(s.name), empty)
		}
		return valueAt(parent, s.name)
	}
	if i := slices.IndexFunc(parent.Content, func(n *yaml.Node) bool { return nameOf(n) == s.name }); i >= 0 {
		return parent.Content[i]
	}
	parent.Content = append(parent.Content, mappingNode("name", s.name))
	return parent.Content[len(parent.Content)-1]
}

// kept returns what writeInto needs to take it as it is, without the comments of the base.
func (u unmentioned) kept() *yaml.Node {
	switch {
	case u.isItem():
		return mappingNode()
	case u.node.Kind == yaml.SequenceNode:
		list := &yaml.Node{Kind: yaml.SequenceNode}
		for _, item := range u.node.Content {
			list.Content = append(list.Content, textNode(item.Value))
		}
		return list
	}
	return textNode(u.node.Value)
}

// line returns one line of YAML with a value at this place.
func (u unmentioned) line(value *yaml.Node) string {
	file := mappingNode()
	u.writeInto(file, value)
	return u.steps[0].name + ": " + inOneLine(file.Content[1])
}

func inOneLine(n *yaml.Node) string {
	var parts []string
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			parts[len(parts)-1] += ": " + inOneLine(child)
		} else {
			parts = append(parts, inOneLine(child))
		}
	}
	switch {
	case n.Kind == yaml.MappingNode:
		return "{" + strings.Join(parts, ", ") + "}"
	case n.Kind == yaml.SequenceNode:
		return "[" + strings.Join(parts, ", ") + "]"
	case n.Style == 0 && (plainEntry.MatchString(n.Value) || n.Value == removal):
		return n.Value
	}
	return strconv.Quote(n.Value)
}

// problem says what to write into the environment's own file.
func (u unmentioned) problem(files []string) Problem {
	kept := u.kept()
	if u.why == sameReceiver { // such an address is as good as a password
		kept = textNode("ADDRESS")
	}
	hint := "to keep it, write `" + u.line(kept) + "`"
	if u.isItem() {
		hint += "; to leave it out, write `" + u.line(mappingNode(removal, "delete")) + "`"
	} else {
		hint += "; or write a value of its own there"
	}
	from := fmt.Sprintf("%s:%d", files[u.node.Line/linesPerFile], u.node.Line%linesPerFile)
	return Problem{File: files[0], Path: u.place(), What: "is inherited from " + from, Why: u.why, Hint: hint}
}

// RefuseUnmentioned refuses a file that inherits such things silently. Commands that look at an estate, repair it or
// delete it do not ask.
func (e *Estate) RefuseUnmentioned() error { return refuseInherited(e, e.unmentioned) }

// RefuseUnmentionedKeys asks only about those who might be able to open a new secrets.age.
func RefuseUnmentionedKeys(e *Estate) error {
	return refuseInherited(e, slices.DeleteFunc(slices.Clone(e.unmentioned), func(p Problem) bool {
		return !strings.HasPrefix(p.Path, "people[") && p.Path != "secrets.recipients"
	}))
}

func refuseInherited(e *Estate, problems Problems) error {
	if len(problems) == 0 {
		return nil
	}
	return outcome.Refuse(e.File+" has to say what it takes from its base", "",
		"make these changes; if the file already has a line's section, add the line's contents there").
		Because(problems)
}

// UnmentionedWarnings are for those other commands, which can apply the file too.
func UnmentionedWarnings(e *Estate) (lines []string) {
	for _, p := range e.unmentioned {
		lines = append(lines, "warning: "+p.Error())
	}
	if len(e.inherited) > 0 {
		lines = append(lines, "this command leaves out the inherited things that the estate does not have yet")
	}
	return lines
}

// MentionInherited writes into the file all that it has to mention, and returns that. The rest of the draft has to be
// complete.
func (d *Draft) MentionInherited() (taken Problems, _ error) {
	text, err := Whole{Root: d.own}.YAML(false)
	if err != nil {
		return nil, err
	}
	s := newSource(d.file)
	s.tree(text) // Finish reports its problems
	for _, u := range s.unmentioned {
		u.writeInto(d.own, u.kept())
		taken = append(taken, Problem{Path: u.place(), What: "is inherited", Why: u.why})
	}
	return taken, nil
}
