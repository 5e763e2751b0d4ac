package kube

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// Footprint records which fields an object sets, without their values: it has four bytes of a hash for each path.
// Kubernetes forgets that bastide has set a field when another manager changes it.
type Footprint []byte

// FootprintOf returns the footprint of an object. It covers the items of a list only if they have names.
func FootprintOf(o *Object) Footprint {
	var hashes []uint32
	var walk func(path string, part any)
	walk = func(path string, part any) {
		hashes = append(hashes, hashOfPath(path))
		switch part := part.(type) {
		case map[string]any:
			for key, below := range part {
				walk(path+"\x00"+key, below)
			}
		case []any:
			for _, item := range part {
				fields, _ := item.(map[string]any)
				if name, named := fields["name"].(string); named {
					walk(path+"\x00name="+name, item)
				}
			}
		}
	}
	walk("", o.Object)

	return footprintWith(hashes)
}

// Union returns the footprint with the fields of both.
func (f Footprint) Union(other Footprint) Footprint {
	return footprintWith(slices.Concat(f.hashes(), other.hashes()))
}

func (f Footprint) hashes() (all []uint32) {
	for ; len(f) >= 4; f = f[4:] {
		all = append(all, binary.BigEndian.Uint32(f))
	}
	return all
}

func footprintWith(hashes []uint32) (f Footprint) {
	slices.Sort(hashes)
	for _, h := range slices.Compact(hashes) {
		f = binary.BigEndian.AppendUint32(f, h)
	}
	return f
}

// has reports whether the object had a field.
func (f Footprint) has(p fieldpath.Path) bool {
	path := ""
	for _, e := range p {
		switch {
		case e.FieldName != nil:
			path += "\x00" + *e.FieldName
		case e.Key != nil && len(*e.Key) == 1 && (*e.Key)[0].Name == "name" && (*e.Key)[0].Value.IsString():
			path += "\x00name=" + (*e.Key)[0].Value.AsString()
		default:
			return false
		}
	}

	return slices.Contains(f.hashes(), hashOfPath(path))
}

func hashOfPath(path string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(path)) // a hash does not fail
	return h.Sum32()
}
