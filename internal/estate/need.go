package estate

import (
	"path/filepath"
	"slices"
	"strings"
)

// Need is the part of the file that a command needs. Errors elsewhere must not prevent it,
// especially not the deletion or repair of an estate.
type Need int

const (
	// Everything is the whole file and all files that it names.
	Everything Need = iota
	// Layout is the whole file and its SSH keys, enough to find the nodes, without patches
	// and policies.
	Layout
	// Place is the estate's name, project, region and bucket: enough to find what has
	// its tags, and to lock it. If they are readable, it also has the recipients and people (for
	// the journal), the DNS zone (which may be in another project) and the names of
	// the application's buckets (because a list of buckets can be incomplete). The mode of
	// the network says which products a private estate cannot have.
	Place
	// Running is Everything for a command that configures no node, so it takes any version of Talos and
	// Kubernetes. Layout and Place do too.
	Running
	// Door is Layout. In a file with people who are no admins, it does without the files of admin.sshKeys, which can be in
	// an admin's home directory.
	Door
	// InCluster is Running with only the files that the pod of maintain gets.
	InCluster
	// Restoring is Everything, but an unusable file of an add-on fails only that add-on; see FileError.
	Restoring
)

// LoadFor is Load for a part of the file. It also returns the problems of the other parts.
func LoadFor(path string, need Need) (*Estate, Problems, error) {
	file, data, err := read(path)
	if err != nil {
		return nil, nil, err
	}
	return loadText(file, data, need)
}

func loadText(file string, data []byte, need Need) (*Estate, Problems, error) {
	e, s := parse(file, data)
	inText := len(s.problems)
	if e != nil {
		e.Dir, e.File = filepath.Dir(file), file
		e.Digest = s.digest
		e.ProtectionInherited = s.inheritsProtection
		e.unmentioned = s.staleMentions
		for _, u := range s.unmentioned {
			e.unmentioned = append(e.unmentioned, u.problem(s.files))
			e.inherited = append(e.inherited, u.inherited())
		}
		if need != Place {
			s.checkFiles(e)
		}
	}
	if need == Restoring && e != nil {
		s.problems = slices.Concat(s.problems[:inText], e.deferAddOnProblems(s.problems[inText:]))
		need = Everything
	}

	wrong, ignored := divideProblems(s.problems, e, need, inText)
	if need == Place && e != nil {
		e = &Estate{APIVersion: e.APIVersion, Kind: e.Kind, Name: e.Name, Dir: e.Dir, File: e.File, Scaleway: e.Scaleway,
			Store: e.Store, Secrets: e.Secrets, People: e.People, DNS: e.DNS, Services: Services{Buckets: e.bucketNames()},
			Network:   Network{Mode: e.Network.Mode},
			Edge:      Edge{Hosts: e.Edge.ExternalHosts()}, // destroy names their records
			Protected: e.Protected, ProtectionInherited: e.ProtectionInherited}
		e.ProtectionUnread, ignored = aboutProtection(ignored)
		if len(s.problems) > 0 {
			e.Network.Mode = "" // it may be misspelled: look for everything
		}
		if e.Name == "" || e.Scaleway.Project == "" || e.Scaleway.Region == "" || len(e.Scaleway.Zones) == 0 {
			wrong, ignored = s.problems, nil // a key may be misspelled, so that the problem has another's name
		}
	}
	if err := wrong.inFileOrder().orNil(); err != nil {
		return nil, nil, err
	}
	return e, ignored.inFileOrder(), nil
}

// bucketNames are the application's buckets with a valid name, without their other fields.
func (e *Estate) bucketNames() []Bucket {
	var out []Bucket
	for _, b := range e.Services.Buckets {
		if bucketName.MatchString(b.Name) && !slices.ContainsFunc(out, func(o Bucket) bool { return o.Name == b.Name }) {
			out = append(out, Bucket{Name: b.Name})
		}
	}
	return out
}

// standsOn says whether a problem concerns this part. inText is false for problems in a
// file that the estate names.
func (n Need) standsOn(path string, inText bool) bool {
	top := path
	if i := strings.IndexAny(path, ".["); i >= 0 {
		top = path[:i]
	}
	switch n {
	case Layout, Door:
		// its values open ports
		return inText || top == "admin" || top == "people" || strings.HasPrefix(path, "addons.cilium.")
	case InCluster:
		return inText || podReads(path)
	case Place:
		if strings.HasPrefix(path, "store.exclude") || path == "store.policy" { // only up needs them
			return false
		}
		return top == "" || slices.Contains([]string{"apiVersion", "kind", "name", "scaleway", "store"}, top) || path == "dns.zone"
	}
	return true
}

// divideProblems separates the problems of the needed parts from the others. The first inText are in the file itself.
func divideProblems(all Problems, e *Estate, need Need, inText int) (wrong, ignored Problems) {
	for i, p := range all {
		if need == Door && i >= inText && len(e.Members()) > 0 && strings.HasPrefix(p.Path, "admin.sshKeys[") {
			continue
		}
		if e == nil || (need.standsOn(p.Path, i < inText) && (need == Everything || !p.unsupported)) {
			wrong = append(wrong, p)
		} else {
			ignored = append(ignored, p)
		}
	}
	return wrong, ignored
}
