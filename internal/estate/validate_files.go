package estate

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/estate/component"
)

type namedFile struct {
	path  string                                // where in the estate file it is named
	file  string                                // as written
	judge func(map[string]any) *component.Fault // of an object that the API server reads
	limit int64                                 // bytes; 0 is maxNamedFile
	chart bool                                  // it can be a folder with a Helm chart
}

// patchFiles lists the patch files in the order in which they are applied.
func (e *Estate) patchFiles() []namedFile {
	var files []namedFile
	add := func(path string, names []string) {
		for i, name := range names {
			files = append(files, namedFile{path: indexed(path, i), file: name})
		}
	}
	p := e.Talos.Patches
	add("talos.patches.all", p.All)
	add("talos.patches.controlPlane", p.ControlPlane)
	add("talos.patches.workers", p.Workers)
	for _, pool := range slices.Sorted(maps.Keys(p.Pools)) {
		add(keyed("talos.patches.pools", pool), p.Pools[pool])
	}
	for _, node := range slices.Sorted(maps.Keys(p.Nodes)) {
		add(keyed("talos.patches.nodes", node), p.Nodes[node])
	}
	return files
}

// manifestFiles lists the files of add-ons.
func (e *Estate) manifestFiles() []namedFile {
	var files []namedFile
	for i, m := range e.Addons.Manifests {
		for j, name := range m.Files {
			if IsAddress(name) {
				continue
			}
			files = append(files, namedFile{path: indexed(indexed("addons.manifests", i)+".files", j), file: name, limit: maxManifest})
		}
	}
	for i, c := range e.Addons.Charts {
		path := indexed("addons.charts", i)
		if c.Path != "" {
			files = append(files, namedFile{path: path + ".path", file: c.Path, limit: maxManifest, chart: true})
		}
		for j, name := range c.ValuesFiles {
			files = append(files, namedFile{path: indexed(path+".valuesFiles", j), file: name})
		}
	}
	return files
}

// otherFiles lists the audit policy and the admission configurations.
func (e *Estate) otherFiles() []namedFile {
	var files []namedFile
	if policy := e.Kubernetes.APIServer.AuditPolicy; policy != "" {
		files = append(files, namedFile{path: "kubernetes.apiServer.auditPolicy", file: policy, judge: component.AuditPolicy})
	}
	for i, a := range e.Kubernetes.Admission {
		if a.Configuration != "" {
			files = append(files, namedFile{path: indexed("kubernetes.admission", i) + ".configuration", file: a.Configuration,
				judge: func(object map[string]any) *component.Fault { return component.Admission(a.Name, object) }})
		}
	}
	return files
}

// validatePatches checks that patches are for pools and nodes of this file, and that their
// paths work on every machine.
func (s *source) validatePatches(e *Estate) {
	if s.nodesAreKnown(e) && e.nodeCount() <= maxAttached { // a longer list is refused, and need not be made
		pools, nodes := []string{}, []string{}
		for _, p := range e.Pools {
			pools = append(pools, p.Name)
		}
		for _, n := range e.Nodes() {
			nodes = append(nodes, n.Name)
		}
		s.knownKeys("talos.patches.pools", slices.Sorted(maps.Keys(e.Talos.Patches.Pools)), pools, "pool")
		s.knownKeys("talos.patches.nodes", slices.Sorted(maps.Keys(e.Talos.Patches.Nodes)), nodes, "node")
	}
	for _, f := range slices.Concat(e.patchFiles(), e.manifestFiles(), e.otherFiles()) {
		switch {
		case f.file == "":
			s.refuse(f.path, "is empty", "it names no file", "write a path relative to this file, or remove the element")
		case filepath.IsAbs(f.file), strings.HasPrefix(f.file, "~"):
			s.refuse(f.path, quoted(f.file)+" is not a relative path", "your colleagues need the file too",
				"move it next to this file and write its path from here")
		}
	}
}

func (e *Estate) nodeCount() int {
	nodes := e.ControlPlane.Count
	for _, p := range e.Pools {
		nodes += p.most()
	}
	return nodes
}

// nodesAreKnown says whether the names and counts of all pools are valid. If not, rules
// about the list of nodes do not apply, because a wrong count can be absurd.
func (s *source) nodesAreKnown(e *Estate) bool {
	known := !s.silenced("name") && !s.silenced("controlPlane.count") && !s.silenced("pools")
	for i := range e.Pools {
		path := indexed("pools", i)
		known = known && !s.silenced(path+".name") && !s.silenced(path+".count") && !s.silenced(path+".maxCount")
	}
	return known
}

func (s *source) knownKeys(path string, keys, known []string, what string) {
	for _, key := range keys {
		if slices.Contains(known, key) {
			continue
		}
		hint := "there is none in this file"
		if len(known) > 0 {
			hint = suggest(key, known, "write one of "+brief(strings.Join(known, ", ")))
		}
		if what == "pool" && key == ControlPlanePool {
			hint = "write patches for control plane nodes under talos.patches.controlPlane"
		}
		s.refuse(keyed(path, key), fmt.Sprintf("%q is not a %s of this estate", brief(key), what), "the patch would be applied to nothing", hint)
	}
}
