package scaleway

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// None is chosen for a step that gets no existing resource.
const None = "none"

// Resource is any resource in the project. It need not belong to the estate.
type Resource struct {
	Kind blueprint.Kind `json:"kind"`
	Name string         `json:"name"`
	ID   string         `json:"id"`
	Why  string         `json:"why"` // it matches, or is left alone

	entry any // of its listing
	tags  []string
}

func (r Resource) String() string { return fmt.Sprintf("%s (%s)", r.Name, r.ID) }

// Match is a resource that becomes a step of the estate. Its tags are those that it will have.
type Match struct {
	Step string `json:"step"`
	Resource
	marks map[string]string    // the same for a bucket
	nic   *instance.PrivateNIC // of a server, with the tags that it will have
}

// Import is what the estate can take over of the project.
type Import struct {
	Matches   []Match    `json:"matches"` // the private network is the first
	LeftAlone []Resource `json:"leftAlone"`
}

// MarkEncrypted gives the volumes of some nodes the tag of encrypted ones; up then adds the ID of their key.
func (i Import) MarkEncrypted(nodes []string) {
	for at, m := range i.Matches {
		if m.Kind == blueprint.KindVolume && slices.Contains(nodes, nodeOf(m.Step)) {
			i.Matches[at].tags = withTags(m.tags, blueprint.TagEncrypted)
		}
	}
}

// Match finds the resources that the steps of a graph describe, and changes nothing. It starts at the private
// network and follows what is attached to it. chosen has the IDs that the user gave for steps.
func (c *Cloud) Match(ctx context.Context, g *blueprint.Graph, chosen map[string]string) (Import, error) {
	all, err := c.listProject(ctx)
	if err != nil {
		return Import{}, err
	}
	m := &matcher{Cloud: c, all: all, graph: g, chosen: maps.Clone(chosen), steps: map[string]string{}}
	for _, match := range []func(context.Context) error{
		m.matchNetwork, m.matchGateway, m.matchBalancer, m.matchNodes, m.matchGroups, m.matchPostgres, m.matchServices,
	} {
		if err := match(ctx); err != nil {
			return Import{}, err
		}
	}
	if unused := slices.Sorted(maps.Keys(m.chosen)); len(unused) > 0 {
		return Import{}, outcome.Refuse("--match cannot name "+strings.Join(unused, ", "),
			"the file has no such step, or its resource follows from another one", "leave that out")
	}
	m.leaveRest()
	if len(m.Matches) == 1 && c.marked(m.network.Tags) && !slices.Contains(m.network.Tags, tagImporting) {
		m.Matches = m.Matches[:0]
	}
	return m.Import, nil
}

// take gives a resource to a step, unless it has an owner.
func (m *matcher) take(step string, entry any, why string) error {
	r := resourceOf(entry)
	what := fmt.Sprintf("the %s %s cannot become %s", r.Kind, r, step)
	if owner := m.otherOwner(r); owner != "" {
		return outcome.Refuse(what, "it belongs to "+owner, "check the names and network.cidr in the file")
	}
	for _, other := range []string{m.steps[r.ID], stepOf(r.tags)} {
		if other != "" && other != step {
			return outcome.Refuse(what, "it is "+other, "correct the file or --match")
		}
	}
	if have, ok := m.owned(step); ok && have.ID != r.ID {
		return outcome.Refuse(what, "the estate has "+have.String()+" for that", "to import another cluster, write another name into the file")
	}
	m.steps[r.ID] = step
	if m.marked(r.tags) && stepOf(r.tags) == step && r.Kind != blueprint.KindPrivateNetwork { // that one shows that an import runs
		return nil
	}
	r.Why, r.tags = why, withTags(r.tags, blueprint.Tags(m.estate.Name, blueprint.Step{ID: step})...)
	match := Match{Step: step, Resource: r}
	if b, ok := entry.(*bucket); ok {
		match.marks = map[string]string{bucketEstate: m.estate.Name, bucketStep: step}
		maps.Copy(match.marks, b.marks)
	}
	m.Matches = append(m.Matches, match)
	return nil
}

// otherOwner is the estate that has a resource, if it is not this one.
func (m *matcher) otherOwner(r Resource) string {
	for _, tag := range r.tags {
		if name, ok := strings.CutPrefix(tag, blueprint.TagEstate); ok && name != m.estate.Name {
			return "the estate " + name
		}
	}
	return ""
}

// owned is the resource that has the tags of a step already.
func (m *matcher) owned(step string) (Resource, bool) {
	i := slices.IndexFunc(m.all, func(r Resource) bool { return m.ours(r.tags, blueprint.Step{ID: step}) })
	if i < 0 {
		return Resource{}, false
	}
	return m.all[i], true
}

// choose takes the one resource of a type for a step: the user's choice, the one that has its tags, or the only
// one that fits. It returns nil if there is none.
func choose[T any](m *matcher, step, why string, fits func(*T) bool) (*T, error) {
	id, named := m.chosen[step]
	delete(m.chosen, step)
	if have, ok := m.owned(step); named {
		why = "you named it"
	} else if ok {
		id, why = have.ID, "it has the estate's tags"
	}
	var found []Resource
	for _, r := range m.all {
		if v, ok := r.entry.(*T); ok && (r.ID == id || id == "" && fits(v)) {
			found = append(found, r)
		}
	}
	if free := slices.DeleteFunc(slices.Clone(found), func(r Resource) bool { return m.otherOwner(r) != "" }); len(free) > 0 {
		found = free
	}
	switch {
	case len(found) == 1:
		return found[0].entry.(*T), m.take(step, found[0].entry, why)
	case len(found) > 1:
		return nil, outcome.Refuse("more than one resource can be "+step, listOf(found), "name one with --match "+step+"=ID")
	case named && id != None:
		return nil, outcome.Refuse(id+" cannot become "+step, "the project has no resource of that kind with this ID", "correct --match")
	}
	return nil, nil
}

// entries are the project's resources of a type.
func entries[T any](m *matcher) (out []*T) {
	for _, r := range m.all {
		if v, ok := r.entry.(*T); ok {
			out = append(out, v)
		}
	}
	return out
}

// entryOf is the resource of a type with an ID, or nil.
func entryOf[T any](m *matcher, id string) *T {
	for _, r := range m.all {
		if v, ok := r.entry.(*T); ok && r.ID == id {
			return v
		}
	}
	return nil
}

func (m *matcher) leave(entry any, why string) {
	r := resourceOf(entry)
	if !slices.ContainsFunc(m.LeftAlone, func(l Resource) bool { return l.ID == r.ID }) {
		r.Why = why
		m.LeftAlone = append(m.LeftAlone, r)
	}
}

// leaveRest lists what no estate has. Addresses go with what uses them.
func (m *matcher) leaveRest() {
	for _, r := range m.all {
		if m.steps[r.ID] == "" && !ofSomeEstate(r.tags) && r.Kind != blueprint.KindAddress {
			m.leave(r.entry, "the file does not describe it")
		}
	}
}

func listOf(all []Resource) string {
	var out []string
	for _, r := range all {
		out = append(out, r.String())
	}
	return strings.Join(out, ", ")
}

// withTags adds the tags that are missing.
func withTags(have []string, more ...string) []string {
	out := slices.Clone(have)
	for _, tag := range more {
		if !slices.Contains(out, tag) {
			out = append(out, tag)
		}
	}
	return out
}
