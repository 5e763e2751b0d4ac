package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"

	"golang.org/x/net/html"
)

// reference is a link of a page, or something that the page loads.
type reference struct {
	page, to string
	loads    bool
}

// check reads the built pages as a browser does. It names each link to a file or an anchor that the site
// lacks, and all that a page would load from the network. It does not follow links to other sites.
func check(files map[string][]byte) error {
	exists := map[string]bool{} // FILE#ANCHOR
	var references []reference
	for _, name := range slices.Sorted(maps.Keys(files)) {
		exists[name+"#"] = true
		if path.Ext(name) != ".html" {
			continue
		}
		doc, err := html.Parse(bytes.NewReader(files[name]))
		if err != nil {
			return err
		}
		for n := range doc.Descendants() {
			for _, a := range n.Attr {
				switch a.Key {
				case "id":
					exists[name+"#"+a.Val] = true
				case "href", "src":
					references = append(references, reference{name, a.Val, n.Data != "a"})
				}
			}
		}
	}
	var dead []error
	for _, r := range references {
		dead = append(dead, r.check(exists))
	}
	return errors.Join(dead...)
}

func (r reference) check(exists map[string]bool) error {
	u, err := url.Parse(r.to)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", r.page, err)
	case u.Host != "" && r.loads:
		return fmt.Errorf("%s loads %s from the network", r.page, r.to)
	case u.IsAbs():
		return nil
	}
	target := r.page
	if u.Path != "" {
		target = path.Join(path.Dir(r.page), u.Path)
	}
	if !exists[target+"#"] {
		return fmt.Errorf("%s links to %s, which does not exist", r.page, target)
	}
	if !exists[target+"#"+u.Fragment] {
		return fmt.Errorf("%s links to #%s, and %s has no such heading", r.page, u.Fragment, target)
	}
	return nil
}
