package main

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// contents is the page whose headings and links make the navigation.
const contents = "docs/README.md"

//go:embed assets
var assets embed.FS

var layout = template.Must(template.ParseFS(assets, "assets/page.html"))

// group is a part of the navigation.
type group struct {
	Title string
	Pages []*page
}

// build returns the files of the site, by name.
func build(repository fs.FS) (map[string][]byte, error) {
	pages, files, err := collect(repository)
	if err != nil {
		return nil, err
	}
	groups := navigation(pages)
	var index []*section
	for _, p := range pages {
		var out bytes.Buffer
		if err := layout.Execute(&out, map[string]any{"Page": p, "Groups": groups, "Root": p.root()}); err != nil {
			return nil, err
		}
		files[p.URL] = out.Bytes()
		if p.isDoc() {
			index = append(index, p.Sections...)
		}
	}
	for _, name := range []string{"site.css", "site.js"} {
		if files[name], err = assets.ReadFile("assets/" + name); err != nil {
			return nil, err
		}
	}
	// A script, because a browser fetches no JSON from the disk.
	text, err := json.Marshal(index)
	files["sections.js"] = fmt.Appendf(nil, "const sections = %s;\n", text)
	return files, err
}

// collect reads the README, the pages in docs/, and all that they link to.
func collect(repository fs.FS) (pages []*page, images map[string][]byte, err error) {
	queue := []string{"README.md"}
	err = fs.WalkDir(repository, "docs", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			queue = append(queue, name)
		}
		return err
	})
	images = map[string][]byte{}
	for i := 0; i < len(queue) && err == nil; i++ {
		name := queue[i]
		if slices.Index(queue, name) < i {
			continue
		}
		var text []byte
		switch text, err = source(repository, name); {
		case errors.Is(err, fs.ErrNotExist):
			err = nil // check names the page that links to it
		case err != nil:
		case isImage(name):
			images[name] = text
		default:
			p := &page{source: name, URL: urlOf(name)}
			err = p.render(text)
			pages = append(pages, p)
			for _, s := range p.Sections {
				queue = append(queue, s.links...)
			}
		}
	}
	return pages, images, err
}

// source reads a page or an image. It turns a folder or another file, such as an example, into Markdown.
func source(repository fs.FS, name string) ([]byte, error) {
	title := fmt.Appendf(nil, "# `%s`\n\n", name)
	if entries, err := fs.ReadDir(repository, name); err == nil {
		for _, e := range entries {
			// Keys and caches of a working copy must not be published.
			if !strings.HasPrefix(e.Name(), ".") && (e.IsDir() || slices.Contains([]string{".md", ".yaml", ".yml", ".sh"}, path.Ext(e.Name()))) {
				title = fmt.Appendf(title, "- [`%s`](<%s/%[1]s>)\n", e.Name(), path.Base(name))
			}
		}
		return title, nil
	}
	text, err := fs.ReadFile(repository, name)
	if path.Ext(name) == ".md" || isImage(name) {
		return text, err
	}
	return fmt.Appendf(title, "~~~~~~~~\n%s\n~~~~~~~~\n", bytes.TrimRight(text, "\n")), err
}

// navigation follows the page of contents. What that does not list comes last.
func navigation(pages []*page) (groups []group) {
	rest := slices.DeleteFunc(slices.Clone(pages), func(p *page) bool { return !p.isDoc() })
	for _, p := range pages {
		if p.source != contents {
			continue
		}
		for _, s := range p.Sections[1:] { // the links below its title belong to sentences
			g := group{Title: s.Title}
			for _, link := range s.links {
				if i := slices.IndexFunc(rest, func(p *page) bool { return p.source == link }); i >= 0 {
					g.Pages = append(g.Pages, rest[i])
					rest = slices.Delete(rest, i, i+1)
				}
			}
			groups = append(groups, g)
		}
	}
	return append(groups, group{"More", rest})
}
