package estate

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

const (
	extendsKey = "extends"
	mostBases  = 8
)

// tree parses the estate's file, and returns its mapping laid over those of its bases. It returns nil if something
// was refused.
func (s *source) tree(data []byte) *yaml.Node {
	root := s.compose(data, input.Options{RepeatedKeys: true, ManyKeys: true}) // decoding names all repeated keys at once
	if root == nil {
		return nil
	}
	s.at[""] = mark{root.Line, root.Column} // what is missing is missing here, below any comment
	if !s.sniff(root) {
		return nil
	}
	if valueAt(root, extendsKey) == nil {
		return root
	}
	if root = s.compose(data, input.Options{}); root == nil { // merging would hide a repeated key
		return nil
	}
	root = s.extend(root)
	if len(s.problems) > 0 {
		return nil
	}
	return root
}

// extend lays the mapping of the file that was read last over its base, if it names one. It follows bases of bases.
func (s *source) extend(root *yaml.Node) *yaml.Node {
	named := valueAt(root, extendsKey)
	if named == nil {
		return root
	}
	deleteKeys(root, func(key string) bool { return key == extendsKey })
	own := len(s.files) == 1
	base := s.readBase(named)
	if base != nil {
		base = s.extend(base)
	}
	if base == nil {
		return nil
	}
	if own {
		s.requireOwnName(root, base)
		s.inheritsProtection = !setsProtection(root) && setsProtection(base)
	}
	isEnvironment := valueAt(base, "name") != nil
	deleteKeys(base, func(key string) bool { return own && key == "name" })
	merged := s.overlay(base, root, reflect.TypeFor[Estate](), "")
	if own {
		s.staleMentions = dropStaleMentions(merged, s.files)
		s.unmentioned = findUnmentioned(merged, isEnvironment)
	}
	return merged
}

// readBase reads the file that a value of extends names. It rewrites the relative paths in that file to start at
// the folder of the environment's own file. It returns nil if it refuses the base.
func (s *source) readBase(named *yaml.Node) *yaml.Node {
	refuse := func(what, why, hint string) *yaml.Node {
		s.refuseAt(mark{named.Line, named.Column}, extendsKey, what, why, hint)
		return nil
	}
	name := named.Value
	switch {
	case named.Kind != yaml.ScalarNode || named.ShortTag() == "!!null" || name == "":
		return refuse("is "+describe(named), "it has to be one file or folder",
			"write extends: ../base.yaml; that file can extend another one")
	case filepath.IsAbs(name), strings.HasPrefix(name, "~"), IsAddress(name):
		return refuse(quoted(name)+" is not a relative path", "your colleagues need the file too",
			"write its path from this file")
	case len(s.files) > mostBases:
		return refuse(fmt.Sprintf("names more than %d bases in a row", mostBases), "few readers could follow them",
			"join some of the files")
	}
	file := FileOf(filepath.Join(filepath.Dir(s.files[len(s.files)-1]), name))
	if slices.ContainsFunc(s.files, func(seen string) bool { return absolute(seen) == absolute(file) }) {
		return refuse(quoted(name)+" leads in a circle", strings.Join(append(s.files, file), " extends "),
			"remove extends from one of them")
	}
	data, err := input.ReadFile(file, maxFileSize)
	if errors.Is(err, fs.ErrNotExist) {
		return refuse("there is no file "+file, "this file has only what differs from it",
			"check the path; it starts at the directory of this file")
	} else if err != nil {
		return refuse("cannot read "+file, withoutPath(err), "name a file with fields of an estate")
	}
	s.files = append(s.files, file)
	base := s.compose(data, input.Options{})
	if base == nil || ((valueAt(base, "apiVersion") != nil || valueAt(base, "kind") != nil) && !s.sniff(base)) {
		return nil
	}
	dir, err := filepath.Rel(absolute(filepath.Dir(s.files[0])), absolute(filepath.Dir(file)))
	if err != nil {
		return refuse("cannot be reached from "+s.files[0], err.Error(), "name the environment by its whole path")
	}
	if dir == "." && valueAt(base, "name") != nil && file == FileOf(filepath.Dir(file)) {
		return refuse(quoted(name)+" is an environment in the same folder",
			"both would use its secrets.age, so each one's credentials would open the other cluster",
			"move this file to a folder of its own, as "+FileName)
	}
	movePaths(base, "", filepath.ToSlash(dir))
	return base
}

func absolute(name string) string {
	if whole, err := filepath.Abs(name); err == nil {
		return whole
	}
	return name
}

// requireOwnName refuses a file that has no name, or the name and the project of its base, because up would then
// change the base's cluster.
func (s *source) requireOwnName(root, base *yaml.Node) {
	name := valueAt(root, "name")
	theirs := valueAt(base, "name")
	project := valueAt(root, "scaleway", "project")
	theirProject := valueAt(base, "scaleway", "project")
	switch {
	case name == nil:
		s.refuse("name", "is missing", "a base does not give its name: two environments with one name are one cluster",
			"add name: staging, with your own value")
	case theirs != nil && name.Value == theirs.Value && theirProject != nil &&
		(project == nil || strings.EqualFold(project.Value, theirProject.Value)):
		s.refuseAt(mark{name.Line, name.Column}, "name", "is also the name in its base",
			"two environments with one name in one project are one cluster",
			"choose another name, or remove the one in the base")
	}
}

// pathFields are the fields that name files, without the indexes of lists.
var pathFields = regexp.MustCompile(
	`^(talos\.patches\..*|kubernetes\.(apiServer\.(auditPolicy|auditWebhook\.caBundle)|admission\.configuration)|admin\.sshKeys|people\.sshKey|edge\.acme\.caBundle|` +
		`addons\.(manifests\.(files|kustomization)|charts\.path)|(addons\.\w+|gitops)\.valuesFiles)$`)

// movePaths puts dir before the relative paths below a field.
func movePaths(n *yaml.Node, field, dir string) {
	for i, child := range n.Content {
		if n.Kind == yaml.SequenceNode {
			movePaths(child, field, dir)
		} else if i%2 == 1 && n.Content[i-1].Value != removal {
			movePaths(child, strings.TrimPrefix(field+"."+n.Content[i-1].Value, "."), dir)
		}
	}
	name := n.Value
	if dir == "." || n.Kind != yaml.ScalarNode || name == "" || n.ShortTag() == "!!null" ||
		!pathFields.MatchString(field) ||
		filepath.IsAbs(name) || strings.HasPrefix(name, "~") || IsAddress(name) ||
		(strings.Contains(field, ".sshKey") && IsInlineSSHKey(name)) {
		return
	}
	n.Value = path.Join(dir, name)
	n.Tag = "!!str"
}

// valueAt finds a value by its keys; nil if there is none.
func valueAt(n *yaml.Node, keys ...string) *yaml.Node {
	if len(keys) == 0 {
		return n
	}
	if i := indexOfKey(n, keys[0]); i >= 0 {
		return valueAt(n.Content[i+1], keys[1:]...)
	}
	return nil
}

func indexOfKey(mapping *yaml.Node, key string) int {
	for i := 0; i+1 < len(mapping.Content) && mapping.Kind == yaml.MappingNode; i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}
