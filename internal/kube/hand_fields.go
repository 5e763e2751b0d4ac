package kube

import (
	"context"
	"regexp"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// handTool matches the managers with which people change objects. It leaves out programs that keep objects in sync,
// such as Argo CD, Flux and Terraform.
var handTool = regexp.MustCompile(`(?i)^(helm$|kubectl|k9s|headlamp|dashboard|mozilla|node-fetch|curl|before-first-apply)`)

// ByHand reports whether a person's tool has set the fields of an entry.
func ByHand(e metav1.ManagedFieldsEntry) bool {
	return e.Subresource == "" && handTool.MatchString(e.Manager)
}

func isOurs(e metav1.ManagedFieldsEntry) bool {
	return e.Manager == Manager && e.Operation == metav1.ManagedFieldsOperationApply && e.Subresource == ""
}

// HandFields compares the fields that people's tools manage in an object with the file. An apply removes a field only
// if bastide alone manages it, so a takeover or a hotfix would otherwise keep a field for ever.
type HandFields struct {
	have, want *Object
	ours       *fieldpath.Set
	theirs     map[int]*fieldpath.Set // by the index of their entries

	withdrawn *fieldpath.Set // fields that have left the file
	blocks    *fieldpath.Set // what goes with them, such as the defaults of a probe
	parents   *fieldpath.Set // lists and maps around the blocks that have left the file too
}

// ReadHandFields compares the live object have with want. last is the footprint of what bastide has applied before.
func ReadHandFields(have, want *Object, last Footprint) (*HandFields, error) {
	h := &HandFields{have: have, want: want, ours: fieldpath.NewSet(), theirs: map[int]*fieldpath.Set{},
		withdrawn: fieldpath.NewSet(), blocks: fieldpath.NewSet(), parents: fieldpath.NewSet()}
	entries := have.GetManagedFields()
	if !slices.ContainsFunc(entries, ByHand) {
		return h, nil
	}

	for i, e := range entries {
		fields, err := fieldSet(e)
		switch {
		case err != nil:
			return nil, err
		case isOurs(e):
			h.ours = fields
		case ByHand(e):
			h.theirs[i] = fields
		}
	}

	h.eachLeaf(func(p fieldpath.Path, _ string) {
		if _, named := valueAt(want.Object, p); !named && (h.wasInFile(p, last) || h.losesItsBlock(p)) {
			h.withdraw(p.Copy())
		}
	})
	return h, nil
}

// eachLeaf calls do for each field that a person's tool manages.
func (h *HandFields) eachLeaf(do func(p fieldpath.Path, manager string)) {
	for i, e := range h.have.GetManagedFields() {
		if fields, byHand := h.theirs[i]; byHand {
			fields.Leaves().Iterate(func(p fieldpath.Path) { do(p, e.Manager) })
		}
	}
}

// wasInFile reports whether bastide has applied a field. The spec of a claim or a volume never counts, because little
// of it can be removed.
func (h *HandFields) wasInFile(p fieldpath.Path, last Footprint) bool {
	if h.ours.Empty() || (strings.HasPrefix(h.have.GetKind(), "PersistentVolume") && nameOf(p[0]) == "spec") {
		return false
	}

	live, _ := valueAt(h.have.Object, p)
	return h.ours.Has(p) || hasBelow(h.ours, p) || (last.has(p) && !blank(live))
}

// wholeBlocks mean nothing without the fields that a file gives them. Kubernetes adds defaults to each.
var wholeBlocks = []string{"livenessProbe", "readinessProbe", "startupProbe", "httpGet", "configMap", "secret",
	"hostPath", "projected", "downwardAPI"}

// losesItsBlock reports whether a field is in such a block that has left the file. A tool that has created the object
// manages the defaults, even after bastide has changed all other fields.
func (h *HandFields) losesItsBlock(p fieldpath.Path) bool {
	for n := 1; n < len(p); n++ {
		if _, named := valueAt(h.want.Object, p[:n]); !named && slices.Contains(wholeBlocks, nameOf(p[n-1])) {
			return hasBelow(h.ours, p[:n])
		}
	}
	return false
}

// withdraw records a field, and the largest block around it that has left the file. A list or a map of independent
// entries is no such block, so the other entries of a person stay.
func (h *HandFields) withdraw(p fieldpath.Path) {
	for n := 1; n <= len(p); n++ {
		switch _, named := valueAt(h.want.Object, p[:n]); {
		case named:
		case h.hasEntries(p[:n]):
			h.parents.Insert(p[:n])
		default:
			h.withdrawn.Insert(p)
			h.blocks.Insert(p[:n])
			return
		}
	}
}

// looseMaps are fields whose entries are valid without each other.
var looseMaps = []string{"metadata", "securityContext", "resources", "limits", "requests", "affinity", "dnsConfig"}

// hasEntries reports whether a field is a list or a map whose entries are independent of each other.
func (h *HandFields) hasEntries(p fieldpath.Path) bool {
	last := p[len(p)-1]
	switch live, _ := valueAt(h.have.Object, p); live.(type) {
	case map[string]any:
		return len(p) == 1 || isLabelMap(last) || slices.Contains(looseMaps, nameOf(last))
	case []any:
		return slices.ContainsFunc(h.have.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
			fields, err := fieldSet(e)
			return err == nil && hasBelow(fields, p)
		})
	}
	return false
}

// Withdraws reports whether a field that has left the file would outlast an apply.
func (h *HandFields) Withdraws() bool { return !h.blocks.Empty() }

// WithoutWithdrawn returns a copy of an object as it is after Release and an apply.
func (h *HandFields) WithoutWithdrawn(o *Object) *Object {
	out := o.DeepCopy()
	h.blocks.Iterate(func(p fieldpath.Path) { without(out.Object, p) })
	return out
}

// Unclaimed lists the fields of offered that a person has set, and that bastide does not manage yet. applied is the
// result of a dry run, or nil.
func (h *HandFields) Unclaimed(offered, applied *Object) (all []Kept) {
	h.eachLeaf(func(p fieldpath.Path, manager string) {
		wanted, named := valueAt(offered.Object, p)
		if named && !blank(wanted) && !h.ours.Has(p) && !hasBelow(h.ours, p) && (applied == nil || appliedAt(applied, p)) {
			all = append(all, Kept{p.String(), manager})
		}
	})
	return all
}

// Extra lists the keys of data and the items of lists that a person has set, and that the file does not have.
func (h *HandFields) Extra() (all []Kept) {
	h.eachLeaf(func(p fieldpath.Path, manager string) {
		for n := 1; n <= len(p); n++ {
			isKey := n == 2 && (nameOf(p[0]) == "data" || nameOf(p[0]) == "binaryData")
			if _, named := valueAt(h.want.Object, p[:n]); !named && (isKey || p[n-1].Key != nil) {
				all = append(all, Kept{p[:n].String(), manager})
				return
			}
		}
	})
	return slices.Compact(all)
}

// Release makes bastide the only manager of the withdrawn fields, so that its next apply removes them. No value
// changes.
func (c *Client) Release(ctx context.Context, h *HandFields) error {
	var entries []metav1.ManagedFieldsEntry
	for i, e := range h.have.GetManagedFields() {
		fields, byHand := h.theirs[i]
		switch {
		case isOurs(e):
			fields = h.ours.Union(h.withdrawn).Union(h.blocks)
		case byHand:
			fields = fields.RecursiveDifference(h.blocks).Difference(h.parents)
		default:
			entries = append(entries, e)
			continue
		}

		text, err := fields.ToJSON()
		if err != nil {
			return err
		}
		e.FieldsV1 = metav1.NewFieldsV1(string(text))
		entries = append(entries, e)
	}
	return c.setManagers(ctx, h.have, entries)
}

// HasLastApplied reports whether kubectl has left its copy of a file in an object, which repeats all of its values.
func HasLastApplied(have *Object) bool {
	annotation := fieldpath.MakePathOrDie("metadata", "annotations", core.LastAppliedConfigAnnotation)
	return slices.ContainsFunc(have.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
		return ByHand(e) && entryHas(e, annotation)
	})
}

// AppliedAnnotation reports whether bastide has applied an annotation of an object.
func AppliedAnnotation(have *Object, key string) bool {
	return appliedAt(have, fieldpath.MakePathOrDie("metadata", "annotations", key))
}

// AppliedSpec reports whether bastide has applied a field of an object's spec.
func AppliedSpec(have *Object, name string) bool {
	return appliedAt(have, fieldpath.MakePathOrDie("spec", name))
}

func appliedAt(o *Object, p fieldpath.Path) bool {
	return slices.ContainsFunc(o.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
		return isOurs(e) && entryHas(e, p)
	})
}

func entryHas(e metav1.ManagedFieldsEntry, p fieldpath.Path) bool {
	fields, err := fieldSet(e)
	return err == nil && fields.Has(p)
}

// hasBelow reports whether a set has a field inside of p.
func hasBelow(fields *fieldpath.Set, p fieldpath.Path) bool {
	for _, e := range p {
		fields = fields.WithPrefix(e)
	}
	return !fields.Empty()
}

func isLabelMap(e fieldpath.PathElement) bool {
	return nameOf(e) == "labels" || nameOf(e) == "annotations"
}

// nameOf returns the name of a field, and "" for an item of a list.
func nameOf(e fieldpath.PathElement) string {
	if e.FieldName == nil {
		return ""
	}
	return *e.FieldName
}
